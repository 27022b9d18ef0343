// Package detach copies a reply that waits for a save while later handlers run.
package detach

import (
	"reflect"
	"time"

	"google.golang.org/protobuf/proto"
)

// Reply replaces *reply with a copy that later handlers cannot change, in case it shares memory
// with the state. It returns false, and leaves *reply alone, if it cannot make one.
func Reply(reply *any) bool {
	switch m := (*reply).(type) {
	case nil, error, string, bool, int, int64: // an error keeps its identity
		return true
	case proto.Message:
		if !embeds(m) {
			*reply = proto.Clone(m)
			return true
		}
	}
	v := reflect.New(reflect.TypeOf(*reply)).Elem()
	v.Set(reflect.ValueOf(*reply))
	if !unshare(v, 0) {
		return false
	}
	*reply = v.Interface()
	return true
}

// embeds reports whether m has an embedded field, and so may only have inherited the method of a
// protobuf message. proto.Clone would return just that field.
func embeds(m proto.Message) bool {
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

// maxDepth stops unshare on cyclic values.
const maxDepth = 32

// unshare replaces everything that v refers to with a copy. It returns false if some of that is
// unexported or too deep.
func unshare(v reflect.Value, depth int) bool {
	switch v.Kind() {
	case reflect.Struct:
		for i := 0; i < v.NumField() && v.Type() != reflect.TypeFor[time.Time](); i++ {
			if !unshare(v.Field(i), depth) {
				return false
			}
		}
	case reflect.Array:
		return unshareElements(v, depth)
	case reflect.Pointer, reflect.Interface, reflect.Slice, reflect.Map:
		if v.IsNil() {
			return true
		}
		return v.CanSet() && depth < maxDepth && replace(v, depth+1)
	default:
	}
	return true
}

func unshareElements(v reflect.Value, depth int) bool {
	for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
		if !unshare(v.Index(i), depth) {
			return false
		}
	}
	return true
}

// replace implements unshare for a pointer, interface, slice or map that is not nil.
func replace(v reflect.Value, depth int) bool {
	switch m := v.Interface().(type) {
	case error:
		return true
	case proto.Message:
		if !embeds(m) {
			v.Set(reflect.ValueOf(proto.Clone(m)))
			return true
		}
	}
	switch v.Kind() {
	case reflect.Slice:
		elements := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(elements, v)
		v.Set(elements)
		return unshareElements(v, depth)
	case reflect.Map:
		entries, value := reflect.MakeMapWithSize(v.Type(), v.Len()), reflect.New(v.Type().Elem()).Elem()
		for key, shared := range v.Seq2() {
			if value.Set(shared); !unshare(value, depth) {
				return false
			}
			entries.SetMapIndex(key, value)
		}
		v.Set(entries)
		return true
	default:
		p := reflect.New(v.Elem().Type())
		if p.Elem().Set(v.Elem()); !unshare(p.Elem(), depth) {
			return false
		}
		if v.Kind() == reflect.Interface {
			p = p.Elem()
		}
		v.Set(p.Convert(v.Type()))
		return true
	}
}
