package wire

import (
	"fmt"
	"reflect"
)

// CheckRegistered reports the fields of registered types that would be dropped or would make a
// message unsendable, using the function passed to TellLosses. Dropped fields reported
// here are not reported again when a message is sent.
func CheckRegistered(t *Types) {
	seen := map[reflect.Type]bool{}
	for rt, g := range t.byType {
		if g.open {
			t.checkRegistered(rt, seen)
		}
	}
}

func (t *Types) checkRegistered(rt reflect.Type, seen map[reflect.Type]bool) {
	rt = innermost(rt)
	if rt.Kind() != reflect.Struct || seen[rt] || formOf(rt) != open {
		return
	}
	seen[rt] = true
	sh := t.shapes.of(rt)
	for _, f := range sh.fields {
		of := rt.Field(f.index).Type
		switch {
		case f.hidden && sh.locked:
			t.losses.dropped(rt, f, guarded)
		case f.hidden && f.bound:
			t.losses.dropped(rt, f, processLocal)
		case isLocalKind(innermost(of)):
			t.losses.warn(fmt.Sprintf("remote: a %v cannot be sent to another node while its field %s is set: %s; tag the "+
				"field `json:\"-\" remote:\"-\"` to keep it local", rt, f.name, processLocal))
		default:
			t.checkRegistered(of, seen)
		}
	}
}

// innermost returns the element type behind any pointers, slices, arrays and maps in t.
// For a recursive type such as type tree []tree, it returns t.
func innermost(t reflect.Type) reflect.Type {
	for seen := map[reflect.Type]bool{}; !seen[t]; {
		seen[t] = true
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			t = t.Elem()
		default:
			return t
		}
	}
	return t
}

func isLocalKind(t reflect.Type) bool {
	k := t.Kind()
	return (k == reflect.Chan || k == reflect.Func || k == reflect.UnsafePointer) && formOf(t) == open
}
