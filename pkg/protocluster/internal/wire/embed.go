package wire

import (
	"reflect"
	"strings"
)

// collisions returns the indexes of the fields of struct type t that JSON may partly omit.
// That happens when two fields have the same JSON name, or when an embedded field has its
// own marshaler, which JSON then ignores.
func collisions(t reflect.Type) map[int]bool {
	all, own := map[string]int{}, map[string]int{}
	for f := range t.Fields() {
		for name := range namesInJSON(f, map[reflect.Type]bool{}) {
			if all[name]++; !isPromoting(f) {
				own[name]++
			}
		}
	}
	var clash map[int]bool
	for f := range t.Fields() {
		times, lost := own, false // the outer field wins a name collision
		if isPromoting(f) {
			times, lost = all, !isHidden(f) && !isSync(f.Type) && formOf(pointee(f.Type)) == ownJSON
		}
		for name := range namesInJSON(f, map[reflect.Type]bool{}) {
			lost = lost || times[name] > 1
		}
		if lost {
			if clash == nil {
				clash = map[int]bool{}
			}
			clash[f.Index[0]] = true
		}
	}
	return clash
}

// namesInJSON returns the JSON name of f or, if f is embedded, the names of its fields.
// It skips types in seen.
func namesInJSON(f reflect.StructField, seen map[reflect.Type]bool) map[string]bool {
	names := map[string]bool{}
	switch inside := pointee(f.Type); {
	case isHidden(f):
	case !isPromoting(f):
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" {
			name = f.Name
		}
		names[name] = true
	case !seen[inside]:
		seen[inside] = true
		for g := range inside.Fields() {
			for name := range namesInJSON(g, seen) {
				names[name] = true
			}
		}
	}
	return names
}

// isPromoting reports whether JSON flattens the fields of f into the enclosing struct.
func isPromoting(f reflect.StructField) bool {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return f.Anonymous && name == "" && pointee(f.Type).Kind() == reflect.Struct
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
