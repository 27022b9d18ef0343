package wire

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// DecodeStored is like [Types.Decode] for a message that has waited in a database, such as a reminder. Another release of the program
// may have stored it, and a field of its Go type may have been renamed since. Decode would silently drop that field's value.
//
// DecodeStored fails instead, so that the message stays stored until a release can read it. It suspects a rename if both of these hold:
//
//   - The payload has a nonzero field that the Go type lacks.
//   - The Go type has a field that the payload lacks.
//
// For example, {"Amount": 5} fails for struct{ Total int }. A field that has only been added, or only been removed, is accepted.
func DecodeStored(t *Types, name string, payload []byte) (any, error) {
	message, err := t.Decode(name, payload)
	rt := reflect.TypeOf(message)
	if g := t.byType[rt]; err != nil || g == nil || !g.usesReflection {
		return message, err // only the Go types without marshaling methods of their own are compared
	}

	// The payload is JSON, the exact encoding after the byte exactOnly, or JSON followed by the exact encoding as white space.
	// Compare each part that it has.
	var changes fieldChanges
	text, exact := cutWhitespace(payload)
	if payload[0] == exactOnly {
		exact = payload[1:]
	} else {
		changes.jsonRootType = pointee(rt)
		// compareJSON is slow, and is needed only if a strict decoder objects to something.
		mayHaveUnknownField := stablejson.UnmarshalStrict(text, reflect.New(rt).Interface()) != nil
		if mayHaveUnknownField {
			changes.compareJSON(rt, text)
		}
	}
	if len(exact) > 0 {
		r := exactReader{types: t, input: exact, changes: &changes}
		_ = r.readValue(reflect.New(rt).Elem()) // calls compareExact for each struct; Decode has shown that it succeeds
	}

	if changes.unknown != "" && changes.missing != "" {
		return nil, Fault(ErrMalformed, "decode %s: the stored message has the unknown field %.200s, but lacks %s, which may be its "+
			"new name; deploy a release that declares both", name, changes.unknown, changes.missing)
	}
	return message, nil
}

// fieldChanges are the differences between the fields of a payload and those of its type.
type fieldChanges struct {
	unknown string // names a nonzero field that only the payload has
	missing string // names a field that only the type has

	// jsonRootType is the message's own type if the payload begins with JSON, and otherwise nil.
	jsonRootType reflect.Type
}

// compareJSON compares the type t with a JSON value, and descends into elements and fields. It skips a part that doesn't fit its type,
// because the exact encoding replaces such a part.
func (c *fieldChanges) compareJSON(t reflect.Type, text []byte) {
	for t.Kind() == reflect.Pointer && string(text) != "null" {
		t = t.Elem()
	}
	if formOf(t) == ownJSON {
		return // the type's own unmarshaler decides what its JSON means
	}

	var list []json.RawMessage
	var object map[string]json.RawMessage
	switch kind := t.Kind(); {
	case (kind == reflect.Slice || kind == reflect.Array) && json.Unmarshal(text, &list) == nil:
		for _, element := range list {
			c.compareJSON(t.Elem(), element)
		}
	case kind == reflect.Map && json.Unmarshal(text, &object) == nil:
		for _, value := range object {
			c.compareJSON(t.Elem(), value)
		}
	case kind == reflect.Struct && json.Unmarshal(text, &object) == nil && object != nil:
		c.compareMembers(t, object)
	}
}

// compareMembers compares the struct type t with a JSON object. Like the JSON decoder, it prefers an exact match of a name, and
// otherwise ignores case.
func (c *fieldChanges) compareMembers(t reflect.Type, object map[string]json.RawMessage) {
	members := stablejson.Members(t)
	found := make([]bool, len(members))
	for name, value := range object {
		i := slices.IndexFunc(members, func(m stablejson.Member) bool { return m.Name == name })
		if i < 0 {
			i = slices.IndexFunc(members, func(m stablejson.Member) bool { return strings.EqualFold(m.Name, name) })
		}

		if i >= 0 {
			found[i] = true
			c.compareJSON(members[i].Type, value)
		} else if !stablejson.IsZero(value) {
			c.unknown = name
		}
	}

	if i := slices.Index(found, false); i >= 0 {
		c.missing = fmt.Sprintf("%v.%s", t, members[i].Name)
	}
}

// compareExact compares the struct type t with the names of the fields in its exact encoding. It does nothing if c is nil.
//
// That encoding omits every field whose value is zero, so a missing field is normal. It counts only if the same struct also has an
// unknown one.
func (c *fieldChanges) compareExact(t reflect.Type, shape *shape, names []string) {
	if c == nil {
		return
	}

	unknown := slices.IndexFunc(names, func(name string) bool {
		return !slices.ContainsFunc(shape.fields, func(f field) bool { return f.name == name })
	})
	missing := slices.IndexFunc(shape.fields, func(f field) bool {
		// If the payload has JSON, the exact encoding of the message's own struct omits the fields that the JSON has kept.
		// compareJSON checks those.
		leftToJSON := t == c.jsonRootType && !f.hidden
		return !leftToJSON && !slices.Contains(names, f.name)
	})

	if unknown >= 0 && missing >= 0 {
		c.unknown = names[unknown]
		c.missing = fmt.Sprintf("%v.%s", t, shape.fields[missing].name)
	}
}
