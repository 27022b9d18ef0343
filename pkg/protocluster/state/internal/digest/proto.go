package digest

import (
	"bytes"
	"cmp"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
)

// This file encodes a protobuf message for hashing, so that two members get the same bytes even if one of them doesn't know all of its
// fields. It rewrites the wire format, in which unknown fields and the payload of an Any have no fixed order.

// maxProtoDepth is how many levels of a protobuf message are normalized. Each level is copied,
// so the limit bounds the work that a request can cause.
const maxProtoDepth = 16

const anyName = "google.protobuf.Any"

// canonicalProto returns the deterministic encoding that m would have if the payload of each Any
// were encoded deterministically too, and if this program knew all of m's fields.
//
// An unknown map looks like a list of messages with two fields, but its order is random. The
// first result treats such fields as lists, and the second as maps.
func canonicalProto(m proto.Message) (asLists, asMaps []byte) {
	data := standardEncoding(m)
	desc := m.ProtoReflect().Descriptor()
	if fullyKnown(data, desc, maxProtoDepth) {
		return data, data
	}
	return normalizeProto(data, desc, maxProtoDepth, false), normalizeProto(data, desc, maxProtoDepth, true)
}

// fullyKnown reports whether data has no Any and no unknown field within depth levels.
func fullyKnown(data []byte, desc protoreflect.MessageDescriptor, depth int) bool {
	if desc.FullName() == anyName {
		return false
	}

	for fields := desc.Fields(); len(data) > 0 && depth > 0; {
		number, typ, tagSize := protowire.ConsumeTag(data) // faster than nextField
		field := fieldByNumber(fields, number)
		if field == nil {
			return false
		}
		n := protowire.ConsumeFieldValue(number, typ, data[tagSize:])
		if n < 0 {
			return false
		}
		if typ == protowire.BytesType && field.Kind() == protoreflect.MessageKind {
			if content, _ := protowire.ConsumeBytes(data[tagSize:]); !fullyKnown(content, field.Message(), depth-1) {
				return false
			}
		}
		data = data[tagSize+n:]
	}
	return true
}

// fieldByNumber is fields.ByNumber, without a map lookup if the fields are numbered in order.
func fieldByNumber(fields protoreflect.FieldDescriptors, number protowire.Number) protoreflect.FieldDescriptor {
	if number > 0 && int(number) <= fields.Len() {
		if f := fields.Get(int(number) - 1); f.Number() == number {
			return f
		}
	}
	return fields.ByNumber(number)
}

// normalizeProto returns the canonical form of data, which is a deterministic encoding apart from
// its unknown fields. If desc is nil, the type is unknown, and data may not be a message at all.
func normalizeProto(data []byte, desc protoreflect.MessageDescriptor, depth int, sortMaps bool) []byte {
	nothingToNormalize := desc == nil && !sortMaps
	if depth == 0 || nothingToNormalize {
		return data
	}
	if desc != nil && desc.FullName() == anyName {
		return normalizeAny(data, depth, sortMaps)
	}

	fields := splitFields(data)
	if fields == nil {
		return data
	}

	for i := range fields {
		f := &fields[i]
		var inner protoreflect.MessageDescriptor
		if desc != nil {
			f.descriptor = desc.Fields().ByNumber(f.number)
			if f.descriptor != nil {
				inner = f.descriptor.Message()
			}
		}
		mayBeMessage := f.descriptor == nil || inner != nil
		if f.content != nil && mayBeMessage {
			f.setContent(normalizeProto(f.content, inner, depth-1, sortMaps))
		}
	}

	if desc != nil {
		slices.SortStableFunc(fields, func(a, b wireField) int { return cmp.Compare(a.sortOrder(), b.sortOrder()) })
	}
	if sortMaps {
		sortUnknownMaps(fields)
	}

	normal := make([]byte, 0, len(data))
	for _, f := range fields {
		normal = append(normal, f.encoded...)
	}
	return normal
}

