package codec

import (
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/detach"
)

// Unmade is the set of a value's maps and slices that are nil. It covers the first 64 that are not behind a reference. Code
// that reads a state often makes them on first use, which changes the encoding but not the data.
type Unmade uint64

// collectionsOf returns the paths of the maps and slices that Unmade covers.
func collectionsOf(t reflect.Type, path []int) (paths [][]int) {
	switch {
	case t.Kind() == reflect.Map, t.Kind() == reflect.Slice:
		return [][]int{path}
	case t.Kind() == reflect.Struct && !marshals(t):
		for _, f := range dataFields(t) {
			paths = append(paths, collectionsOf(f.Type, slices.Concat(path, f.Index))...)
		}
	}
	return paths[:min(len(paths), 64)]
}

func fieldAt(v reflect.Value, path []int) reflect.Value {
	for _, i := range path {
		v = detach.Field(v, i)
	}
	return v
}

// Unmade returns the maps and slices of v, a *T, that are nil.
func (c *Codec) Unmade(v any) (u Unmade) {
	for i, path := range c.collections {
		if fieldAt(reflect.ValueOf(v).Elem(), path).IsNil() {
			u |= 1 << i
		}
	}
	return u
}

// EncodeUnmade is like Encode, but treats the maps and slices in u as nil if they are empty.
func (c *Codec) EncodeUnmade(v any, u Unmade) ([]byte, error) {
	copied := reflect.ValueOf(c.fresh())
	copied.Elem().Set(reflect.ValueOf(v).Elem())
	for i, path := range c.collections {
		if f := fieldAt(copied.Elem(), path); u&(1<<i) != 0 && f.Len() == 0 {
			f.SetZero()
		}
	}
	return c.Encode(copied.Interface())
}
