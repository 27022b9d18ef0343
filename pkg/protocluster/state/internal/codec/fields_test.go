package codec_test

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

func refusal[T any]() error {
	_, err := codec.New[T](1, nil, nil, nil)
	return err
}

//nolint:unused // only the types matter
func TestNew_RefusesTypesThatWouldLoseAField(t *testing.T) {
	type (
		account struct {
			Owner string
			cents int64
		}
		amount  int
		money   struct{ cents int64 }
		stamped struct {
			time.Time
			cents int64
		}
		annotated struct {
			*durationpb.Duration
			Note string
		}
	)
	_, variant := codec.New(1, nil, nil, map[string]any{"opened": &account{}})
	for name, tt := range map[string]struct {
		err   error
		field string
	}{
		"unexported":          {refusal[account](), "cents"},
		"nested":              {refusal[struct{ All map[string][]*account }](), "cents"},
		"embedded":            {refusal[struct{ account }](), "cents"},
		"embedded number":     {refusal[struct{ amount }](), "amount"},
		"nothing exported":    {refusal[struct{ Price money }](), "cents"},
		"variant":             {variant, "cents"},
		"sync.Map":            {refusal[struct{ Seen sync.Map }](), "Seen"},
		"atomic":              {refusal[struct{ Hits atomic.Int64 }](), "Hits"},
		"inherited marshaler": {refusal[struct{ Paid stamped }](), "cents"},
		"embedded message":    {refusal[annotated](), "Note"},
	} {
		assert.ErrorContains(t, tt.err, "field "+tt.field+" of", name)
	}
}

//nolint:unused // only the types matter
func TestNew_AcceptsFieldsThatLoseNothing(t *testing.T) {
	type day struct{ time.Time }
	type everything struct {
		sync.RWMutex

		Next    *everything
		Day     day
		Total   *big.Int
		Host    netip.Addr
		Watcher *actor.PID
		Timeout *durationpb.Duration
		mu      sync.Mutex
		cache   map[string]int `json:"-"`
		_       int
	}
	assert.NoError(t, refusal[everything]())
	assert.NoError(t, refusal[durationpb.Duration]())
}

func TestValue_RefusesOnlyAURLThatWouldLoseItsUser(t *testing.T) {
	type hook struct{ URL *url.URL }
	c, h := codecOf[hook](t, nil), &hook{&url.URL{Scheme: "https", Host: "shop.example", Path: "/hook", RawQuery: "a=1"}}
	version, data, err := c.PrepareValue(h)
	require.NoError(t, err)
	loaded, err := c.Read(version, data)
	require.NoError(t, err)
	assert.Equal(t, h, loaded)

	h.URL.User = url.User("ada")
	_, _, err = c.PrepareValue(h)
	assert.ErrorContains(t, err, ".URL.User would load as a different value")
}

type (
	// These hide their Hash from callers.
	taggedUser struct {
		Name string
		Hash string `json:"-"`
	}
	marshaledUser struct{ Name, Hash string }
	maskedUser    struct{ Name, Hash string }
	decodedUser   struct{ User taggedUser }

	// A meeting's methods store all of it.
	meeting struct {
		At   time.Time `json:"-"`
		Zone *time.Location
	}
)

func (u marshaledUser) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct{ Name string }{u.Name})
}

func (u maskedUser) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct{ Name, Hash string }{u.Name, "***"})
}

func (u *decodedUser) UnmarshalJSON(data []byte) error {
	type fields decodedUser
	return json.Unmarshal(data, (*fields)(u))
}

func (m meeting) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d %v", m.At.UnixNano(), m.Zone), nil
}

func (m *meeting) UnmarshalText(text []byte) error {
	var nanoseconds int64
	var zone string
	_, err := fmt.Sscan(string(text), &nanoseconds, &zone)
	*m = meeting{At: time.Unix(0, nanoseconds), Zone: time.FixedZone(zone, 0)}
	return err
}

// wantHashNamed checks that v can't be saved, even if its encoding is the one that is already stored.
func wantHashNamed[T any](t *testing.T, v T) {
	t.Helper()
	c := codecOf[T](t, nil)
	_, _, err := c.PrepareValue(&v)
	require.ErrorContains(t, err, ".Hash would load as a different value")

	data, err := c.Encode(&v)
	require.NoError(t, err)
	require.ErrorContains(t, c.VerifyUnchanged(&v, data), ".Hash would load as a different value")
}

func TestValue_RefusesAnExportedFieldThatIsHidden(t *testing.T) {
	wantHashNamed(t, taggedUser{Hash: "5e88"})
	wantHashNamed(t, marshaledUser{Hash: "5e88"})
	wantHashNamed(t, maskedUser{Hash: "5e88"})
	wantHashNamed(t, decodedUser{taggedUser{Hash: "5e88"}})
	wantHashNamed(t, struct{ marshaledUser }{marshaledUser{Hash: "5e88"}})
	wantHashNamed(t, map[string][]*taggedUser{"a": {{Hash: "5e88"}}})
	wantHashNamed(t, struct {
		Hash []int `json:"-"`
	}{make([]int, 100)})
}

func TestValue_AcceptsAHiddenFieldThatLosesNothing(t *testing.T) {
	type team struct {
		Tagged    taggedUser
		Marshaled marshaledUser
		Next      meeting
	}
	v := &team{taggedUser{Name: "a"}, marshaledUser{Name: "b"}, meeting{At: time.Now(), Zone: time.UTC}}
	_, _, err := codecOf[team](t, nil).PrepareValue(v)
	assert.NoError(t, err)
}
