package codec

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// sample returns a tree of the shape in which as few values as possible are zero. It returns nil if it knows none.
func (s *shape) sample() any {
	switch t := s.Type; {
	case t == objectType:
		object, oneofs := map[string]any{}, map[string]bool{}
		for _, name := range sortedKeys(s.Fields) {
			f := s.Fields[name]
			if v := f.sample(); v != nil && !oneofs[f.Oneof] {
				object[name], oneofs[f.Oneof] = v, f.Oneof != ""
			}
		}
		return object
	case s.Elem != nil:
		return s.collectionSample()
	case t == enumType:
		return json.Number(strconv.FormatInt(slices.Max(append(slices.Collect(maps.Values(s.Values)), 0)), 10))
	}
	return scalarSample(s.Type)
}

func (s *shape) collectionSample() any {
	elem := s.Elem.sample()
	key, isMap := strings.CutPrefix(s.Type, mapType)
	switch name := scalarSample(key); {
	case elem == nil, isMap && name == nil:
		return nil
	case isMap:
		return map[string]any{strings.Trim(string(text(name)), `"`): elem}
	}
	n, _ := strconv.Atoi(strings.TrimPrefix(s.Type, arrayType)) // 0 for a list
	return slices.Repeat([]any{elem}, max(n, 1))
}

func scalarSample(t string) any {
	if inner, ok := strings.CutPrefix(t, quotedType); ok && scalarSample(inner) != nil {
		return string(text(scalarSample(inner)))
	}
	switch strings.TrimRight(t, "0123456789") {
	case "int", "uint", "float":
		return json.Number("1")
	case "bool":
		return true
	case "string":
		return "1"
	case "bytes":
		return "MQ=="
	case "time", "google.protobuf.Timestamp":
		return "2001-02-03T04:05:06Z"
	case "google.protobuf.Duration":
		return "1s"
	}
	return nil
}

// samples returns JSON of the shape: one sample for each variant, or else only one.
func (s *shape) samples() (all [][]byte) {
	if s.Type != variantsType && s.sample() != nil {
		return [][]byte{text(s.sample())}
	}
	for _, name := range sortedKeys(s.Fields) {
		if v := s.Fields[name].sample(); v != nil {
			all = append(all, text(map[string]any{name: v}))
		}
	}
	return all
}
