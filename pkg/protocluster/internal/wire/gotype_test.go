package wire_test

import (
	"encoding/json"
	"errors"
	"math"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

type (
	shape interface{ Sides() int }
	box   struct{ Width, height int }
	level uint8

	// parcel has every kind of field that JSON cannot represent or omits.
	parcel struct {
		Any     any
		Shape   shape
		Float   float64
		Complex complex64
		Text    string
		Bytes   [4]byte
		Pointer **int
		Keys    map[box]string
		Skip    []string `json:"-"`
		Renamed int      `json:"any_name,omitempty"`
		Box     box
		List    []*box
		note    string
		notes   map[string]any
		at      time.Time
	}
)

func (box) Sides() int { return 4 }

// These types embed fields whose JSON names collide or whose marshalers JSON ignores.
type (
	event   struct{ ID, Name string }
	Order   struct{ ID string }
	shipped struct {
		event
		ID string
	}
	paid struct {
		event
		*Order
	}
	moved struct {
		shipped
		Name string `json:"To"`
		To   string
	}
	route struct {
		netip.Addr
		netip.AddrPort
	}
)

func TestGoTypes_AreLossless(t *testing.T) {
	types := newTypes(t, &parcel{}, parcel{}, box{}, level(0), pair[any]{}, &pair[any]{},
		shipped{}, &shipped{}, paid{}, &paid{}, moved{}, route{})
	three := 3
	pointer, nowhere := &three, (*int)(nil)
	for _, want := range []parcel{
		{}, {Any: 3}, {Any: int64(1)<<60 + 1}, {Any: time.Minute}, {Any: []byte("ab")}, {Any: box{1, 2}}, {Any: &box{1, 2}}, {Any: level(3)},
		{Any: map[string]int{"a": 1}}, {Any: map[level][]*box{3: {{1, 2}, nil}}}, {Any: []any{1, "a", nil, 2.5, uint8(3)}},
		{Any: map[string]any{"a": map[string]any{"b": 3}}}, {Any: map[string]any(nil)}, {Any: pair[any]{1, box{}}}, {Any: "\xff"}, {Any: 2.5},
		{Shape: box{3, 4}}, {Shape: &box{}}, {Float: math.Inf(1)}, {Complex: 1 + 2i}, {Text: "caf\xe9"}, {Text: "\ufffd"}, {Text: `\ufffd`},
		{Bytes: [4]byte{1, 2, 3, 255}}, {Pointer: &pointer}, {Pointer: &nowhere}, {Keys: map[box]string{{1, 2}: "a"}}, {Skip: []string{"a"}}, {Renamed: 3},
		{Box: box{1, 2}}, {List: []*box{{1, 2}, nil, {}}}, {note: "x", at: time.Unix(1, 2).UTC()}, {notes: map[string]any{"a": 1}},
		{Any: 1, Skip: []string{}, Text: "\xff\x00", note: strings.Repeat("long ", 100)},
	} {
		for _, message := range []any{want, &want} {
			name, payload, err := types.Encode(message)
			require.NoError(t, err, "%+v", want)
			got, err := types.Decode(name, payload)
			require.NoError(t, err, "%+v", want)
			assert.Equal(t, message, got)
		}
	}
	for _, want := range []any{
		pair[any]{1, nil}, &pair[any]{"a", uint(1)}, level(7),
		shipped{event{"a", "b"}, "c"}, &shipped{event{"a", ""}, ""}, shipped{ID: "a"},
		paid{event{"a", "b"}, &Order{"c"}}, &paid{Order: &Order{}}, paid{},
		moved{shipped{event{"a", "b"}, "c"}, "d", "e"}, pair[any]{A: shipped{event{"a", "b"}, "c"}},
		route{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddrPort("10.0.0.2:1")},
	} {
		name, payload, err := types.Encode(want)
		require.NoError(t, err)
		got, err := types.Decode(name, payload)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	name, payload, err := types.Encode(&parcel{Any: wrapperspb.String("proto")})
	require.NoError(t, err)
	got, err := types.Decode(name, payload)
	require.NoError(t, err)
	assert.Equal(t, "proto", got.(*parcel).Any.(*wrapperspb.StringValue).Value)
}

func TestGoTypes_KeepUnknownProtobufFields(t *testing.T) {
	type envelope struct{ Note *wrapperspb.StringValue }
	types, want := newTypes(t, envelope{}), wrapperspb.String("a")
	want.ProtoReflect().SetUnknown([]byte{0x10, 1})
	name, payload, err := types.Encode(envelope{want})
	require.NoError(t, err)
	got, err := types.Decode(name, payload)
	require.NoError(t, err)
	assert.True(t, proto.Equal(want, got.(envelope).Note))
}

// The payloads are valid JSON, and plain JSON can be read.
func TestGoTypes_CompatibleWithPlainJSON(t *testing.T) {
	type setting struct {
		Name  string
		Value any
		Skip  int `json:"-"`
		limit int
	}
	types := newTypes(t, setting{}, pair[any]{})
	name, payload, err := types.Encode(setting{"retries", 3, 4, 5})
	require.NoError(t, err)
	var before setting
	require.NoError(t, json.Unmarshal(payload, &before))
	assert.Equal(t, setting{Name: "retries", Value: 3.}, before)
	got, err := types.Decode(name, []byte(`{"Name":"retries","Value":3}`))
	require.NoError(t, err)
	assert.Equal(t, before, got)
	_, payload, err = types.Encode(setting{"plain", "text", 0, 0})
	require.NoError(t, err)
	assert.JSONEq(t, `{"Name":"plain","Value":"text"}`, string(payload))
	assert.Equal(t, byte('}'), payload[len(payload)-1], "nothing is appended when JSON is lossless")
}

// Two versions of a program may have different fields and numeric types.
func TestGoTypes_SchemaChange(t *testing.T) {
	first := func() any {
		type order struct {
			Value any
			count int32
			gone  []string
		}
		return order{1, 2, []string{"a"}}
	}()
	second := func() any {
		type order struct {
			New   *int
			Value any
			count uint64
		}
		return order{nil, 1, 2}
	}()
	name, payload, err := newTypes(t, first).Encode(first)
	require.NoError(t, err)
	got, err := newTypes(t, second).Decode(name, payload)
	require.NoError(t, err)
	assert.Equal(t, second, got)
}

type (
	money   struct{ Cents int }
	guarded struct {
		Name string
		mu   sync.Mutex //nolint:unused // the test needs a type with a lock
		seen map[string]int
	}
	connected struct {
		Name string
		conn chan int
		id   int
	}
	local struct {
		Name string
		conn chan int `remote:"-"`
		id   int      `remote:"-"`
	}
	tree struct {
		Children []*tree
		parent   *tree
	}
	web struct {
		Name        string
		left, right *web
	}
	Ring struct {
		*Ring
		Name string
	}
	wired struct {
		connected
		Name string
	}
	contact struct{ At *actor.PID }
	nest    []nest
	atlas   struct{ Pages map[string]nest }
	bulky   struct{ lines []string }
	day     struct{ time.Time }
	lenient struct{ Box box }
)

func (*lenient) UnmarshalJSON([]byte) error { return nil }

// A message arrives with every field that is not tagged as local.
func TestGoTypes_LocalFields(t *testing.T) {
	type locked struct {
		sync.Mutex
		Name  string
		Done  chan int       `json:"-" remote:"-"`
		cache map[string]int `remote:"-"`
		_     [0]func()
	}
	type shadowing struct {
		local
		Name string
	}
	types := newTypes(t, &locked{}, &local{}, &contact{}, &Ring{}, &shadowing{}, &bulky{}, day{})
	large := &bulky{lines: slices.Repeat([]string{strings.Repeat("x", 100)}, 12_000)}
	for _, row := range []struct{ message, want any }{
		{&locked{Name: "a", Done: make(chan int), cache: map[string]int{}}, &locked{Name: "a"}},
		{actor.NewPID("a:1", "x"), actor.NewPID("a:1", "x")},
		{&contact{actor.NewPID("a:1", "x")}, &contact{actor.NewPID("a:1", "x")}},
		{&local{"a", make(chan int), 1}, &local{Name: "a"}},
		{&Ring{&Ring{Name: "a"}, "b"}, &Ring{&Ring{Name: "a"}, "b"}},
		{&shadowing{local{"a", make(chan int), 1}, "b"}, &shadowing{local{Name: "a"}, "b"}},
		{day{time.Unix(1, 0).UTC()}, day{time.Unix(1, 0).UTC()}},
		{large, large},
	} {
		name, payload, err := types.Encode(row.message)
		require.NoError(t, err)
		got, err := types.Decode(name, payload)
		require.NoError(t, err)
		assert.Equal(t, row.want, got)
	}
}

// A value that would lose a field is not sent, whether or not the field is exported.
func TestGoTypes_UnsendableValues(t *testing.T) {
	type annotated struct {
		*wrapperspb.StringValue
		Note string
	}
	types := newTypes(t, &pair[any]{}, &parcel{}, &tree{}, &web{}, &Ring{})
	deep := &web{Name: strings.Repeat("deep", 10_000)}
	for range 100 {
		deep = &web{Name: "deep", left: deep, right: deep}
	}
	parent := &tree{Children: []*tree{{}}}
	parent.Children[0].parent = parent
	ring := &Ring{Name: "a"}
	ring.Ring = ring
	for _, row := range []struct {
		message any
		class   error
		field   string
	}{
		{&pair[any]{A: money{1}}, wire.ErrUnknownType, "A"},
		{&pair[any]{A: []money{{1}}}, wire.ErrUnknownType, "A"},
		{&pair[any]{A: make(chan int)}, wire.ErrUnknownType, "A"},
		{&pair[any]{A: func() {}}, wire.ErrUnknownType, "A"},
		{&parcel{notes: map[string]any{"a": money{1}}}, wire.ErrUnknownType, "notes"},
		{parent, wire.ErrMalformed, "parent"},
		{ring, wire.ErrMalformed, "Ring"},
		{deep, wire.ErrTooLarge, "left"},
		{&annotated{wrapperspb.String("a"), "b"}, wire.ErrMalformed, "Note"},
	} {
		_, _, err := types.Encode(row.message)
		require.ErrorIs(t, err, row.class, "%T", row.message)
		assert.ErrorContains(t, err, "field "+row.field+" of")
	}
}

// Problems that are evident from a type are reported before any message is sent.
func TestNewTypes_RefusesTypesThatWouldLoseAField(t *testing.T) {
	type (
		job struct {
			Name string
			Done []chan int
		}
		shop struct {
			Next *shop
			Jobs map[string]*job
		}
		counter  struct{ Hits atomic.Int64 }
		registry struct{ Names sync.Map }
		holder   struct{ to *actor.PID }
		stamped  struct {
			time.Time
			Cents int
		}
		log     struct{ Lines []stamped }
		heir    struct{ stamped }
		wrapper struct {
			*wrapperspb.StringValue
			Note string
		}
	)
	for _, row := range []struct {
		registered any
		field      string
	}{
		{&guarded{}, "seen"}, {&connected{conn: nil, id: 1}, "conn"}, {&wired{}, "conn"}, {job{}, "Done"}, {&shop{}, "Done"}, {&counter{}, "Hits"},
		{&registry{}, "Names"}, {holder{to: nil}, "to"}, {stamped{}, "Cents"}, {log{}, "Cents"}, {heir{}, "Cents"}, {&wrapper{}, "Note"},
		{&lenient{}, "height"},
	} {
		_, err := wire.NewTypes(row.registered)
		assert.ErrorContains(t, err, "field "+row.field+" of", "%T", row.registered)
	}
	newTypes(t, &local{}, &tree{}, contact{}, pair[any]{}, level(0), nest{}, &atlas{}, day{})
}

// JSON alone would fit, but would lack the unexported field.
func TestGoTypes_NeverDropsAFieldToFit(t *testing.T) {
	p, message := wire.EncodedMessage{Target: "x"}, &bulky{lines: []string{strings.Repeat("x", 2000)}}
	require.ErrorIs(t, p.Pack(newTypes(t, message), new([]byte), message, 1000), wire.ErrTooLarge)
}

// A message that is too large in both encodings together is sent in just one.
func TestGoTypes_LargeMessages(t *testing.T) {
	types := newTypes(t, &pair[any]{})
	numbers := make([]any, 10_000)
	for i := range numbers {
		numbers[i] = 1_000_000 + i
	}
	want := &pair[any]{A: numbers}
	text, err := json.Marshal(want)
	require.NoError(t, err)
	p := wire.EncodedMessage{Target: "x"}
	require.NoError(t, p.Pack(types, new([]byte), want, len(text)+100))
	b, r := new(wire.Batch), wire.NewReader(types, "a:1")
	b.Add(&p)
	raw, _ := wire.BatchOf(b.AppendFrame(nil))
	require.NoError(t, r.Read(raw))
	require.True(t, r.Next())
	m, err := r.Message()
	require.NoError(t, err)
	assert.Equal(t, want, m.Message)
	require.ErrorIs(t, p.Pack(types, new([]byte), want, 1000), wire.ErrTooLarge)
}

// FuzzExactForm decodes arbitrary bytes into a type with every kind of field.
func FuzzExactForm(f *testing.F) {
	types, err := wire.NewTypes(parcel{}, box{}, pair[any]{}, &tree{}, &local{})
	require.NoError(f, err)
	name, _, _ := types.Encode(parcel{})
	for _, p := range []parcel{{Any: 3, Text: "\xff"}, {Any: []any{box{1, 2}, map[string]int{"a": 1}}, Float: math.NaN(), Keys: map[box]string{{}: "a"}}} {
		_, payload, err := types.Encode(p)
		require.NoError(f, err)
		f.Add(payload)
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		m, err := types.Decode(name, payload)
		if err != nil {
			if !errors.Is(err, wire.ErrMalformed) {
				t.Fatalf("unexpected class of error: %v", err)
			}
			return
		}
		if _, again, err := types.Encode(m); err == nil {
			if _, err = types.Decode(name, again); err != nil {
				t.Fatalf("%+v cannot be read again: %v", reflect.ValueOf(m), err)
			}
		}
	})
}
