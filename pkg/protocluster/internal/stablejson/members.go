package stablejson

import "reflect"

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
