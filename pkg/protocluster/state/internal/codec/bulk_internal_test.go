package codec

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
)

// Some values of each of these types don't load as they were saved, or are hard to copy.
type (
	small    int
	padding  []int
	faults   []string
	Optional struct {
		N int `json:",omitempty"`
	}
	embedder struct{ *Optional }
	private  struct{ Shown, hidden int }
	chain    struct{ Next *chain }
)

func (s small) IsZero() bool    { return s < 2 }
func (p *padding) IsZero() bool { return len(*p) == 0 || (*p)[0] == 0 }
func (faults) Error() string    { return "faults" }

// A generator makes random types and values.
type generator struct{ *rand.Rand }

func oneOf[T any](g generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g generator) anyType(depth int) reflect.Type {
	switch choice := g.IntN(3 + 3*depth); {
	case choice < 2:
		return reflect.TypeOf(oneOf[any](g, 0, "", 0.0, false, byte(0)))
	case choice == 2:
		return reflect.TypeOf(oneOf[any](g, small(0), padding{}, faults{}, embedder{}, private{}, chain{}, time.Time{}, json.Number(""), []any{}))
	case choice == 3:
		return oneOf(g, reflect.PointerTo(g.anyType(depth-1)), reflect.ArrayOf(2, g.anyType(depth-1)))
	case choice == 4:
		return g.collection(depth - 1)
	default:
		return g.structOf(g.anyType(depth-1), g.anyType(0))
	}
}

func (g generator) collection(depth int) reflect.Type {
	elem := g.anyType(depth)
	key := reflect.TypeOf(oneOf[any](g, "", 0))
	return oneOf(g, reflect.SliceOf(elem), reflect.MapOf(key, elem))
}

func (g generator) structOf(types ...reflect.Type) reflect.Type {
	fields := make([]reflect.StructField, len(types))
	for i, t := range types {
		tag := oneOf(g, "", "", ",omitempty", ",omitzero", ",omitzero", oneOf(g, ",string", "-", "F0", "f1", "it's"))
		fields[i] = reflect.StructField{Name: fmt.Sprint("F", i), Type: t, Tag: reflect.StructTag(`json:"` + tag + `"`)}
	}
	return reflect.StructOf(fields)
}

// fill sets v to a random value, in place if it has one. Its outermost collections get the given length.
func (g generator) fill(v reflect.Value, length int) {
	set := func(choices ...any) { v.Set(reflect.ValueOf(oneOf(g, choices...)).Convert(v.Type())) }
	switch v.Type() {
	case reflect.TypeFor[time.Time]():
		set(time.Unix(1e9, 0).In(time.FixedZone("local", oneOf(g, 0, 3600, 3601))))
		return
	case reflect.TypeFor[netip.Addr]():
		set(netip.IPv6Loopback())
		return
	case reflect.TypeFor[private]():
		set(private{Shown: 1, hidden: 1})
		return
	}

	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			g.fill(field, length)
		}
	case reflect.Pointer:
		if v.IsNil() && g.IntN(2) == 0 {
			v.Set(reflect.New(v.Type().Elem()))
		}
		if !v.IsNil() {
			g.fill(v.Elem(), length)
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		g.fillElements(v, length)
	case reflect.Float64:
		set(0.0, math.Copysign(0, -1), 0.1)
	case reflect.String:
		set("", "1", "2.50")
	case reflect.Bool:
		set(false, true)
	default:
		set(0, 1, 2.0)
	}
}

func (g generator) fillElements(v reflect.Value, length int) {
	if length < 0 {
		return
	}
	switch {
	case v.Kind() == reflect.Slice && v.IsNil():
		v.Set(reflect.MakeSlice(v.Type(), length, length))
	case v.Kind() == reflect.Map && v.IsNil():
		v.Set(reflect.MakeMap(v.Type()))
	}

	if v.Kind() != reflect.Map {
		for i := range v.Len() {
			g.fill(v.Index(i), g.IntN(3)-1)
		}
		return
	}
	for i := range length {
		elem := reflect.New(v.Type().Elem()).Elem()
		g.fill(elem, g.IntN(3)-1)
		v.SetMapIndex(reflect.ValueOf('a'+i).Convert(v.Type().Key()), elem)
	}
}

// negativeZeros counts what reflect.DeepEqual cannot see, but an index's key could.
func negativeZeros(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.Float64:
		if math.Signbit(v.Float()) {
			n++
		}
	case reflect.Pointer:
		n = negativeZeros(v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			n += negativeZeros(field)
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, elem := range v.Seq2() {
			n += negativeZeros(elem)
		}
	default:
	}
	return n
}

