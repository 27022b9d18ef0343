package stablejson

import (
	"reflect"
	"slices"
)

// A Member describes a member of the JSON object of a struct.
type Member struct {
	Name    string
	Type    reflect.Type
	Index   []int // of its field, for reflect.Value.FieldByIndex
	Omitted bool  // it is left out while its field has the zero value
	Quoted  bool  // the option "string" applies
}

// Members returns the members of the object of the struct type t, including those of embedded structs.
func Members(t reflect.Type) (members []Member) {
	for _, f := range fieldsOf(t) {
		omitted := f.omits(reflect.New(f.typ).Elem())
		for depth := 1; depth < len(f.index); depth++ {
			omitted = omitted || t.FieldByIndex(f.index[:depth]).Type.Kind() == reflect.Pointer
		}
		members = append(members, Member{Name: f.name, Type: f.typ, Index: f.index, Omitted: omitted, Quoted: f.quoted})
	}
	return members
}

// IsShadowed reports whether the object of the struct type t lacks its field f, or one that f promotes, because another has the same name.
func IsShadowed(t reflect.Type, f reflect.StructField) bool {
	return isShadowed(t, f.Index, []reflect.Type{t})
}

// isShadowed implements IsShadowed for the field at index, which the structs in outer promote.
func isShadowed(t reflect.Type, index []int, outer []reflect.Type) bool {
	f := t.FieldByIndex(index)
	inner := pointee(f.Type)
	switch {
	case !visible(f):
		return false
	case !Promotes(f):
		return !slices.ContainsFunc(fieldsOf(t), func(member field) bool { return slices.Equal(member.index, index) })
	case slices.Contains(outer, inner):
		return true
	}

	for g := range inner.Fields() {
		if isShadowed(t, slices.Concat(index, g.Index), append(outer, inner)) {
			return true
		}
	}
	return false
}

// Promotes reports whether f is an embedded struct whose fields become members of the enclosing object.
func Promotes(f reflect.StructField) bool {
	return visible(f) && f.Anonymous && !parseTag(f).named && pointee(f.Type).Kind() == reflect.Struct
}
