package wire

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// DecodeStored is like [Types.Decode] for a message that another release may have stored, and that can wait for one that reads it. It fails
// if a Go type lacks a nonzero field of the payload, and also has a field that the payload lacks, because that may be its new name.
func DecodeStored(t *Types, name string, payload []byte) (any, error) {
	message, err := t.Decode(name, payload)
	rt := reflect.TypeOf(message)
	if g := t.byType[rt]; err != nil || g == nil || !g.usesReflection {
		return message, err
	}

	var changes fieldChanges
	text, exact := cutWhitespace(payload)
	if payload[0] == exactOnly {
		exact = payload[1:]
	} else {
		changes.jsonRootType = pointee(rt)
		if hasUnknown := stablejson.UnmarshalStrict(text, reflect.New(rt).Interface()) != nil; hasUnknown { // comparing is much slower
			changes.compareJSON(rt, text)
		}
	}
	if len(exact) > 0 {
		r := exactReader{types: t, input: exact, changes: &changes}
		_ = r.readValue(reflect.New(rt).Elem()) // Decode has read it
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
	missing string // names one that only the type has

	// jsonRootType is the message's own type if the payload begins with JSON, and otherwise nil.
	jsonRootType reflect.Type
}

// compareJSON compares t with a JSON value. It skips the parts that don't fit their type, because the exact encoding replaces those.
func (c *fieldChanges) compareJSON(t reflect.Type, text []byte) {
	for t.Kind() == reflect.Pointer && string(text) != "null" {
		t = t.Elem()
	}
	if formOf(t) == ownJSON {
		return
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

// compareExact compares the struct type t with the names in its exact encoding. That omits each zero field, so a missing one counts only
// beside an unknown one. It does nothing if c is nil.
func (c *fieldChanges) compareExact(t reflect.Type, shape *shape, names []string) {
	if c == nil {
		return
	}
	isUnknown := func(name string) bool {
		return !slices.ContainsFunc(shape.fields, func(f field) bool { return f.name == name })
	}
	isMissing := func(f field) bool {
		// After JSON, the exact encoding of the message's own struct omits the fields that the JSON has kept. compareJSON checks those.
		leftToJSON := t == c.jsonRootType && !f.hidden
		return !leftToJSON && !slices.Contains(names, f.name)
	}
	if i, j := slices.IndexFunc(names, isUnknown), slices.IndexFunc(shape.fields, isMissing); i >= 0 && j >= 0 {
		c.unknown, c.missing = names[i], fmt.Sprintf("%v.%s", t, shape.fields[j].name)
	}
}
