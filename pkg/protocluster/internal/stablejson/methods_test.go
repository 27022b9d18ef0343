package stablejson_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"log/slog"
	"math/big"
	"net"
	"net/netip"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

type (
	// orderID overrides MarshalText, but inherits AppendText.
	orderID struct{ uuid.UUID }
	// streamed has only the newer methods, which must never be called.
	streamed struct{ A int }
	// withJSON and withText add older methods.
	withJSON struct{ streamed }
	withText struct{ streamed }
	// level is a key that is written as a number, because only its pointer has MarshalText.
	level int
	// defaulted has only an unmarshaler.
	defaulted struct{ A int }
)

func (id orderID) MarshalText() ([]byte, error) { return []byte("order-" + id.String()), nil }
func (id *orderID) UnmarshalText(text []byte) error {
	return id.UUID.UnmarshalText([]byte(strings.TrimPrefix(string(text), "order-")))
}

var errNewer = errors.New("a newer method was called")

func (streamed) MarshalJSONTo(*jsontext.Encoder) error      { return errNewer }
func (*streamed) UnmarshalJSONFrom(*jsontext.Decoder) error { return errNewer }

func (w withJSON) MarshalJSON() ([]byte, error)     { return json.Marshal(w.A) }
func (w *withJSON) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &w.A) }

func (w withText) MarshalText() ([]byte, error)     { return json.Marshal(w.A) }
func (w *withText) UnmarshalText(text []byte) error { return json.Unmarshal(text, &w.A) }

func (level) AppendText([]byte) ([]byte, error) { return nil, errNewer }
func (*level) MarshalText() ([]byte, error)     { return nil, errNewer }

func (d *defaulted) UnmarshalJSON([]byte) error { d.A = 1; return nil }

func TestOlderMethods_TakePrecedence(t *testing.T) {
	const id = `"order-ffffffff-ffff-ffff-ffff-ffffffffffff"`
	for want, v := range map[string]any{
		id:                  orderID{uuid.Max()},
		`{` + id + `:null}`: map[orderID]*orderID{{uuid.Max()}: nil},
		`[1]`:               []withJSON{{streamed{1}}},
		`{"2":"3","4":"5"}`: map[withText]*withText{{streamed{4}}: {streamed{5}}, {streamed{2}}: {streamed{3}}},
		`{"6":7}`:           map[level]int{6: 7},
		`{"A":8,"B":[9]}`: struct {
			inner
			B []withJSON
		}{inner{8}, []withJSON{{streamed{9}}}},
	} {
		require.NoError(t, stablejson.CheckType(reflect.TypeOf(v)))
		data, err := stablejson.Marshal(v)
		require.NoError(t, err, want)
		assert.Equal(t, want, string(data))

		got := reflect.New(reflect.TypeOf(v))
		require.NoError(t, stablejson.UnmarshalStrict(data, got.Interface()), want)
		assert.Equal(t, v, got.Elem().Interface())
	}
}

func TestOlderMethods_TakePrecedenceInAnInterface(t *testing.T) {
	data, err := stablejson.Marshal(map[string]any{"a": []any{withText{streamed{1}}, &withJSON{streamed{2}}}})
	require.NoError(t, err)
	assert.JSONEq(t, `{"a":["1",2]}`, string(data))

	_, err = stablejson.Marshal([]any{streamed{}})
	assert.ErrorContains(t, err, "earlier releases ignore")
}

// These are the standard types that have both a newer and an older method.
func TestStandardTypes_WriteWhatMarshalTextDoes(t *testing.T) {
	oid, err := x509.ParseOID("1.2.3")
	require.NoError(t, err)
	for _, v := range []interface{ MarshalText() ([]byte, error) }{
		oid, slog.LevelWarn, new(slog.LevelVar), big.NewFloat(1.5), big.NewRat(1, 2), net.IP{1, 2, 3, 4}, net.IP{}, netip.Addr{},
		netip.MustParseAddrPort("[::1]:2"), netip.MustParsePrefix("::/8"), regexp.MustCompile("a+"), time.Unix(1, 2).UTC(), uuid.Max(),
	} {
		require.NoError(t, stablejson.CheckType(reflect.Indirect(reflect.ValueOf(v)).Type()))
		want, err := v.MarshalText()
		require.NoError(t, err)
		got, err := stablejson.Marshal([]any{v})
		require.NoError(t, err)
		assert.Equal(t, `["`+string(want)+`"]`, string(got))
	}
}

