package codec

import (
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file keeps a handler that only allocates a nil map or slice from counting as one that has changed the state.

// NilCollections is the set of a value's maps and slices that are nil. It covers the first 64 that are not behind a reference. Code
// that reads a state often makes them on first use, which changes the encoding but not the data.
type NilCollections uint64 // bit i stands for Codec.collectionPaths[i]

const maxCollections = 64 // the number of bits

// collectionPathsOf returns the paths of the maps and slices that NilCollections covers.
func collectionPathsOf(t reflect.Type, path []int) (paths [][]int) {
	switch {
	case t.Kind() == reflect.Map, t.Kind() == reflect.Slice:
		return [][]int{path}
	case t.Kind() == reflect.Struct && !hasMarshaler(t):
		for _, f := range dataFields(t) {
			paths = append(paths, collectionPathsOf(f.Type, slices.Concat(path, f.Index))...)
		}
	}
	return paths[:min(len(paths), maxCollections)]
}

func fieldAt(v reflect.Value, path []int) reflect.Value {
	for _, i := range path {
		v = deepcopy.Field(v, i)
	}
	return v
}

// NilCollections returns the maps and slices of v, a *T, that are nil.
func (c *Codec) NilCollections(v any) (u NilCollections) {
	for i, path := range c.collectionPaths {
		if fieldAt(reflect.ValueOf(v).Elem(), path).IsNil() {
			u |= 1 << i
		}
	}
	return u
}

// EncodeWithNils is like EncodeWithMarkers, but treats the maps and slices in u as nil if they are empty.
func (c *Codec) EncodeWithNils(v any, u NilCollections) ([]byte, error) {
	copied := pointerToCopy(reflect.ValueOf(v).Elem())
	for i, path := range c.collectionPaths {
		wasNil := u&(1<<i) != 0
		if f := fieldAt(copied.Elem(), path); wasNil && f.Len() == 0 {
			f.SetZero()
		}
	}
	return c.EncodeWithMarkers(copied.Interface())
}