// normalizeAny is normalizeProto for an Any.
func normalizeAny(data []byte, depth int, sortMaps bool) []byte {
	a := new(anypb.Any)
	if proto.Unmarshal(data, a) != nil {
		return data
	}
	var desc protoreflect.MessageDescriptor
	if m, err := a.UnmarshalNew(); err == nil {
		a.Value = standardEncoding(m)
		desc = m.ProtoReflect().Descriptor()
	}
	a.Value = normalizeProto(a.GetValue(), desc, depth-1, sortMaps)
	return standardEncoding(a)
}

// sortUnknownMaps sorts by key each run of unknown fields that could be the entries of a map.
func sortUnknownMaps(fields []wireField) {
	for len(fields) > 0 {
		n := slices.IndexFunc(fields, func(f wireField) bool { return f.number != fields[0].number })
		if n < 0 {
			n = len(fields)
		}
		if n > 1 && fields[0].descriptor == nil && couldBeMap(fields[:n]) {
			slices.SortFunc(fields[:n], compareMapKeys)
		}
		fields = fields[n:]
	}
}

// couldBeMap reports whether each of entries has a value and a key of its own.
func couldBeMap(entries []wireField) bool {
	keys := map[string]bool{}
	for _, e := range entries {
		pair := splitFields(e.content)
		const keyField, valueField = 1, 2
		isEntry := len(pair) == 2 && pair[0].number == keyField && pair[1].number == valueField
		if !isEntry || keys[string(pair[0].encoded)] {
			return false
		}
		keys[string(pair[0].encoded)] = true
	}
	return true
}

// compareMapKeys orders two map entries as deterministic encoding does, if their keys are strings
// or ordinary integers. Other keys get an arbitrary but fixed order.
func compareMapKeys(a, b wireField) int {
	x, _ := nextField(a.content)
	y, _ := nextField(b.content)
	return cmp.Or(bytes.Compare(x.content, y.content), cmp.Compare(x.integer(), y.integer()), bytes.Compare(x.encoded, y.encoded))
}

// A wireField is one field of an encoded message, or one element of a repeated field.
type wireField struct {
	number     protowire.Number
	encoded    []byte                       // includes the tag
	content    []byte                       // nil unless the field is length-delimited
	descriptor protoreflect.FieldDescriptor // set by normalizeProto; nil for an unknown field
}

// nextField returns the first field of data, or false if it is malformed.
func nextField(data []byte) (wireField, bool) {
	number, typ, tagSize := protowire.ConsumeTag(data)
	if tagSize < 0 {
		return wireField{}, false
	}
	f := wireField{number: number}
	var n int
	if typ == protowire.BytesType {
		f.content, n = protowire.ConsumeBytes(data[tagSize:])
	} else {
		n = protowire.ConsumeFieldValue(number, typ, data[tagSize:])
	}
	f.encoded = data[:tagSize+max(n, 0)]
	return f, n >= 0
}

// splitFields returns the fields of data, or nil if it is malformed.
func splitFields(data []byte) (fields []wireField) {
	for len(data) > 0 {
		f, ok := nextField(data)
		if !ok {
			return nil
		}
		fields = append(fields, f)
		data = data[len(f.encoded):]
	}
	return fields
}

func (f *wireField) setContent(content []byte) {
	if !bytes.Equal(content, f.content) {
		f.content, f.encoded = content, protowire.AppendBytes(protowire.AppendTag(nil, f.number, protowire.BytesType), content)
	}
}

// sortOrder returns the position of f in a deterministic encoding, which puts oneofs last.
func (f *wireField) sortOrder() protowire.Number {
	if f.descriptor != nil && f.descriptor.ContainingOneof() != nil && !f.descriptor.ContainingOneof().IsSynthetic() {
		return protowire.MaxValidNumber + 1
	}
	return f.number
}

// integer returns the value of a varint field, or zero for any other.
func (f *wireField) integer() int64 {
	_, typ, tagSize := protowire.ConsumeTag(f.encoded)
	if typ != protowire.VarintType {
		return 0
	}
	v, _ := protowire.ConsumeVarint(f.encoded[tagSize:])
	return int64(v)
}
