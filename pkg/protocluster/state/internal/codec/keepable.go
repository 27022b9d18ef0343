package codec

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// This file decides which unknown fields can be kept, for a member and for testkit.CheckSchema alike. An unknown field is one that a
// newer release has stored, and that this release's type lacks. It is written back with each save, but only if it can't be a known
// field under another name or in another struct, and its own struct can't move; the package's comment has the full rule. A path is
// the position of a part in the JSON, such as ".items[].price", and "" is the whole state.

var (
	errHasLower    = errors.New("the type has a Lower function")
	errMovable     = errors.New("its struct is in a list or a map, or could be copied to another place in the state")
	errVariant     = errors.New("its struct is in a variant")
	errNoFieldPath = errors.New("its struct embeds another, to which the field may belong, or is decoded by an UnmarshalJSON method, " +
		"which may drop the field without an error")
)

// whyCannotKeep returns why the struct at path can't keep an unknown field with the given name, or nil if it can.
func (ps partsByPath) whyCannotKeep(path, name string, hasFieldPath bool) error {
	own, paths := ps[path], sortedKeys(ps)
	isInCollection := strings.Contains(path, "[]")
	mayHoldCopy := func(other string) bool {
		hasSameFields := other != path && ps[other].Type == objectType &&
			slices.Equal(sortedKeys(ps[other].Fields), sortedKeys(own.Fields))
		return hasSameFields || strings.HasPrefix(ps[other].Type, recursiveType) // a recursive shape doesn't describe all of its places
	}
	switch {
	case isInCollection, slices.ContainsFunc(paths, mayHoldCopy):
		return errMovable
	case ps[""].Type == variantsType:
		return errVariant
	}

	for _, other := range paths {
		switch p := ps[other]; {
		case p.Omitted:
			return fmt.Errorf("%s is left out while empty, so the new field could be that one renamed (protobuf always leaves "+
				"fields out; in Go, a release without omitzero and omitempty lets later ones add fields at once)", other)
		case p.Type == objectType && p.fieldForMember(name) != nil:
			return fmt.Errorf("%s has a field of the same name, so the new field could be that one moved", describePath(other))
		}
	}
	if !hasFieldPath {
		return errNoFieldPath
	}
	return nil
}

// A fieldPath leads from a state to one of its structs. It holds the index of each field on the way.
type fieldPath [][]int

// structIn returns a pointer to the struct of fp in the state v, or the zero Value if v lacks it.
func (fp fieldPath) structIn(v any) reflect.Value {
	at := reflect.ValueOf(v)
	for at.Kind() == reflect.Pointer {
		at = at.Elem()
	}
	for _, index := range fp {
		if !at.IsValid() {
			break
		}
		at = at.FieldByIndex(index)
		for at.Kind() == reflect.Pointer {
			at = at.Elem()
		}
	}
	if !at.IsValid() {
		return at
	}
	return at.Addr()
}

// countNonzeroFields returns the number of nonzero fields in each struct along fp, starting with the state v itself.
func (fp fieldPath) countNonzeroFields(v any) []int {
	counts := make([]int, len(fp)+1)
	for depth := range counts {
		counts[depth] = nonzeroFields(reflect.Indirect(fp[:depth].structIn(v)))
	}
	return counts
}

// nonzeroFields counts the fields of the struct v that are not zero. The zero Value has none.
func nonzeroFields(v reflect.Value) (n int) {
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

// fieldPaths returns the field path of each struct of s, which is the codec's shape, by its JSON path. It leaves out those in a list, a map
// or a variant, and those that errNoFieldPath describes.
func (c *Codec) fieldPaths(s *shape) map[string]fieldPath {
	byPath := map[string]fieldPath{}
	var add func(path string, s *shape, t reflect.Type, fp fieldPath)
	add = func(path string, s *shape, t reflect.Type, fp fieldPath) {
		if s.Type != objectType {
			return
		}
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		if hasCustomJSON(t) || isMessage(t) {
			return
		}

		members := stablejson.Members(t)
		if embeds := slices.ContainsFunc(members, func(m stablejson.Member) bool { return len(m.Index) > 1 }); !embeds {
			byPath[path] = fp
		}
		for _, m := range members {
			add(path+"."+m.Name, s.Fields[m.Name], m.Type, append(slices.Clip(fp), m.Index))
		}
	}
	add("", s, reflect.TypeOf(c.newValue()), nil)
	return byPath
}

// structsThatKeepNone returns the paths of the structs that keep no unknown fields, although their JSON would allow it.
func (ps partsByPath) structsThatKeepNone(fieldPaths map[string]fieldPath) []string {
	return slices.DeleteFunc(sortedKeys(ps), func(path string) bool {
		_, hasFieldPath := fieldPaths[path]
		const anyName, assumeFieldPath = "", true
		return hasFieldPath || ps[path].Type != objectType || ps.whyCannotKeep(path, anyName, assumeFieldPath) != nil
	})
}

// firstOmittedIn returns the path of a field in parts that next leaves out while it is empty, or "" if there is none.
func (ps partsByPath) firstOmittedIn(next partsByPath) string {
	for _, path := range sortedKeys(ps) {
		if p, ok := next[path]; ok && p.Omitted {
			return path
		}
	}
	return ""
}

// whyNotKept returns why a release with the record r can't keep a new field of its struct at path, or "" if it can. The parts and
// the field paths are those of the next release. The field paths stand in for r.StructsKeepingNone, which a record from before
// v0.17.0 lacks.
func (r *Record) whyNotKept(path, name string, next partsByPath, fieldPaths map[string]fieldPath) string {
	_, hasFieldPath := fieldPaths[path]
	hadFieldPath := hasFieldPath && !slices.Contains(r.StructsKeepingNone, path)
	old := r.Shape.partsByPath(nil)
	switch err := old.whyCannotKeep(path, name, hadFieldPath); {
	case r.HasLower:
		return "the last release has a Lower function"
	case err != nil:
		return err.Error()
	case old.firstOmittedIn(next) != "":
		return old.firstOmittedIn(next) + " is now left out while empty, so the new field could be that one renamed"
	}
	return ""
}