// The reference is a codec without bulk fields, which decodes every state whole. An index computes its keys from Reloaded.
func TestBulk_ChangesNoResult_Slow(t *testing.T) {
	seeds := uint64(50_000)
	if !soak.Long() {
		seeds = 2000
	}
	var skipped, refused uint64
	for seed := range seeds {
		g := generator{rand.New(rand.NewPCG(soak.Turn(t), seed))}
		typ := g.structOf(g.collection(2), g.anyType(0), reflect.TypeOf(oneOf[any](g, netip.Addr{}, time.Time{})))
		traits := traitsOf(typ)
		reference := Codec{version: 1, newValue: func() any { return reflect.New(typ).Interface() }, risk: traits.risk}
		c := reference
		c.skippable = traits.skippable

		v := c.Fresh()
		g.fill(reflect.ValueOf(v).Elem(), oneOf(g, 0, minSkippedLength, minSkippedLength, minSkippedLength))
		_, data, want := reference.PrepareValue(v)
		_, _, got := c.PrepareValue(v)
		require.Equal(t, want == nil, got == nil, "seed %d, %v: got %v, want %v", seed, typ, got, want)
		if want != nil {
			refused++
			continue
		}

		loaded, stored := c.RoundTrip(v, data), reference.RoundTrip(v, data)
		require.Equal(t, stored, loaded, "seed %d", seed)
		require.Equal(t, negativeZeros(reflect.ValueOf(stored)), negativeZeros(reflect.ValueOf(loaded)), "seed %d, %v", seed, typ)
		if len(c.withoutLongCollections(v, data).omitted) == 0 {
			continue
		}

		skipped++
		g.fill(reflect.ValueOf(loaded).Elem(), minSkippedLength)
		after, err := c.Encode(v)
		require.NoError(t, err)
		require.Equal(t, data, after, "seed %d, %v: changing the copy has changed the state", seed, typ)
	}
	require.Greater(t, min(skipped, refused), seeds/20, "%d states had a bulk, and %d were refused", skipped, refused)
}

func TestBulk_MustBeMuchOfTheState(t *testing.T) {
	type signed struct {
		Signature []byte
		Times     []time.Time
	}
	c, err := New[signed](1, nil, nil, nil)
	require.NoError(t, err)

	for times, omitted := range map[int]int{1: 1, 1000: 0} {
		v := &signed{Signature: make([]byte, 128), Times: make([]time.Time, times)}
		data, err := c.Encode(v)
		require.NoError(t, err)
		require.Len(t, c.withoutLongCollections(v, data).omitted, omitted, "with %d times", times)
	}
}

func TestBulk_Fields(t *testing.T) {
	type product struct {
		Name  string `json:"product_name,omitempty"`
		Count int    `json:"count,omitzero"`
	}
	type stock struct {
		Slice    []product `json:"slice,omitempty"`
		Pointers []*product
		Set      map[string]bool
		Codes    []byte
	}
	c, err := New[stock](1, nil, nil, nil)
	require.NoError(t, err)

	p := product{Name: strings.Repeat("x", 80), Count: 1}
	products := slices.Repeat([]product{p}, 100)
	set := make(map[string]bool)
	for i := range 100 {
		set[fmt.Sprint("product-", i)] = true
	}

	for _, tt := range []struct {
		name  string
		state stock
		want  []int
	}{
		{"structs", stock{Slice: products}, []int{0}},
		{"pointers", stock{Pointers: slices.Repeat([]*product{&p}, 100)}, []int{1}},
		{"a set", stock{Set: set}, []int{2}},
		{"two collections", stock{Slice: products, Codes: make([]byte, minSkippedLength)}, []int{0, 3}},
		{"a short collection", stock{Slice: products[:minSkippedLength-1]}, nil},
	} {
		data, err := c.Encode(&tt.state)
		require.NoError(t, err, tt.name)
		require.Equal(t, tt.want, c.withoutLongCollections(&tt.state, data).omitted, tt.name)
	}
}

// An omitted negative zero loads as a positive one.
func TestBulk_ExcludesOmittedFloats(t *testing.T) {
	type readings struct {
		Narrow []struct {
			Value float32 `json:",omitempty"`
		}
		Nested []struct {
			Point struct{ X float64 } `json:",omitzero"`
		}
	}
	require.Empty(t, skippableFields(reflect.TypeFor[readings]()))
}
