//go:build !goexperiment.jsonv2

package stablejson_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite "+golden)

var standard = implementation{
	encode: func(v any, escapeHTML bool) ([]byte, error) {
		var text bytes.Buffer
		w := json.NewEncoder(&text)
		w.SetEscapeHTML(escapeHTML)
		err := w.Encode(v)
		return bytes.TrimSuffix(text.Bytes(), []byte("\n")), err
	},
	decode: json.Unmarshal,
	strictly: func(data []byte, into any) error {
		if !json.Valid(data) {
			return errors.New("invalid")
		}
		r := json.NewDecoder(bytes.NewReader(data))
		r.DisallowUnknownFields()
		return r.Decode(into)
	},
}

func TestGolden_ComesFromGo126(t *testing.T) {
	if *update {
		require.NoError(t, os.WriteFile(golden, []byte(standard.transcript()), 0o644))
	}
	standard.check(t)
}

// compose returns a random arrangement of parts.
func compose(r *rand.Rand, parts []any, depth int) reflect.Value {
	if depth == 0 {
		return reflect.ValueOf(parts[r.IntN(len(parts))])
	}
	v := compose(r, parts, depth-1)
	switch r.IntN(6) {
	case 0:
		p := reflect.New(v.Type())
		p.Elem().Set(v)
		return p
	case 1:
		return reflect.Append(reflect.Zero(reflect.SliceOf(v.Type())), v, reflect.Zero(v.Type()))
	case 2:
		m := reflect.MakeMap(reflect.MapOf(reflect.TypeFor[string](), v.Type()))
		m.SetMapIndex(reflect.ValueOf("a"), v)
		return m
	}
	tags := []string{"", "", "a", "A", "F1", "€", "-", ",omitempty", ",omitzero", ",string", ",embed"}
	members, fields := []reflect.Value{v, compose(r, parts, r.IntN(depth))}, []reflect.StructField(nil)
	for i, member := range members {
		tag := reflect.StructTag(`json:"` + tags[r.IntN(len(tags))] + `"`)
		fields = append(fields, reflect.StructField{Name: fmt.Sprint("F", i), Type: member.Type(), Tag: tag})
	}
	s := reflect.New(reflect.StructOf(fields)).Elem()
	for i, member := range members {
		s.Field(i).Set(member)
	}
	return s
}

func TestRandomTypes_MatchGo126(t *testing.T) {
	all := values()
	for _, slow := range []string{"deep", "interface cycle", "pointer cycle", "map cycle", "slice cycle"} {
		delete(all, slow)
	}
	var parts []any
	for _, name := range slices.Sorted(maps.Keys(all)) {
		parts = append(parts, all[name])
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		v := compose(r, parts, 1+r.IntN(3)).Interface()
		if got, want := stable.roundTrip(v), standard.roundTrip(v); got != want {
			t.Errorf("%#v:\n got %s\nwant %s", v, got, want)
		}
	}
}
