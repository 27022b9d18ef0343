package codec

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file makes up JSON data for a shape (shape.go), with which older.go tests an application's Lift and Lower functions. A tree is
// JSON that has been decoded into an any, and a path names a part of it, such as ".items[].price".

// A sampler makes up a tree. Unless the tree is sparse, as few values as possible are zero or equal, so that a lost or
// misplaced value shows.
type sampler struct {
	focus            string // the path of a part that the tree must include, even if it is in a variant or a oneof
	choice           int    // the index of the value that a bool or an enum takes when it has the focus; the others take their last
	multipliesByUnit bool   // numbers are multiples of their shape's unitFactor
	sparse           bool   // everything is zero, except for the pointers and collections that lead to the focus
	count            int64  // of the values so far
}

// sample returns a tree of the shape, or nil if it knows none.
func (s *shape) sample() any { return new(sampler).makeTree("", s) }

// samples returns JSON of the shape. The full samples include each variant, each alternative of a oneof and each value of
// a bool or an enum. The sparse samples have each pointer and collection nil, empty, and holding a zero value.
func (s *shape) samples() (full, sparse [][]byte) {
	seen := map[string]bool{"null": true}
	parts := s.partsByPath(nil)
	add := func(to *[][]byte, m sampler) {
		if data := encodeTree(m.makeTree("", s)); !seen[string(data)] {
			*to = append(*to, data)
			seen[string(data)] = true
		}
	}
	for _, path := range sortedKeys(parts) {
		for choice := max(len(parts[path].choices())-1, 0); choice >= 0; choice-- {
			add(&full, sampler{focus: path, choice: choice, multipliesByUnit: true})
		}
		add(&sparse, sampler{focus: path, sparse: true})
	}
	return full, sparse
}

// choices returns the values of a bool or an enum, or the keys of a map by an enum.
func (s *shape) choices() []int64 {
	if strings.TrimPrefix(s.Type, quotedType) == "bool" {
		return []int64{0, 1}
	}
	return slices.Sorted(maps.Values(s.Values))
}

// unitFactor returns a factor that lets a number survive the usual changes of unit, such as from cents or to minutes, without
// overflowing in the opposite direction.
func (s *shape) unitFactor() int64 {
	const day = 24 * time.Hour
	const centsTimesMinutes = 100 * 60
	isWideNumber := strings.Contains(s.Type, "32") || strings.Contains(s.Type, "64")
	switch {
	case s.Duration:
		return int64(day)
	case s.Type == "google.protobuf.Duration":
		return int64(day / time.Second)
	case s.isLeaf() && !strings.HasPrefix(s.Type, customType) && isWideNumber:
		return centsTimesMinutes
	}
	return 1
}

func (sm *sampler) makeTree(path string, s *shape) any {
	switch {
	case s.Sample != nil:
		return parseTree(s.Sample)
	case sm.sparse && s.Nullable && !isWithin(sm.focus, path):
		return nil
	case s.Type == variantsType:
		for _, name := range sortedKeys(s.Fields) {
			if !isWithin(sm.focus, path+"."+name) {
				continue
			}
			if v := sm.makeTree(path+"."+name, s.Fields[name]); v != nil {
				return map[string]any{name: v}
			}
		}
		return nil
	case s.Type == objectType:
		return sm.makeObject(path, s)
	case s.Elem != nil:
		return sm.makeCollection(path, s)
	case sm.sparse:
		return zeroScalar(s.Type)
	}
	return makeScalar(s.Type, sm.nextNumber(path, s))
}

// nextNumber returns the number from which the next scalar or key is made.
func (sm *sampler) nextNumber(path string, s *shape) int64 {
	if choices := s.choices(); len(choices) > 0 && path == sm.focus {
		return choices[sm.choice]
	} else if len(choices) > 0 {
		return choices[len(choices)-1]
	}
	sm.count = sm.count%math.MaxInt8 + 1 // fits any integer type
	if sm.multipliesByUnit {
		return sm.count * s.unitFactor()
	}
	return sm.count
}

