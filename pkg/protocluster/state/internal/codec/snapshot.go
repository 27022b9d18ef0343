package codec

import (
	"bytes"
	"errors"
	"reflect"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file encodes a journal's snapshots. Unlike other stored values, they include the empty maps that protobuf or omitempty would
// leave out. Such a map would load as nil, and replaying a later event that adds to it would panic at every start.

// Snapshot is like StoredValue for the state of a journal.
func (c *Codec) Snapshot(v any) (driver.Value, error) {
	version, data, err := c.StoredValue(v)
	if err == nil {
		data, err = c.withEmptyMaps(v, data)
	}
	return AsValue(version, data, err)
}

// WritesAs reports whether this program would write v, which it has read from a snapshot, exactly as it is stored. It ignores an
// order that is not fixed, and the empty maps that Snapshot adds, because a Lift or UnmarshalJSON function may make or drop those.
func (c *Codec) WritesAs(v any, snapshot driver.Value) bool {
	if snapshot.JSON == nil {
		return true
	}
	version, data, err := c.StoredValue(v)
	if err != nil || version != snapshot.Type {
		return false
	}

	matches := func(now, stored []byte) bool {
		return bytes.Equal(now, stored) || c.lower == nil && c.UnorderedHash(now) == c.UnorderedHash(stored) && c.EncodingVaries(v, data)
	}
	if matches(data, snapshot.JSON) {
		return true
	}
	if mayHaveAddedMaps := len(snapshot.JSON) > len(data); !mayHaveAddedMaps {
		return false
	}
	if complete, err := c.withEmptyMaps(v, data); err == nil && matches(complete, snapshot.JSON) {
		return true // v has the same empty maps as the snapshot, which spares the much slower comparison of trees
	}

	now, stored := parseTree(data), parseTree(snapshot.JSON)
	dropAddedMaps(stored, now)
	return matches(encodeTree(now), encodeTree(stored))
}

// dropAddedMaps deletes the empty members of the tree stored (tree.go) that the tree plain lacks.
func dropAddedMaps(stored, plain any) {
	switch stored := stored.(type) {
	case []any:
		elements, _ := plain.([]any)
		for i := range min(len(stored), len(elements)) {
			dropAddedMaps(stored[i], elements[i])
		}
	case map[string]any:
		members, _ := plain.(map[string]any)
		for name, member := range stored {
			counterpart, inPlain := members[name]
			dropAddedMaps(member, counterpart)
			if !inPlain && isEmptyTree(member) {
				delete(stored, name)
			}
		}
	}
}

// isEmptyTree reports whether tree is one of the forms that an empty map takes, with or without a marshaler.
func isEmptyTree(tree any) bool {
	switch tree := tree.(type) {
	case []any:
		return len(tree) == 0
	case map[string]any:
		return len(tree) == 0
	default:
		return tree == nil || tree == ""
	}
}

// withEmptyMaps returns data, the stored form of v, with the empty maps that it omits.
func (c *Codec) withEmptyMaps(v any, data []byte) ([]byte, error) {
	switch {
	case c.isPlainData || !hasEmptyMap(v):
		return data, nil
	case c.lower != nil:
		return marshalWithEmptyMaps(c.lower(v))
	case c.variants != nil:
		return c.variants.encode(v, marshalWithEmptyMaps)
	default:
		return marshalWithEmptyMaps(v)
	}
}

// hasEmptyMap reports whether the stored part of v, a *T, has a map that is empty but not nil.
func hasEmptyMap(v any) bool {
	root := reflect.ValueOf(v).Elem()
	return (&walker{visitor: emptyMapFinder{}}).walk(root, walkPlanOf(root.Type()), inRoot) != nil
}

// An emptyMapFinder is a visitor that fails at a map that is empty but not nil.
type emptyMapFinder struct{}

var errEmptyMap = errors.New(" is empty")

func (emptyMapFinder) visit(v reflect.Value, _ *walkPlan, _ container) (enter bool, _ error) {
	if v.Kind() == reflect.Map && !v.IsNil() && v.Len() == 0 {
		return false, errEmptyMap
	}
	return true, nil
}

// marshalWithEmptyMaps is like marshal, but omits a map only if it is nil.
func marshalWithEmptyMaps(v any) ([]byte, error) {
	m, ok := v.(proto.Message)
	if !ok {
		return stablejson.MarshalWithEmptyMaps(v)
	}
	data, err := marshal(m)
	if err != nil {
		return nil, err
	}
	tree := parseTree(data)
	addEmptyMaps(tree, m.ProtoReflect())
	return marshal(tree)
}

// addEmptyMaps adds the empty maps of m, and of the messages in it, to its tree (tree.go).
func addEmptyMaps(tree any, m protoreflect.Message) {
	object, ok := tree.(map[string]any)
	if isWellKnown := m.Descriptor().ParentFile().Package() == "google.protobuf"; isWellKnown || !ok {
		return // their JSON doesn't follow their fields, and a Struct always loads with a map
	}

	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch {
		case m.Has(f):
			addEmptyMapsToField(object[f.JSONName()], f, m.Get(f))
		case f.IsMap() && isAllocated(m, f):
			object[f.JSONName()] = map[string]any{}
		}
	}
}

// addEmptyMapsToField is like addEmptyMaps for the value of a field that is set.
func addEmptyMapsToField(tree any, f protoreflect.FieldDescriptor, value protoreflect.Value) {
	switch {
	case f.Message() == nil, f.IsMap() && f.MapValue().Message() == nil:
	case f.IsMap():
		for key, v := range value.Map().Range {
			addEmptyMaps(tree.(map[string]any)[key.String()], v.Message())
		}
	case f.IsList():
		for i, element := range tree.([]any) {
			addEmptyMaps(element, value.List().Get(i).Message())
		}
	default:
		addEmptyMaps(tree, value.Message())
	}
}

// isAllocated reports whether the map field f of m is not nil. Package protoreflect doesn't tell, so it reads the generated struct,
// whose tags have the form "bytes,NUMBER,...".
func isAllocated(m protoreflect.Message, f protoreflect.FieldDescriptor) bool {
	if !m.IsValid() {
		return false
	}
	prefix := "bytes," + strconv.Itoa(int(f.Number())) + ","
	for field, value := range reflect.ValueOf(m.Interface()).Elem().Fields() {
		if strings.HasPrefix(field.Tag.Get("protobuf"), prefix) {
			return !value.IsNil()
		}
	}
	return false
}
