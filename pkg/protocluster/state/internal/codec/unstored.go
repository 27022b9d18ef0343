package codec

import "reflect"

// HasUnstoredFields reports whether a value may have a field tagged `json:"-"`, which decoding cannot restore.
func (c *Codec) HasUnstoredFields() bool { return c.variants != nil || c.hasUnstoredFields }

// findUnstoredField reports whether t, or a type in it that is not in seen, has such a field.
func findUnstoredField(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true

	switch kind := t.Kind(); {
	case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Array, kind == reflect.Map:
		return findUnstoredField(t.Elem(), seen)
	case kind == reflect.Struct && !isMessage(t):
		for f := range t.Fields() {
			if f.Tag.Get("json") == "-" || findUnstoredField(f.Type, seen) {
				return true
			}
		}
	}
	return false
}
