package wire

import (
	"reflect"
	"unicode/utf8"
)

// survivesJSON reports whether decoding the JSON of v would give v again. JSON must be able to encode v.
//
// The encoder asks this about each value of a type for which JSON may not suffice. Often it does after all, as when an unexported
// field is zero or an interface holds a string, and the message then needs no exact encoding.
func (t *Types) survivesJSON(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.String:
		return utf8.ValidString(v.String())
	case reflect.Pointer:
		if v.IsNil() {
			return true
		}
		elem := v.Elem()
		pointsToNil := elem.Kind() == reflect.Pointer && elem.IsNil() // its JSON is null, as for a nil pointer
		return !pointsToNil && t.survivesJSON(elem)
	case reflect.Interface:
		return v.IsNil() || v.NumMethod() == 0 && t.survivesJSONAsAny(v.Elem())
	case reflect.Slice, reflect.Array:
		if k := v.Type().Elem().Kind(); k >= reflect.Bool && k <= reflect.Float64 { // booleans and numbers
			return true
		}
		for i := range v.Len() {
			if !t.survivesJSON(v.Index(i)) {
				return false
			}
		}
	case reflect.Map:
		for each := v.MapRange(); each.Next(); {
			if !t.survivesJSON(each.Key()) || !t.survivesJSON(each.Value()) {
				return false
			}
		}
	case reflect.Struct:
		return t.fieldsSurviveJSON(v)
	}
	return true
}

// survivesJSONAsAny is survivesJSON for a value in an interface of type any. JSON decodes that as one of only five types.
func (t *Types) survivesJSONAsAny(v reflect.Value) bool {
	switch v.Type() {
	case reflect.TypeFor[string](), reflect.TypeFor[float64](), reflect.TypeFor[bool]():
		return t.survivesJSON(v)
	case reflect.TypeFor[map[string]any](), reflect.TypeFor[[]any]():
		return !v.IsNil() && t.survivesJSON(v)
	}
	return false
}

// fieldsSurviveJSON is survivesJSON for a struct.
func (t *Types) fieldsSurviveJSON(v reflect.Value) bool {
	shape := t.shapes.of(v.Type())
	if _, isZoned := shape.timeField.zonedTime(v); isZoned {
		return false
	}

	for _, f := range shape.fields {
		fieldValue := v.Field(f.index)
		omitted := (f.hidden || f.partlyOmitted) && !fieldValue.IsZero()
		if omitted || !f.hidden && !t.survivesJSON(fieldValue) {
			return false
		}
	}
	return true
}
