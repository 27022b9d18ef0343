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

// within reports whether path is that of the part at outer, or of a part inside it.
func within(path, outer string) bool {
	return path == outer || strings.HasPrefix(path, outer+".") || strings.HasPrefix(path, outer+"[]")
}

// parts returns every part of the shape by its path, with its value in tree. The least element stands for a collection,
// because its order may come from a map.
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
			first = slices.MinFunc(list, func(a, b any) int { return bytes.Compare(text(a), text(b)) })
		} else if len(object) > 0 {
			first = object[sortedKeys(object)[0]]
		}
		add(path+"[]", s.Elem, first)
	}
	add("", s, tree)
	return all
}

func (s *shape) leaf() bool { return s.Elem == nil && s.Type != objectType && s.Type != variantsType }

// content returns what the part holds apart from its fields and elements, as JSON that is equal for equal values.
// For a map, that is the first key, and for variants the name.
func (p part) content() string {
	object, _ := p.value.(map[string]any)
	s, _ := p.value.(string)
	if n, ok := p.Values[s]; ok && p.Type == enumType {
		return strconv.FormatInt(n, 10)
	}
	if t, err := time.Parse(time.RFC3339, s); err == nil && p.Type == "time" {
		return string(text(t.UTC()))
	}
	switch {
	case p.leaf():
		return string(text(p.value))
	case len(object) > 0 && p.Type != objectType:
		return string(text(sortedKeys(object)[0]))
	}
	return "null"
}

// empty reports whether the content of the part is a zero value.
func (p part) empty() bool {
	return slices.Contains([]string{`null`, `0`, `"0"`, `""`, `false`, `"false"`, `"0001-01-01T00:00:00Z"`}, p.content())
}

// holds reports whether the content of the part is the number n. A part that is left out holds 0.
func (p part) holds(n int64) bool {
	return n == 0 && p.empty() || strings.Trim(p.content(), `"`) == strconv.FormatInt(n, 10)
}
