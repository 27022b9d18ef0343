package codec_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

type shelf struct {
	Stock map[string]int `json:",omitempty"`
	Below []*shelf       `json:",omitempty"`
}

// A wordSet is stored as one string. Without omitempty, an empty one would load with the word "".
type wordSet map[string]bool

func (s wordSet) MarshalText() ([]byte, error) {
	return []byte(strings.Join(slices.Sorted(maps.Keys(s)), ",")), nil
}

func (s *wordSet) UnmarshalText(text []byte) error {
	*s = wordSet{}
	for word := range strings.SplitSeq(string(text), ",") {
		(*s)[word] = true
	}
	return nil
}

// An ownMap has its own marshaler.
type ownMap map[string]int

func (m ownMap) MarshalJSON() ([]byte, error) { return json.Marshal(map[string]int(m)) }

// throughSnapshot checks that the snapshot of v is want, and returns what it loads as.
func throughSnapshot[T any](t *testing.T, c *codec.Codec, v *T, want string) *T {
	t.Helper()
	snapshot, err := c.Snapshot(v)
	require.NoError(t, err)
	assert.JSONEq(t, want, string(snapshot.JSON))
	loaded, err := c.Read(snapshot.Type, snapshot.JSON)
	require.NoError(t, err)
	assert.True(t, c.WritesAs(loaded, snapshot), "every activation would rebuild the snapshot")
	return loaded.(*T)
}

func TestSnapshot_TellsEmptyMapsFromNil(t *testing.T) {
	empty := func() *shelf { return &shelf{Stock: map[string]int{}} }

	t.Run("omitempty", func(t *testing.T) {
		v := &shelf{Below: []*shelf{empty(), {}}}
		assert.Equal(t, v, throughSnapshot(t, codecOf[shelf](t, nil), v, `{"Below":[{"Stock":{}},{}]}`))
	})
	t.Run("a map with a marshaler", func(t *testing.T) {
		type box struct {
			Items ownMap `json:",omitempty"`
		}
		assert.NotNil(t, throughSnapshot(t, codecOf[box](t, nil), &box{Items: ownMap{}}, `{"Items":{}}`).Items)
	})
	t.Run("a marshaler that relies on omitempty", func(t *testing.T) {
		type post struct {
			Tags wordSet `json:",omitempty"`
		}
		assert.Empty(t, throughSnapshot(t, codecOf[post](t, nil), &post{Tags: wordSet{}}, `{}`).Tags)
	})
	t.Run("Lower", func(t *testing.T) {
		lift := func(_ int, data []byte, s *shelf) error { return json.Unmarshal(data, s) }
		c, err := codec.New(2, lift, func(s *shelf) any { return s }, nil)
		require.NoError(t, err)
		assert.Equal(t, empty(), throughSnapshot(t, c, empty(), `{"Stock":{}}`))
	})
	t.Run("a variant", func(t *testing.T) {
		c := codecOf(t, map[string]any{"shelf": &shelf{}})
		assert.Equal(t, empty(), *throughSnapshot(t, c, new(any(empty())), `{"shelf":{"Stock":{}}}`))
	})
	t.Run("protobuf in a field", func(t *testing.T) {
		v := &statepb.Census{Places: &statepb.Places{Held: map[string]int64{}, Epoch: 1 << 60}}
		got := throughSnapshot(t, codecOf[statepb.Census](t, nil), v, `{"places":{"epoch":"1152921504606846976","held":{}}}`)
		assert.NotNil(t, got.GetPlaces().GetHeld())
	})
	t.Run("protobuf in a list", func(t *testing.T) {
		v := &clusterpb.Gossip{Loads: []*clusterpb.Load{{}, {Activations: map[string]uint64{}}, nil}}
		got := throughSnapshot(t, codecOf[clusterpb.Gossip](t, nil), v, `{"loads":[{},{"activations":{}},{}]}`)
		assert.Nil(t, got.GetLoads()[0].GetActivations())
		assert.NotNil(t, got.GetLoads()[1].GetActivations())
	})
	t.Run("protobuf in a map", func(t *testing.T) {
		v := &clusterpb.ContractReply{Kinds: map[string]*clusterpb.Contract{"<a>": {Terms: map[string]string{}}, "b": {}}}
		got := throughSnapshot(t, codecOf[clusterpb.ContractReply](t, nil), v, `{"kinds":{"<a>":{"terms":{}},"b":{}}}`)
		assert.NotNil(t, got.GetKinds()["<a>"].GetTerms())
	})
}
