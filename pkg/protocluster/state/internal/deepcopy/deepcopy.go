// Package deepcopy copies a value, so that it shares no memory with the state of an actor.
package deepcopy

import (
	"reflect"
	"sync"

	"google.golang.org/protobuf/proto"
)

// Copy returns a deep copy of value, including its unexported fields.
//
// What has an identity is not copied: errors, map keys, fields tagged `remote:"-"`, and handles such as a PID or a connection.
func Copy(value any) any {
	switch m := value.(type) {
	case nil, error, string, bool, int, int64:
		return value
	case proto.Message:
		if !hasEmbeddedField(m) {
			return proto.Clone(m)
		}
	}
	t := reflect.TypeOf(value)
	if planOf(t).needsNoCopy {
		return value
	}

	v := reflect.New(t).Elem()
	v.Set(reflect.ValueOf(value))
	copier{}.unshare(v)
	return v.Interface()
}

// A Detacher is a pointer that makes its own copy.
type Detacher interface {
	// Detach returns a copy of the same type. It calls copyOf for its parts.
	Detach(copyOf CopyFunc) any
}

// A CopyFunc is [Copy]. Its name keeps the types of an application from being a Detacher.
type CopyFunc func(value any) any

// hasEmbeddedField reports whether m has an embedded field, and so may only have inherited the method of a
// protobuf message. proto.Clone would return just that field.
func hasEmbeddedField(m proto.Message) bool {
	t := reflect.TypeOf(m)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		if t.Field(i).Anonymous {
			return true
		}
	}
	return false
}

// A copier holds the copy of each pointer, slice and map that it has met, which ends cycles.
type copier map[reference]reflect.Value

type reference struct {
	address uintptr
	length  int // of a slice
	typ     reflect.Type
}

// unshare replaces everything that v, which is addressable, refers to with a copy.
func (c copier) unshare(v reflect.Value) {
	p := planOf(v.Type())
	switch kind := v.Kind(); {
	case p.needsNoCopy: // there is nothing to do
	case p.isSyncMap:
		c.unshareSyncMap(v)
	case kind == reflect.Struct:
		for _, i := range p.locksToReset {
			Field(v, i).SetZero()
		}
		for _, i := range p.fieldsToCopy {
			c.unshare(Field(v, i))
		}
	case kind == reflect.Array:
		c.unshareElements(v)
	case v.IsNil():
	case kind == reflect.Interface:
		held := reflect.New(v.Elem().Type()).Elem()
		held.Set(v.Elem())
		c.unshare(held)
		v.Set(held)
	default:
		v.Set(c.copyOf(v))
	}
}

func (c copier) unshareElements(v reflect.Value) {
	if !planOf(v.Type().Elem()).needsNoCopy {
		for i := range v.Len() {
			c.unshare(v.Index(i))
		}
	}
}

func (c copier) unshareSyncMap(v reflect.Value) {
	shared, _ := reflect.TypeAssert[*sync.Map](v.Addr())
	copied := new(sync.Map)
	for key, value := range shared.Range {
		c.unshare(reflect.ValueOf(&value).Elem())
		copied.Store(key, value)
	}
	v.Set(reflect.ValueOf(copied).Elem())
}

// copyOf returns the copy of a pointer, slice or map that is not nil.
func (c copier) copyOf(v reflect.Value) reflect.Value {
	t := v.Type()
	r := reference{address: v.Pointer(), typ: t}
	if t.Kind() == reflect.Slice {
		r.length = v.Len()
	}
	if known, ok := c[r]; ok {
		return known
	}
	if m, ok := reflect.TypeAssert[proto.Message](v); ok && !hasEmbeddedField(m) {
		return reflect.ValueOf(proto.Clone(m))
	}
	if d, ok := reflect.TypeAssert[Detacher](v); ok {
		return reflect.ValueOf(d.Detach(Copy))
	}

	var copied reflect.Value
	switch t.Kind() {
	case reflect.Slice:
		copied = reflect.MakeSlice(t, v.Len(), v.Len())
		c[r] = copied
		reflect.Copy(copied, v)
		c.unshareElements(copied)
	case reflect.Map:
		copied = reflect.MakeMapWithSize(t, v.Len())
		c[r] = copied
		value := reflect.New(t.Elem()).Elem()
		for key, shared := range v.Seq2() {
			value.Set(shared)
			c.unshare(value)
			copied.SetMapIndex(key, value)
		}
	default:
		copied = reflect.New(t.Elem()).Convert(t)
		c[r] = copied
		copied.Elem().Set(v.Elem())
		c.unshare(copied.Elem())
	}
	return copied
}

// Field returns field i of the addressable struct v. The result can be set even if the field is unexported.
func Field(v reflect.Value, i int) reflect.Value {
	f := v.Field(i)
	if f.CanSet() {
		return f
	}
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}
