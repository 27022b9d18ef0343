package codec

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// This file decides which unknown fields can be kept, for a member and for CheckSchema alike. The package's comment states the rule.

var (
	errLowers  = errors.New("the type has a Lower function")
	errMovable = errors.New("its struct is in a list or a map, or could be copied to another place in the state")
	errVariant = errors.New("its struct is in a variant")
	errNoRoute = errors.New("its struct embeds another, to which the field may belong, or is decoded by an UnmarshalJSON method, " +
		"which may drop the field without an error")
)

// obstacle returns why the struct at path can't keep an unknown field with the given name, or nil if it can.
func (l layout) obstacle(path, name string, hasRoute bool) error {
	own, paths := l[path], sortedKeys(l)
	mayHoldCopy := func(other string) bool {
		isTwin := other != path && l[other].Type == objectType && slices.Equal(sortedKeys(l[other].Fields), sortedKeys(own.Fields))
		return isTwin || strings.HasPrefix(l[other].Type, recursiveType) // a recursive shape doesn't describe all of its places
	}
	switch {
	case strings.Contains(path, "[]"), slices.ContainsFunc(paths, mayHoldCopy):
		return errMovable
	case l[""].Type == variantsType:
		return errVariant
	}

	for _, other := range paths {
		switch p := l[other]; {
		case p.Omitted:
			return fmt.Errorf("%s is left out while empty, so the new field could be that one renamed (protobuf always leaves "+
				"fields out; in Go, a release without omitzero and omitempty lets later ones add fields at once)", other)
		case p.Type == objectType && p.field(name) != nil:
			return fmt.Errorf("%s has a field of the same name, so the new field could be that one moved", label(other))
		}
	}
	if !hasRoute {
		return errNoRoute
	}
	return nil
}

// A route leads from a state to one of its structs. It holds the index of each field on the way.
type route [][]int

// follow returns a pointer to the struct of r in the state v, or the zero Value if v lacks it.
func (r route) follow(v any) reflect.Value {
	at := reflect.ValueOf(v)
	for at.Kind() == reflect.Pointer {
		at = at.Elem()
	}
	for _, index := range r {
		if !at.IsValid() {
			break
		}
		for at = at.FieldByIndex(index); at.Kind() == reflect.Pointer; {
			at = at.Elem()
		}
	}
	if !at.IsValid() {
		return at
	}
	return at.Addr()
}

// filled returns the number of filled fields in each struct along r, starting with the state v itself.
func (r route) filled(v any) []int {
	counts := make([]int, len(r)+1)
	for depth := range counts {
		counts[depth] = filledFields(reflect.Indirect(r[:depth].follow(v)))
	}
	return counts
}

// filledFields counts the fields of the struct v that are not zero. The zero Value has none.
func filledFields(v reflect.Value) (n int) {
	if !v.IsValid() {
		return 0
	}
	for _, field := range v.Fields() {
		if !field.IsZero() {
			n++
		}
	}
	return n
}

// routes returns the routes to the structs of s, which is the codec's shape, by their paths. It leaves out those in a list, a map
// or a variant, and those that errNoRoute describes.
func (c *Codec) routes(s *shape) map[string]route {
	routes := map[string]route{}
	var add func(path string, s *shape, t reflect.Type, r route)
	add = func(path string, s *shape, t reflect.Type, r route) {
		if s.Type != objectType {
			return
		}
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		if customJSON(t) || isMessage(t) {
			return
		}

		members := stablejson.Members(t)
		if embeds := slices.ContainsFunc(members, func(m stablejson.Member) bool { return len(m.Index) > 1 }); !embeds {
			routes[path] = r
		}
		for _, m := range members {
			add(path+"."+m.Name, s.Fields[m.Name], m.Type, append(slices.Clip(r), m.Index))
		}
	}
	add("", s, reflect.TypeOf(c.fresh()), nil)
	return routes
}

// unkept returns the paths of the structs that keep no unknown fields, although their layout would allow it.
func (l layout) unkept(routes map[string]route) []string {
	return slices.DeleteFunc(sortedKeys(l), func(path string) bool {
		_, hasRoute := routes[path]
		return hasRoute || l[path].Type != objectType || l.obstacle(path, "", true) != nil
	})
}

// omittedIn returns the path of a field of l that next leaves out while it is empty, or "" if there is none.
func (l layout) omittedIn(next layout) string {
	for _, path := range sortedKeys(l) {
		if p, ok := next[path]; ok && p.Omitted {
			return path
		}
	}
	return ""
}

// whyNotKept returns why a release with the record r can't keep a new field of its struct at path, or "" if it can. The layout and
// the routes are those of the next release. The routes stand in for r.Unkept, which a record that was marked by hand lacks.
func (r *Record) whyNotKept(path, name string, next layout, routes map[string]route) string {
	_, hasRoute := routes[path]
	old := r.Shape.parts(nil)
	switch err := old.obstacle(path, name, hasRoute && !slices.Contains(r.Unkept, path)); {
	case r.Lowers:
		return "the last release has a Lower function"
	case err != nil:
		return err.Error()
	case old.omittedIn(next) != "":
		return old.omittedIn(next) + " is now left out while empty, so the new field could be that one renamed"
	case !r.KeepsFields:
		return `the last release may use v0.16.0 of the library, which keeps no unknown fields (if it uses a later version, ` +
			`add "keepsFields": true beside "version" in the file)`
	}
	return ""
}
