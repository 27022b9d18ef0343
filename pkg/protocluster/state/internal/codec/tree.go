package codec

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The functions in this file work on trees: JSON that has been decoded into an any, with a json.Number for each number. They
// match a tree against a shape, which describes the JSON of a type (shape.go). A path names a part of a tree: "" is the whole, and
// ".items[].price" is a field of an element of a collection.

// parseTree returns the tree of data, or nil if data is not JSON.
func parseTree(data []byte) (tree any) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if !json.Valid(data) || d.Decode(&tree) != nil {
		return nil
	}
	return tree
}

func encodeTree(tree any) []byte {
	data, _ := json.Marshal(tree) // a tree can always be encoded
	return data
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// An unknownMember is a member of an object that the object's shape lacks.
type unknownMember struct {
	path, name string
	object     map[string]any
	shape      *shape // of the object
}

// unknownMembers returns the unknown members of tree, whose path is given.
func (s *shape) unknownMembers(path string, tree any) (found []unknownMember) {
	switch tree := tree.(type) {
	case []any:
		for i := 0; i < len(tree) && s.Elem != nil; i++ {
			found = append(found, s.Elem.unknownMembers(path+"[]", tree[i])...)
		}
	case map[string]any:
		for _, name := range sortedKeys(tree) {
			switch f := s.fieldForMember(name); {
			case s.Elem != nil:
				found = append(found, s.Elem.unknownMembers(path+"[]", tree[name])...)
			case f != nil:
				found = append(found, f.unknownMembers(path+"."+name, tree[name])...)
			case s.Type == objectType, s.Type == variantsType:
				found = append(found, unknownMember{path + "." + name, name, tree, s})
			}
		}
	}
	return found
}

// fieldForMember returns the field that a decoder may read the named member into, or nil.
func (s *shape) fieldForMember(name string) *shape {
	if f := s.Fields[name]; f != nil {
		return f
	}
	for _, other := range sortedKeys(s.Fields) {
		if strings.EqualFold(other, name) || other == camelCase(name) {
			return s.Fields[other]
		}
	}
	return nil
}

// camelCase returns the default JSON name of a protobuf field.
func camelCase(name string) string {
	words := strings.Split(name, "_")
	for i, w := range words {
		if i > 0 && w != "" {
			words[i] = strings.ToUpper(w[:1]) + w[1:]
		}
	}
	return strings.Join(words, "")
}

// A part is a field or an element of a tree, or the whole of it.
type part struct {
	*shape

	value any // nil if the tree lacks it
}

// A partsByPath holds the parts of a tree by their paths.
type partsByPath map[string]part

// isWithin reports whether path is that of the part at outer, or of a part inside it.
func isWithin(path, outer string) bool {
	return path == outer || strings.HasPrefix(path, outer+".") || strings.HasPrefix(path, outer+"[]")
}

// partsByPath returns every part of the shape by its path, with its value in tree. The least element stands for a collection,
// because its order may come from a map.
func (s *shape) partsByPath(tree any) partsByPath {
	all := partsByPath{}
	var add func(path string, s *shape, tree any)
	add = func(path string, s *shape, tree any) {
		all[path] = part{s, tree}
		object, _ := tree.(map[string]any)
		for name, f := range s.Fields {
			add(path+"."+name, f, object[name])
		}
		if s.Elem == nil {
			return
		}
		var representative any
		if list, _ := tree.([]any); len(list) > 0 {
			representative = slices.MinFunc(list, func(a, b any) int { return bytes.Compare(encodeTree(a), encodeTree(b)) })
		} else if len(object) > 0 {
			representative = object[sortedKeys(object)[0]]
		}
		add(path+"[]", s.Elem, representative)
	}
	add("", s, tree)
	return all
}

func (s *shape) isLeaf() bool { return s.Elem == nil && s.Type != objectType && s.Type != variantsType }

// content returns what the part holds apart from its fields and elements, as JSON that is equal for equal values.
// For a map, that is the first key, and for variants the name.
func (p part) content() string {
	object, _ := p.value.(map[string]any)
	s, _ := p.value.(string)
	if n, ok := p.Values[s]; ok && p.Type == enumType {
		return strconv.FormatInt(n, 10)
	}
	if t, err := time.Parse(time.RFC3339, s); err == nil && p.Type == "time" {
		return string(encodeTree(t.UTC()))
	}
	switch {
	case p.isLeaf():
		return string(encodeTree(p.value))
	case len(object) > 0 && p.Type != objectType:
		return string(encodeTree(sortedKeys(object)[0]))
	}
	return "null"
}

// isZero reports whether the content of the part is a zero value.
func (p part) isZero() bool {
	return slices.Contains([]string{`null`, `0`, `"0"`, `""`, `false`, `"false"`, `"0001-01-01T00:00:00Z"`}, p.content())
}

// equalsNumber reports whether the content of the part is the number n. A part that is left out holds 0.
func (p part) equalsNumber(n int64) bool {
	return n == 0 && p.isZero() || strings.Trim(p.content(), `"`) == strconv.FormatInt(n, 10)
}