func TestCheckType(t *testing.T) {
	for want, v := range map[string]any{
		"remove that method": streamed{},
		"Number json.Number": struct{ json.Number }{},
		"field Celsius":      ambiguous{},
		"field Degrees":      writeOnly{},
		"field Kelvin":       shadowing{},
		"test.severity has":  map[string][]*severity{},
		"test.streamedKey":   map[streamedKey]int{},
		"remove the option string, which had no effect": tagged(",string", intPointer(nil)),
		"inherits an unmarshaler": struct {
			defaulted
			B int // the unmarshaler would not read it
		}{},
		"remove the name":          tagged("°C", 0),
		"remove each option":       tagged(",case:strict", 0),
		"remove the option string": tagged(",string", literal("")),
		"an exported name": struct {
			one `json:"x,omitzero"` // encoding/json/v2 would drop it
		}{},
	} {
		assert.ErrorContains(t, stablejson.CheckType(reflect.TypeOf(v)), want)
	}
	for _, v := range []any{entry{}, date{}, defaulted{}, json.Number(""), json.RawMessage{}, big.Int{}, tagged("a,omitempty,omitzero,string", 0)} {
		assert.NoError(t, stablejson.CheckType(reflect.TypeOf(v)))
	}
	for _, v := range []any{tagged("a,embedded,stringify,inline,format, omitempty", 0), map[severity]int{}} {
		assert.NoError(t, stablejson.CheckType(reflect.TypeOf(v)))
	}
}

// In a shadowing, earlier releases skip the embedded Kelvin, but encoding/json/v2 would read it under the name in its tag.
type (
	shadowing struct {
		scale

		Kelvin int
	}
	scale struct {
		Kelvin int `json:"°K"`
	}
)

func (shadowing) MarshalJSON() ([]byte, error) { return []byte("{}"), nil }

type streamedKey int

func (*streamedKey) UnmarshalJSONFrom(*jsontext.Decoder) error { return errNewer }

// millis inherits the marshalers of time.Time, but only its pointer has MarshalJSON.
type millis struct{ time.Time }

func (m *millis) MarshalJSON() ([]byte, error) { return json.Marshal(m.UnixMilli()) }

// pointed has marshalers only as a pointer.
type pointed struct{ A int }

func (*pointed) MarshalText() ([]byte, error)      { return []byte("text"), nil }
func (*pointed) AppendText([]byte) ([]byte, error) { return nil, errNewer }

func TestPointerMarshaler_WritesOnlyAddressableValues(t *testing.T) {
	at := millis{time.Unix(1, 5).UTC()}
	const inherited = `"1970-01-01T00:00:01.000000005Z"`
	type both struct {
		Field millis
		List  []millis
		ByKey map[string]millis
		Any   any
	}
	all := both{at, []millis{at}, map[string]millis{"k": at}, at}
	const rest = `,"List":[1000],"ByKey":{"k":` + inherited + `},"Any":` + inherited + `}`
	for want, v := range map[string]any{
		inherited:                      at,
		`1000`:                         &at,
		`{"Field":` + inherited + rest: all,
		`{"Field":1000` + rest:         &all,
		`[{"A":1},"text"]`:             []any{pointed{1}, &pointed{2}},
	} {
		data, err := stablejson.MarshalStrict(v)
		require.NoError(t, err)
		assert.Equal(t, want, string(data))
	}
}

// writeOnly has no unmarshaler, so its parts are decoded by their own rules.
type writeOnly struct {
	Next *writeOnly
	Last []struct {
		Degrees int `json:"°C"`
	}
}

func (writeOnly) MarshalJSON() ([]byte, error) { return []byte("{}"), nil }

type intPointer *int

// ambiguous inherits no marshalers, because both of its parts have them.
type ambiguous struct {
	ownMethods
	json.RawMessage
}

type ownMethods struct {
	Celsius int `json:"°C"`
}

func (ownMethods) MarshalJSON() ([]byte, error) { return []byte("0"), nil }
func (*ownMethods) UnmarshalJSON([]byte) error  { return nil }

// An entry writes its severity itself, so it doesn't matter that the severity has only a newer marshaler.
type (
	entry    struct{ Severity severity }
	severity int
)

func (entry) MarshalJSON() ([]byte, error)         { return []byte("{}"), nil }
func (severity) AppendText([]byte) ([]byte, error) { return nil, errNewer }

// Package wire repairs a mismatch of types, such as the {} of a value that only a pointer would have written as text.
func TestUnmarshal_ContinuesAfterTextThatIsNoString(t *testing.T) {
	var v struct {
		Rate big.Rat
		Meta any
	}
	err := stablejson.Unmarshal([]byte(`{"Rate":{"a":[1]},"Meta":"read"}`), &v)
	require.ErrorAs(t, err, new(*json.UnmarshalTypeError))
	assert.Equal(t, "read", v.Meta)
}

func TestMarshal_RefusesACycleThroughAnUnexportedField(t *testing.T) {
	type node struct {
		*node `json:"next"`
	}
	n := new(node)
	n.node = n
	_, err := stablejson.Marshal(n)
	assert.ErrorContains(t, err, "cycle")
}
