package stage

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// unstoredField returns an unexported field of the kinds' state or events, such as "seat.customer",
// or "" if there is none.
func unstoredField(kinds []cluster.Kind) string {
	for _, k := range kinds {
		for _, t := range storedTypes(reflect.ValueOf(k.Props), 12) {
			if field := unexported(t, map[reflect.Type]bool{}); field != "" {
				return field
			}
		}
	}
	return ""
}

// storedTypes returns the types that a kind's props store. Package state doesn't export them, but
// it keeps a constructor for each, which this function finds at most depth steps from v.
func storedTypes(v reflect.Value, depth int) (types []reflect.Type) {
	switch {
	case depth == 0 || !v.IsValid():
	case v.Kind() == reflect.Pointer, v.Kind() == reflect.Interface:
		return storedTypes(v.Elem(), depth)
	case v.Type() == reflect.TypeFor[func() any]() && v.CanAddr() && !v.IsNil():
		create := *(*func() any)(v.Addr().UnsafePointer())
		return []reflect.Type{reflect.TypeOf(create())}
	case v.Kind() == reflect.Struct && (strings.HasSuffix(v.Type().PkgPath(), "/actor") || strings.HasSuffix(v.Type().PkgPath(), "/state")):
		for _, field := range v.Fields() {
			types = append(types, storedTypes(field, depth-1)...)
		}
	}
	return types
}

// unexported returns the first unexported field in the learner's types that t contains, or "".
func unexported(t reflect.Type, seen map[reflect.Type]bool) string {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Array || t.Kind() == reflect.Map {
		if seen[t] {
			return ""
		}
		seen[t], t = true, t.Elem()
	}
	if seen[t] || t.Kind() != reflect.Struct || t.Name() != "" && !strings.Contains(t.PkgPath(), "/capstone/") ||
		strings.HasSuffix(t.PkgPath(), "/theater") || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Marshaler]()) {
		return ""
	}
	seen[t] = true
	for f := range t.Fields() {
		if f.Tag.Get("json") == "-" || f.Type.PkgPath() == "sync" {
			continue
		}
		if !f.IsExported() && !f.Anonymous {
			return strings.TrimPrefix(t.Name()+"."+f.Name, ".")
		}
		if field := unexported(f.Type, seen); field != "" {
			return field
		}
	}
	return ""
}

// UnstoredField returns an unexported field of the box office's state, or "" if there is none.
func (o *Office) UnstoredField() string { return unstoredField(o.kinds) }