func (sm *sampler) makeObject(path string, s *shape) any {
	object, chosen := map[string]any{}, map[string]string{}
	for _, name := range sortedKeys(s.Fields) {
		if oneof := s.Fields[name].Oneof; chosen[oneof] == "" || isWithin(sm.focus, path+"."+name) {
			chosen[oneof] = name
		}
	}
	for _, name := range sortedKeys(s.Fields) {
		f := s.Fields[name]
		needed := f.Sample != nil || isWithin(sm.focus, path+"."+name) && (f.Nullable || !f.isLeaf())
		otherAlternativeChosen := f.Oneof != "" && chosen[f.Oneof] != name
		leftOut := sm.sparse && f.Omitted && !needed
		if otherAlternativeChosen || leftOut {
			continue
		}
		writesNull := sm.sparse && !f.Omitted && f.Sample == nil
		if v := sm.makeTree(path+"."+name, f); v != nil || writesNull {
			object[name] = v
		}
	}
	return object
}

func (sm *sampler) makeCollection(path string, s *shape) any {
	key, isMap := strings.CutPrefix(s.Type, mapType)
	length, _ := strconv.Atoi(strings.TrimPrefix(s.Type, arrayType)) // 0 for a list or a map
	switch {
	case !sm.sparse, length > 0, isWithin(sm.focus, path+"[]"): // it needs an element
	case sm.focus != path:
		return nil
	case isMap:
		return map[string]any{}
	default:
		return []any{}
	}
	elem := sm.makeTree(path+"[]", s.Elem)
	if elem == nil {
		return nil
	}
	if isList := !isMap && length == 0; isList && !sm.sparse && !s.Elem.hasFixedPart() { // Lift may make any part the key of a map
		if second := sm.makeTree(path+"[]", s.Elem); !bytes.Equal(encodeTree(second), encodeTree(elem)) {
			return []any{elem, second}
		}
	}
	if !isMap {
		return slices.Repeat([]any{elem}, max(length, 1))
	}
	if name := makeScalar(key, sm.nextNumber(path, s)); name != nil {
		return map[string]any{strings.Trim(string(encodeTree(name)), `"`): elem}
	}
	return nil
}

// hasFixedPart reports whether a part of the shape, other than a bool, has the same value in any two trees of one sample.
func (s *shape) hasFixedPart() bool {
	parts := slices.Collect(maps.Values(s.partsByPath(nil)))
	return slices.ContainsFunc(parts, func(p part) bool { return p.Sample != nil || len(p.Values) > 0 })
}

// zeroScalar returns the zero value of the type t.
func zeroScalar(t string) any {
	if custom, ok := strings.CutPrefix(t, customType); ok {
		_, zero, _ := strings.Cut(custom, " ")
		return parseTree([]byte(zero))
	}
	switch t {
	case "any", "bytes":
		return nil
	case "string":
		return ""
	case quotedType + "string":
		return `""`
	case "time":
		return "0001-01-01T00:00:00Z"
	}
	return makeScalar(t, 0)
}

// makeScalar returns the nth value of the type t, or nil if it knows none.
func makeScalar(t string, n int64) any {
	if inner, ok := strings.CutPrefix(t, quotedType); ok && makeScalar(inner, n) != nil {
		return string(encodeTree(makeScalar(inner, n)))
	}
	switch number := strconv.FormatInt(n, 10); baseTypeName(t) {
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

// baseTypeName returns the type t without its size, its zero value or the package of the well-known protobuf types.
func baseTypeName(t string) string {
	if custom, ok := strings.CutPrefix(t, customType); ok {
		name, _, _ := strings.Cut(custom, " ")
		return name
	}
	return strings.TrimRight(strings.TrimPrefix(t, "google.protobuf."), "0123456789")
}
