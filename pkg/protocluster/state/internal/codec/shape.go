package codec

import (
	"encoding"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// This file describes the JSON of a Go type or protobuf message as a tree of shapes. Comparing the shapes of two releases shows
// whether they can read each other's data.

// A shape describes the JSON of a type, without the names of Go types and messages, which are not stored. Only a type
// with its own encoding is named. Applications check the JSON of a shape in, so later releases must describe the same type
// in the same way.
type shape struct {
	Type     string            `json:"type"`
	Omitted  bool              `json:"omitted,omitzero"`  // a field that is left out while it is empty
	Nullable bool              `json:"nullable,omitzero"` // unset differs from zero
	Embedded bool              `json:"embedded,omitzero"` // a field of a struct that is embedded as a pointer
	Oneof    string            `json:"oneof,omitzero"`    // the protobuf oneof that a field belongs to
	Values   map[string]int64  `json:"values,omitempty"`  // of an enum
	Fields   map[string]*shape `json:"fields,omitempty"`  // of an object, or the variants by name
	Elem     *shape            `json:"elem,omitzero"`     // of a list or a map
	Duration bool              `json:"duration,omitzero"` // an integer that counts nanoseconds
	Rows     bool              `json:"rows,omitzero"`     // a map that is a state.Map
	Sample   json.RawMessage   `json:"sample,omitempty"`  // added by hand to replace the made-up values; null leaves the part out
}

// The types that need special treatment.
const (
	objectType   = "object"
	variantsType = "variants"
	enumType     = "enum" // of protobuf; a Go enum is an integer with Values
	listType     = "list"
	arrayType    = "array of " // followed by the length
	mapType      = "map by "   // followed by the type of the keys
	customType   = "custom "   // followed by the Go type and the JSON of its zero value
	quotedType   = "quoted "   // followed by a scalar type

	recursiveType = "the type " // followed by how far up it is
)

func (c *Codec) shape() *shape {
	if c.variants == nil {
		return rootShape(reflect.TypeOf(c.newValue()).Elem())
	}
	s := &shape{Type: variantsType, Fields: map[string]*shape{}}
	for name, t := range c.variants.types {
		s.Fields[name] = rootShape(indirect(t))
	}
	return s
}

// rootShape returns the shape of a type that is encoded by itself. Only such a message uses protojson.
func rootShape(t reflect.Type) *shape {
	if m, ok := reflect.TypeAssert[proto.Message](reflect.New(t)); ok {
		return messageShape(m.ProtoReflect().Descriptor(), nil)
	}
	return goShape(t, nil)
}

// goShape returns the shape of t, which is nested in the types of outer.
func goShape(t reflect.Type, outer []reflect.Type) *shape {
	if i := slices.Index(outer, t); i >= 0 {
		return recursiveShape(len(outer) - i)
	}
	inner := append(slices.Clip(outer), t)
	switch k := t.Kind(); {
	case k == reflect.Pointer && t.Name() == "":
		return goShape(t.Elem(), outer).asPointer()
	case k == reflect.Pointer:
		return goShape(t.Elem(), inner).asPointer()
	case k == reflect.Interface:
		return &shape{Type: "any"}
	case t == reflect.TypeFor[time.Time]():
		return &shape{Type: "time"}
	case t == reflect.TypeFor[time.Duration]():
		return &shape{Type: "int64", Duration: true}
	case t == reflect.TypeFor[json.Number]():
		return &shape{Type: "number"}
	case mapfield.IsMap(t):
		ordinary := mapfield.OrdinaryType(t)
		s := goShape(reflect.MapOf(ordinary.Key(), ordinary.Elem().Elem()), inner)
		s.Rows = true
		return s
	case hasMarshaler(t), decodesOnlyFromText(t):
		return customShape(t)
	case k == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && !hasMarshaler(t.Elem()):
		return &shape{Type: "bytes"}
	case k == reflect.Slice:
		return &shape{Type: listType, Elem: goShape(t.Elem(), inner)}
	case k == reflect.Array:
		return &shape{Type: arrayType + strconv.Itoa(t.Len()), Elem: goShape(t.Elem(), inner)}
	case k == reflect.Map:
		return &shape{Type: mapType + goShape(t.Key(), inner).Type, Values: enumValuesOf(t.Key()), Elem: goShape(t.Elem(), inner)}
	case k == reflect.Struct:
		return structShape(t, inner)
	case k == reflect.Int, k == reflect.Uint:
		return &shape{Type: k.String() + "64", Values: enumValuesOf(t)}
	default:
		return &shape{Type: k.String(), Values: enumValuesOf(t)}
	}
}

// decodesOnlyFromText reports whether t is not a string, but is decoded from one by its own UnmarshalText method.
func decodesOnlyFromText(t reflect.Type) bool {
	return t.Kind() != reflect.String && implements[encoding.TextUnmarshaler](t) && !implements[json.Unmarshaler](t)
}

// asPointer turns s into the shape of a pointer. A list or a map can be null without one.
func (s *shape) asPointer() *shape {
	s.Nullable = s.Elem == nil
	return s
}

// structShape returns the shape of the struct t, which is the last type of inner.
func structShape(t reflect.Type, inner []reflect.Type) *shape {
	s := &shape{Type: objectType, Fields: map[string]*shape{}}
	for _, m := range stablejson.Members(t) {
		f := goShape(m.Type, inner)
		f.Omitted = m.Omitted
		if m.Quoted {
			f.Type = quotedType + f.Type
		}
		s.Fields[m.Name] = f
	}
	for _, field := range reflect.VisibleFields(t) {
		embedsStructPointer := field.Anonymous && field.Type.Kind() == reflect.Pointer && field.Type.Elem().Kind() == reflect.Struct
		if !embedsStructPointer {
			continue
		}
		for _, m := range stablejson.Members(field.Type.Elem()) {
			if f := s.Fields[m.Name]; f != nil && f.Omitted {
				f.Embedded = true
			}
		}
	}
	return s
}

func recursiveShape(levels int) *shape {
	return &shape{Type: fmt.Sprintf("%s%d levels up", recursiveType, levels)}
}

// customShape describes a type with its own encoding by its name and its zero value, which is all that can be known.
func customShape(t reflect.Type) *shape {
	var zero []byte
	_ = catchPanic(func() (err error) { // a type need not accept its zero value
		zero, err = stablejson.Marshal(reflect.New(t).Interface())
		return err
	})
	return &shape{Type: strings.TrimSpace(customType + stablejson.TypeString(t) + " " + string(zero))}
}

// enumValuesOf returns the values below 1000 of an integer type by the names that its String method gives them. It leaves out
// the fallbacks for undefined values, which are repeated or only format the number.
func enumValuesOf(t reflect.Type) map[string]int64 {
	const limit, maxAlike = 1000, 50 // more names than maxAlike that differ only in digits are formatted numbers
	v := reflect.New(t)
	s, ok := reflect.TypeAssert[fmt.Stringer](v)
	if !ok || hasMarshaler(t) || !v.Elem().CanInt() && !v.Elem().CanUint() {
		return nil
	}
	values, uses, alike := map[string]int64{}, map[string]int{}, map[string]int{}
	for n := range int64(limit) {
		overflows := v.Elem().CanInt() && t.OverflowInt(n) || v.Elem().CanUint() && t.OverflowUint(uint64(n))
		if overflows {
			break
		}
		v.Elem().Set(reflect.ValueOf(n).Convert(t))
		var name string
		_ = catchPanic(func() error { name = s.String(); return nil }) // it may index a table
		values[name] = n
		uses[name]++
		alike[withoutDigits(name)]++
	}
	maps.DeleteFunc(values, func(name string, n int64) bool {
		onlyFormatsNumber := alike[withoutDigits(name)] > maxAlike || strings.HasPrefix(name, strconv.FormatInt(n, 10))
		return name == "" || uses[name] > 1 || onlyFormatsNumber
	})
	return values
}

// enumValue returns the number of the named value of an enum. Only protobuf stores names, so Go's may differ in case.
func (s *shape) enumValue(name string) (int64, bool) {
	if n, ok := s.Values[name]; ok || s.Type == enumType {
		return n, ok
	}
	for _, other := range sortedKeys(s.Values) {
		if strings.EqualFold(other, name) {
			return s.Values[other], true
		}
	}
	return 0, false
}

func withoutDigits(s string) string { return strings.Join(strings.FieldsFunc(s, unicode.IsDigit), "") }

// messageShape returns the shape of d, which is nested in the messages of outer. Field numbers are not stored.
func messageShape(d protoreflect.MessageDescriptor, outer []protoreflect.FullName) *shape {
	if d.FullName().Parent() == "google.protobuf" { // most of these have their own encoding
		return &shape{Type: string(d.FullName())}
	}
	if i := slices.Index(outer, d.FullName()); i >= 0 {
		return recursiveShape(len(outer) - i)
	}
	inner := append(slices.Clip(outer), d.FullName())
	s := &shape{Type: objectType, Fields: map[string]*shape{}}
	for i := range d.Fields().Len() {
		field := d.Fields().Get(i)
		var f *shape
		switch {
		case field.IsMap():
			f = &shape{Type: mapType + valueShape(field.MapKey(), inner).Type, Elem: valueShape(field.MapValue(), inner)}
		case field.IsList():
			f = &shape{Type: listType, Elem: valueShape(field, inner)}
		default:
			f = valueShape(field, inner)
			f.Nullable = field.HasPresence()
		}
		if oneof := field.ContainingOneof(); oneof != nil && !oneof.IsSynthetic() {
			f.Oneof = string(oneof.Name())
		}
		f.Omitted = field.Cardinality() != protoreflect.Required
		s.Fields[field.JSONName()] = f
	}
	return s
}

// valueShape returns the shape of one value of a field.
func valueShape(field protoreflect.FieldDescriptor, outer []protoreflect.FullName) *shape {
	switch field.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return messageShape(field.Message(), outer)
	case protoreflect.EnumKind:
		s := &shape{Type: enumType, Values: map[string]int64{}}
		for i := range field.Enum().Values().Len() {
			v := field.Enum().Values().Get(i)
			s.Values[string(v.Name())] = int64(v.Number())
		}
		return s
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return &shape{Type: "int32"}
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return &shape{Type: "uint32"}
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return &shape{Type: quotedType + "int64"}
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return &shape{Type: quotedType + "uint64"}
	case protoreflect.FloatKind:
		return &shape{Type: "float32"}
	case protoreflect.DoubleKind:
		return &shape{Type: "float64"}
	default:
		return &shape{Type: field.Kind().String()}
	}
}

// catchPanic calls f, which runs the application's code, and returns a panic as an error.
func catchPanic(f func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v", v)
		}
	}()
	return f()
}
