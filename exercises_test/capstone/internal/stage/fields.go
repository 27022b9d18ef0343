package stage

import (
	"path"
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// storedTypes returns the types that a kind stores.
func storedTypes(k cluster.Kind) (types []reflect.Type) {
	for _, create := range constructors(reflect.ValueOf(k.Props), 12) {
		types = append(types, reflect.TypeOf((*create)()))
	}
	return types
}

// constructors returns the variables in which package state keeps a constructor for each stored type.
// It doesn't export them, so this function looks for them at most depth steps from v.
func constructors(v reflect.Value, depth int) (all []*func() any) {
	packages := []string{"actor", "stored", "format", "journal", "codec"}
	switch {
	case depth == 0 || !v.IsValid():
	case v.Kind() == reflect.Pointer, v.Kind() == reflect.Interface:
		return constructors(v.Elem(), depth)
	case v.Type() == reflect.TypeFor[func() any]() && v.CanAddr() && !v.IsNil():
		return []*func() any{(*func() any)(v.Addr().UnsafePointer())}
	case v.Kind() == reflect.Struct && slices.Contains(packages, path.Base(v.Type().PkgPath())):
		for _, field := range v.Fields() {
			all = append(all, constructors(field, depth-1)...)
		}
	}
	return all
}
