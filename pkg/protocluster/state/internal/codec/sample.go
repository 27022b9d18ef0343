package codec

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A sampler makes up a tree in which as few values as possible are zero or equal, so that a lost or misplaced value shows.
type sampler struct {
	// focus is the path of a part that the tree must include, if it is in a variant or a oneof. A bool or an enum has too few
	// values to be unique, so it takes a different one when it has the focus.
	focus string
	count int // of the values so far
}

// sample returns a tree of the shape, or nil if it knows none.
func (s *shape) sample() any { return new(sampler).tree("", s) }

// samples returns JSON of the shape, with a sample for each variant and for each alternative of a oneof.
func (s *shape) samples() (all [][]byte) {
	seen := map[string]bool{"null": true}
	for _, path := range sortedKeys(s.parts(nil)) {
		if data := text((&sampler{focus: path}).tree("", s)); !seen[string(data)] {
			all, seen[string(data)] = append(all, data), true
		}
	}
	return all
}

func (m *sampler) tree(path string, s *shape) any {
	switch values := slices.Sorted(maps.Values(s.Values)); {
	case s.Type == variantsType:
		for _, name := range sortedKeys(s.Fields) {
			if !within(m.focus, path+"."+name) {
				continue
			}
			if v := m.tree(path+"."+name, s.Fields[name]); v != nil {
				return map[string]any{name: v}
			}
		}
		return nil
	case s.Type == objectType:
		return m.object(path, s)
	case s.Elem != nil:
		return m.collection(path, s)
	case len(values) > 0 && path == m.focus:
		return scalar(s.Type, int(values[0]))
	case len(values) > 0:
		return scalar(s.Type, int(values[len(values)-1]))
	case strings.HasSuffix(s.Type, "bool") && path == m.focus && path != "":
		return scalar(s.Type, 0)
	}
	m.count++
	return scalar(s.Type, (m.count-1)%math.MaxInt8+1)
}

func (m *sampler) object(path string, s *shape) any {
	object, chosen := map[string]any{}, map[string]string{}
	for _, name := range sortedKeys(s.Fields) {
		if oneof := s.Fields[name].Oneof; chosen[oneof] == "" || within(m.focus, path+"."+name) {
			chosen[oneof] = name
		}
	}
	for _, name := range sortedKeys(s.Fields) {
		if f := s.Fields[name]; f.Oneof == "" || chosen[f.Oneof] == name {
			if v := m.tree(path+"."+name, f); v != nil {
				object[name] = v
			}
		}
	}
	return object
}

func (m *sampler) collection(path string, s *shape) any {
	elem := m.tree(path+"[]", s.Elem)
	key, isMap := strings.CutPrefix(s.Type, mapType)
	switch name := scalar(key, 1); {
	case elem == nil, isMap && name == nil:
		return nil
	case isMap:
		return map[string]any{strings.Trim(string(text(name)), `"`): elem}
	}
	n, _ := strconv.Atoi(strings.TrimPrefix(s.Type, arrayType)) // 0 for a list
	return slices.Repeat([]any{elem}, max(n, 1))
}

// scalar returns the nth value of the type t, or nil if it knows none.
func scalar(t string, n int) any {
	if inner, ok := strings.CutPrefix(t, quotedType); ok && scalar(inner, n) != nil {
		return string(text(scalar(inner, n)))
	}
	switch number := strconv.Itoa(n); family(t) {
	case "int", "uint", "float", "number", enumType, "big.Int", "Int32Value", "UInt32Value", "FloatValue", "DoubleValue":
		return json.Number(number)
	case "bool", "BoolValue":
		return n != 0
	case "string", "any", "json.RawMessage", "big.Rat", "big.Float", "StringValue", "Int64Value", "UInt64Value", "Value":
		return number
	case "bytes", "BytesValue":
		return base64.StdEncoding.EncodeToString([]byte(number))
	case "time", "Timestamp":
		return fmt.Sprintf("%d-02-03T04:05:06Z", 2000+n)
	case "Duration":
		return number + "s"
	case "netip.Addr", "net.IP":
		return "192.0.2." + number
	case "netip.Prefix":
		return "192.0.2." + number + "/32"
	case "netip.AddrPort":
		return "192.0.2.1:" + number
	}
	return nil
}

// family returns the type t without its size, its zero value or the package of the well-known protobuf types.
func family(t string) string {
	if custom, ok := strings.CutPrefix(t, customType); ok {
		name, _, _ := strings.Cut(custom, " ")
		return name
	}
	return strings.TrimRight(strings.TrimPrefix(t, "google.protobuf."), "0123456789")
}

// untyped reports whether the part can hold any JSON, so that its sample may not be of the type that Lift expects.
func (p part) untyped() bool {
	return slices.Contains([]string{"any", "json.RawMessage", "Value"}, family(p.Type))
}
