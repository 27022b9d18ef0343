package stablejson

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"time"
)

// isPortable reports whether every version of encoding/json decodes t alike, which is true of nearly all types. It
// skips the types in seen.
func isPortable(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || t == reflect.TypeFor[json.Number]() {
		return true
	}
	seen[t] = true
	if _, ok := reflect.PointerTo(t).MethodByName("UnmarshalJSONFrom"); ok {
		return false
	}
	if unmarshals(t) {
		return t.Name() != "" // Go 1.26 ignores the methods of an unnamed struct, unless it is behind a pointer
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return isPortable(t.Elem(), seen)
	case reflect.Map:
		return decodableKey(t.Key()) && !isJSONKey(t.Key()) && isPortable(t.Elem(), seen)
	case reflect.Struct:
		return hasPortableFields(t, seen, nil)
	}
	return true
}

// hasPortableFields implements isPortable for a struct, which is embedded in the structs of outer.
func hasPortableFields(t reflect.Type, seen map[reflect.Type]bool, outer []reflect.Type) bool {
	for f := range t.Fields() {
		switch inner := pointee(f.Type); {
		case !visible(f):
		case !hasPortableTag(f):
			return false
		case f.Anonymous && !parseTag(f).named && inner.Kind() == reflect.Struct: // its methods don't count
			if !slices.Contains(outer, inner) && !hasPortableFields(inner, seen, append(outer, inner)) {
				return false
			}
		case !isPortable(f.Type, seen):
			return false
		}
	}
	return true
}

// hasPortableTag reports whether the tag of f avoids the names and options to which only Go 1.27 gives a meaning.
func hasPortableTag(f reflect.StructField) bool {
	name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
	for option := range strings.SplitSeq(options, ",") {
		begins := func(word string) bool { return strings.HasPrefix(option, word) }
		if option != "string" && slices.ContainsFunc([]string{"case", "embed", "format", "string"}, begins) {
			return false
		}
	}
	return validName(name) && (!parseTag(f).quoted || !unmarshals(pointee(f.Type)))
}

func decodableKey(t reflect.Type) bool {
	return t.Kind() == reflect.String || isInteger(t.Kind()) || reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// isJSONKey reports whether Go 1.26 decodes a map key of type t with UnmarshalJSON, where Go 1.27 uses UnmarshalText.
// For a time, the two agree.
func isJSONKey(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) && p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) &&
		t != reflect.TypeFor[time.Time]()
}

func unmarshals(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// isFallible reports whether decoding t calls an unmarshaler that may reject what was encoded. It skips the types in seen.
func isFallible(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[json.RawMessage]() {
		return false
	}
	seen[t] = true
	switch k := t.Kind(); {
	case unmarshals(t):
		return true
	case k == reflect.Pointer, k == reflect.Slice, k == reflect.Array, k == reflect.Map:
		return isFallible(t.Elem(), seen)
	case k == reflect.Struct:
		return slices.ContainsFunc(fieldsOf(t), func(f field) bool { return isFallible(f.typ, seen) })
	}
	return false
}
