package stablejson_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// golden records what encoding/json of Go 1.26 does with values and inputs.
const golden = "testdata/go1.26.txt"

// An implementation is this package or encoding/json.
type implementation struct {
	encode           func(v any, escapeHTML bool) ([]byte, error)
	decode, strictly func(data []byte, into any) error
}

var stable = implementation{
	encode: func(v any, escapeHTML bool) ([]byte, error) {
		data, _, err := stablejson.Encode(v, escapeHTML)
		return data, err
	},
	decode: stablejson.Unmarshal, strictly: stablejson.UnmarshalStrict,
}

// transcript returns the content of the golden file according to im.
func (im implementation) transcript() string {
	var lines strings.Builder
	all := values()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(&lines, "%s: %s\n", name, im.roundTrip(all[name]))
	}
	for _, input := range inputs() {
		var lenient catalog
		err := im.decode([]byte(input), &lenient)
		_, mismatch := errors.AsType[*json.UnmarshalTypeError](err)
		data, _ := im.encode(lenient, true)
		if err != nil && !mismatch {
			data = nil // the value is not used
		}
		fmt.Fprintf(&lines, "input %s: %s, fails %t, fails strictly %t\n", input, data, err != nil, im.strictly([]byte(input), new(catalog)) != nil)
	}
	return lines.String()
}

// roundTrip describes how v is encoded and decoded.
func (im implementation) roundTrip(v any) string {
	data, err := im.encode(v, true)
	if _, ok := errors.AsType[*json.UnsupportedTypeError](err); ok {
		return "unsupported type"
	} else if _, ok := errors.AsType[*json.UnsupportedValueError](err); ok {
		return "unsupported value"
	} else if err != nil {
		return "cannot be encoded"
	}
	result := fmt.Sprintf("%+q", data)
	if unescaped, _ := im.encode(v, false); string(unescaped) != string(data) {
		result += fmt.Sprintf(" or %+q", unescaped)
	}
	if len(result) > 1500 {
		result = fmt.Sprintf("%x", sha256.Sum256([]byte(result)))
	}
	decoded := reflect.New(reflect.TypeOf(v))
	if im.strictly(data, decoded.Interface()) != nil {
		return result + ", cannot be decoded"
	}
	if !reflect.DeepEqual(decoded.Elem().Interface(), v) {
		return result + ", changes"
	}
	return result
}

func (im implementation) check(t *testing.T) {
	t.Helper()
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	assert.Equal(t, string(want), im.transcript())
}

func TestGolden(t *testing.T) { stable.check(t) }

func TestEncode_ReportsReplacements(t *testing.T) {
	want := []string{
		"bytes as text", "invalid", "invalid key", "invalid text", "locked", "quoted 1", "raw escape", "wrapped invalid", "wrapped invalid key",
	}
	for name, v := range values() {
		_, replaced, _ := stablejson.Encode(v, false)
		assert.Equal(t, slices.Contains(want, name), replaced, name)
	}
}

// Package wire ignores a mismatch of types, which therefore must not hide another error.
func TestUnmarshal_StopsWhenAnUnmarshalerFails(t *testing.T) {
	var v struct {
		Shape fmt.Stringer
		Hosts map[string]netip.Addr
		Last  int
	}
	err := stablejson.Unmarshal([]byte(`{"Shape":{},"Hosts":{"a":"nowhere"},"Last":1}`), &v)
	require.ErrorContains(t, err, "nowhere")
	assert.Empty(t, v.Hosts)
	assert.Zero(t, v.Last)

	err = stablejson.Unmarshal([]byte(`{"Shape":{},"Hosts":{"a":"::1"},"Last":1}`), &v)
	require.ErrorAs(t, err, new(*json.UnmarshalTypeError))
	assert.Equal(t, map[string]netip.Addr{"a": netip.IPv6Loopback()}, v.Hosts)
	assert.Equal(t, 1, v.Last)
}

func TestUnmarshal_PrefersUnmarshalJSONForKeys(t *testing.T) {
	var got map[literal][]int
	require.NoError(t, stablejson.Unmarshal([]byte(` { "\u0061" : [1] ,	"b":null}`), &got))
	assert.Equal(t, map[literal][]int{`"\u0061"`: {1}, `"b"`: nil}, got)
}

type pair[A, B any] struct{}

func TestTypeNames(t *testing.T) {
	for want, v := range map[string]any{
		"int":                          0,
		"json.RawMessage":              json.RawMessage{},
		"map[string][]json.RawMessage": map[string][]json.RawMessage{},
		"struct { A json.RawMessage; B *json.RawMessage }": struct {
			A json.RawMessage
			B *json.RawMessage
		}{},
		"*stablejson_test.pair[encoding/json.RawMessage,encoding/json.Number]": &pair[json.RawMessage, json.Number]{},
	} {
		assert.Equal(t, want, stablejson.TypeString(reflect.TypeOf(v)))
	}
	assert.Equal(t, "encoding/json.RawMessage", stablejson.TypePath(reflect.TypeFor[json.RawMessage]()))
}

func BenchmarkMarshal(b *testing.B) {
	v := values()["catalog"]
	for name, marshal := range map[string]func(any) ([]byte, error){"standard": json.Marshal, "stable": stablejson.Marshal} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				_, _ = marshal(v)
			}
		})
	}
}
