package codec

import (
	"reflect"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// Copy returns a copy of v, a *T, that shares no memory that can be modified. It reports false if T has no quick way to make one,
// in which case the caller should decode the value again.
//
// Package deepcopy would not do. It shares some parts, such as an event that is also an error, and is no faster than decoding.
func (c *Codec) Copy(v any) (copied any, ok bool) {
	value := reflect.ValueOf(v).Elem()
	held := value
	if value.Kind() == reflect.Interface && !value.IsNil() {
		held = value.Elem()
	}

	switch {
	case isFlat(held.Type()):
		return pointerToCopy(value).Interface(), true
	case c.hasMessages && isMessage(value.Type()):
		return proto.Clone(v.(proto.Message)), true
	}
	return nil, false
}

//nolint:gochecknoglobals // a cache
var isFlat = stablejson.PerType(refersToNothing)

// refersToNothing reports whether an assignment makes an independent copy of a value of type t.
func refersToNothing(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface, reflect.Chan, reflect.Func, reflect.UnsafePointer:
		return false
	case reflect.Array:
		return refersToNothing(t.Elem())
	case reflect.Struct:
		if isTime(t) {
			return true
		}
		for f := range t.Fields() {
			if !refersToNothing(f.Type) {
				return false
			}
		}
	default:
	}
	return true
}
