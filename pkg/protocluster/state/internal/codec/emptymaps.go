package codec

import (
	"errors"
	"reflect"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// This file adds the empty maps that protobuf or omitempty would leave out of a stored value. Such a map would load as nil, and adding
// to it would then panic.

// WithEmptyMaps returns data, the result of EncodeWithMarkers for v, with the empty maps that it omits.
func (c *Codec) WithEmptyMaps(v any, data []byte) ([]byte, error) {
	if c.variants == nil && !omitsMap(v) {
		return data, nil
	}
	return c.encode(c.maps.WithMarkers(v), marshalWithEmptyMaps)
}

// marshalWithEmptyMaps is like marshal, but omits a map only if it is nil.
func marshalWithEmptyMaps(v any) ([]byte, error) {
	m, ok := v.(proto.Message)
	if !ok {
		return stablejson.MarshalWithEmptyMaps(v)
	}
	data, err := marshal(m)
	if err != nil || !omitsMap(m) {
		return data, err
	}
	tree := parseTree(data)
	addEmptyMaps(tree, m.ProtoReflect())
	return marshal(tree)
}

// omitsMap reports whether marshal, which must accept v, may leave out a map that is empty but not nil.
func omitsMap(v any) bool {
	m, ok := v.(proto.Message)
	if !ok {
		return stablejson.OmitsMap(v)
	}
	root := reflect.ValueOf(m.ProtoReflect().Interface())
	return messageHasMap(root.Type()) && (&walker{visitor: emptyMapFinder{}}).walk(root, walkPlanOf(root.Type()), inRoot) != nil
}

// messageHasMap reports whether a message of the pointer type t can contain a map that addEmptyMaps would add.
//
//nolint:gochecknoglobals // a cache
var messageHasMap = stablejson.PerType(func(t reflect.Type) bool {
	m, _ := reflect.TypeAssert[proto.Message](reflect.Zero(t))
	return declaresMap(m.ProtoReflect().Descriptor(), map[protoreflect.FullName]bool{})
})

// declaresMap implements messageHasMap. It skips the messages in seen.
func declaresMap(d protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	if d == nil || seen[d.FullName()] || isWellKnown(d) {
		return false
	}
	seen[d.FullName()] = true

	for i := range d.Fields().Len() {
		if f := d.Fields().Get(i); f.IsMap() || declaresMap(f.Message(), seen) {
			return true
		}
	}
	return false
}

func isWellKnown(d protoreflect.MessageDescriptor) bool {
	return d.ParentFile().Package() == "google.protobuf"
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

// addEmptyMaps adds the empty maps of m, and of the messages in it, to its tree (tree.go).
func addEmptyMaps(tree any, m protoreflect.Message) {
	object, ok := tree.(map[string]any)
	if isWellKnown(m.Descriptor()) || !ok {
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
