package codec

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// The functions in this file work on trees: JSON that has been decoded into an any, with a json.Number for each number.

// parse returns the tree of data, or nil if data is not JSON.
func parse(data []byte) (tree any) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if !json.Valid(data) || d.Decode(&tree) != nil {
		return nil
	}
	return tree
}

func text(tree any) []byte {
	data, _ := json.Marshal(tree) // a tree can always be encoded
	return data
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// A stray is a member of an object that the object's shape lacks.
type stray struct {
	path, name string
	object     map[string]any
	shape      *shape // of the object
}

// strays returns the strays of tree, whose path is given.
func (s *shape) strays(path string, tree any) (found []stray) {
	switch tree := tree.(type) {
	case []any:
		for i := 0; i < len(tree) && s.Elem != nil; i++ {
			found = append(found, s.Elem.strays(path+"[]", tree[i])...)
		}
	case map[string]any:
		for _, name := range sortedKeys(tree) {
			switch f := s.field(name); {
			case s.Elem != nil:
				found = append(found, s.Elem.strays(path+"[]", tree[name])...)
			case f != nil:
				found = append(found, f.strays(path+"."+name, tree[name])...)
			case s.Type == objectType, s.Type == variantsType:
				found = append(found, stray{path + "." + name, name, tree, s})
			}
		}
	}
	return found
}

// field returns the field that a decoder may read the named member into, or nil.
func (s *shape) field(name string) *shape {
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

// parts returns every part of the shape by its path, with its value in tree. The first element stands for a collection.
// Variants that tree does not hold are left out.
func (s *shape) parts(tree any) map[string]part {
	all := map[string]part{}
	var add func(path string, s *shape, tree any)
	add = func(path string, s *shape, tree any) {
		all[path] = part{s, tree}
		object, _ := tree.(map[string]any)
		for name, f := range s.Fields {
			if s.Type != variantsType || object[name] != nil {
				add(path+"."+name, f, object[name])
			}
		}
		if s.Elem == nil {
			return
		}
		var first any
		if list, _ := tree.([]any); len(list) > 0 {
			first = list[0]
		} else if len(object) > 0 {
			first = object[sortedKeys(object)[0]]
		}
		add(path+"[]", s.Elem, first)
	}
	add("", s, tree)
	return all
}

func (p part) leaf() bool { return p.Elem == nil && p.Type != objectType && p.Type != variantsType }

// empty reports whether a leaf has the zero value.
func (p part) empty() bool {
	return slices.Contains([]string{`null`, `0`, `"0"`, `""`, `false`, `"false"`, `"0001-01-01T00:00:00Z"`}, string(text(p.value)))
}
