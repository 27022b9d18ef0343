package codec

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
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

// A layout holds the parts of a tree by their paths.
type layout map[string]part

// holding returns the paths of the parts that have the value.
func (l layout) holding(value any) []string {
	return slices.DeleteFunc(sortedKeys(l), func(path string) bool { return !reflect.DeepEqual(l[path].value, value) })
}

// lacks reports whether path is in a variant that the tree does not hold.
func (l layout) lacks(path string) bool {
	return l[""].Type == variantsType && !slices.ContainsFunc(sortedKeys(l[""].Fields), func(name string) bool {
		return l["."+name].value != nil && within(path, "."+name)
	})
}

// within reports whether path is that of the part at outer, or of a part inside it.
func within(path, outer string) bool {
	return path == outer || strings.HasPrefix(path, outer+".") || strings.HasPrefix(path, outer+"[]")
}

// parts returns every part of the shape by its path, with its value in tree. The first element stands for a collection.
func (s *shape) parts(tree any) layout {
	all := layout{}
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

// empty reports whether the part holds nothing but zero values.
func (p part) empty() bool {
	if !p.leaf() {
		return !slices.ContainsFunc(slices.Collect(maps.Values(p.parts(p.value))), func(q part) bool { return q.leaf() && !q.empty() })
	}
	return slices.Contains([]string{`null`, `0`, `"0"`, `""`, `false`, `"false"`, `"0001-01-01T00:00:00Z"`}, string(text(p.value)))
}
