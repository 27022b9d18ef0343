package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// An exactWriter appends the exact encoding of Go values to buf. That is this package's binary format for what JSON would lose, such as
// unexported fields and the types of values in interfaces. It works by reflection, and exactReader decodes it.
//
// Each value is a tag byte, followed by its data. For example, the struct Item{id: 7} becomes:
//
//	'o'        a struct
//	2 "id"     the name of its first field, after the name's length
//	2 0 0 0    the length of the field's value
//	'i' 14     a signed integer, as a zigzag varint
//	0          an empty name, which ends the struct
//
// A field has a name and a length so that a reader can skip one that it doesn't know. Versions of a program are thus compatible in
// the same way as with JSON.
type exactWriter struct {
	types     *Types
	buf       []byte
	limit     int                // writing fails with errTooBig once buf is longer than this
	ancestors map[reference]bool // the pointers and maps that lead to the current value, to detect a cycle
	depth     int                // the number of containers that enclose the current value
}

// A reference identifies a pointer or a map. It includes the type, because a struct and its first field have the same address.
type reference struct {
	address uintptr
	t       reflect.Type
}

// The tags, and the data that follows each. A text is a length, as a varint, and then that many bytes.
const (
	tagNil     = '0'
	tagFalse   = 'F'
	tagTrue    = 'T'
	tagInt     = 'i' // a varint
	tagUint    = 'u' // a varint
	tagFloat   = 'f' // 8 bytes
	tagComplex = 'c' // 16 bytes
	tagBytes   = 's' // a text: a string, a byte slice, or the output of the type's own marshaler
	tagList    = 'l' // the number of elements, and the elements
	tagMap     = 'm' // the number of entries, and alternating keys and values
	tagStruct  = 'o' // fields, terminated by an empty name
	tagPointer = '*' // the value pointed to
	tagTyped   = 't' // for an interface: the name of the dynamic type as a text, and the value
	tagMessage = 'x' // for an interface: the type name and the payload from Types.Encode, as two texts
)

// maxNesting matches the depth limit of encoding/json.
const maxNesting = 10_000

var (
	errCycle  = errors.New("the value contains a cycle")
	errTooBig = errors.New("the fields that JSON omits are too large; export them, or send less")
)

// writeValue appends v with its tag.
func (w *exactWriter) writeValue(v reflect.Value) error {
	if len(w.buf) > w.limit {
		return errTooBig
	}

	switch shape := w.types.shapes.of(v.Type()); {
	case shape.err != nil: // the type has a field that can't be sent
		return shape.err
	case shape.form != byReflection:
		return w.writeSelfEncoded(shape, addressable(v))
	}

	switch v.Kind() {
	case reflect.Bool:
		tag := byte(tagFalse)
		if v.Bool() {
			tag = tagTrue
		}
		w.buf = append(w.buf, tag)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		w.buf = binary.AppendVarint(append(w.buf, tagInt), v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		w.buf = binary.AppendUvarint(append(w.buf, tagUint), v.Uint())
	case reflect.Float32, reflect.Float64:
		w.buf = appendFloat(append(w.buf, tagFloat), v.Float())
	case reflect.Complex64, reflect.Complex128:
		w.buf = appendFloat(append(w.buf, tagComplex), real(v.Complex()))
		w.buf = appendFloat(w.buf, imag(v.Complex()))
	case reflect.String:
		w.writeTaggedText(tagBytes, v.String())
	case reflect.Struct:
		w.buf = append(w.buf, tagStruct)
		return w.writeFields(addressable(v), func(field, reflect.Value) bool { return true })
	case reflect.Chan, reflect.Func, reflect.UnsafePointer:
		if !v.IsNil() {
			return fmt.Errorf("a %v cannot be sent to another node; remove it", v.Type())
		}
		w.buf = append(w.buf, tagNil)
	default:
		return w.writeContainer(v)
	}
	return nil
}

// writeText appends the length of s, and then s.
func (w *exactWriter) writeText(s string) {
	w.buf = append(binary.AppendUvarint(w.buf, uint64(len(s))), s...)
}

// writeTaggedText appends tag, and then s as a text.
func (w *exactWriter) writeTaggedText(tag byte, s string) {
	w.buf = append(w.buf, tag)
	w.writeText(s)
}

func appendFloat(buf []byte, f float64) []byte {
	return binary.LittleEndian.AppendUint64(buf, math.Float64bits(f))
}

// writeSelfEncoded appends a value that is a protobuf message or has JSON methods of its own. v must be addressable.
func (w *exactWriter) writeSelfEncoded(shape *shape, v reflect.Value) (err error) {
	var content []byte
	switch t, isZoned := shape.timeField.zonedTime(v); {
	case isZoned: // a time whose zone its own marshaler would lose
		content, err = marshalZoned(t)
	case shape.form == protobuf:
		content, err = proto.Marshal(v.Addr().Interface().(proto.Message))
	default:
		content, err = stablejson.Marshal(v.Addr().Interface())
	}
	w.writeTaggedText(tagBytes, string(content))
	return err
}

// writeContainer appends a pointer, interface, map, slice or array.
func (w *exactWriter) writeContainer(v reflect.Value) error {
	if v.Kind() != reflect.Array && v.IsNil() {
		w.buf = append(w.buf, tagNil)
		return nil
	}

	// Refuse a value that contains itself. A cycle through slices alone has no reference to recognize, but exceeds the depth.
	w.depth++
	if w.depth > maxNesting {
		return errCycle
	}
	defer func() { w.depth-- }()
	if k := v.Kind(); k == reflect.Pointer || k == reflect.Map {
		here := reference{v.Pointer(), v.Type()}
		if w.ancestors[here] {
			return errCycle
		}
		if w.ancestors == nil {
			w.ancestors = map[reference]bool{}
		}
		w.ancestors[here] = true
		defer delete(w.ancestors, here)
	}

	switch v.Kind() {
	case reflect.Pointer:
		w.buf = append(w.buf, tagPointer)
		return w.writeValue(v.Elem())
	case reflect.Interface:
		return w.writeDynamic(v.Elem())
	case reflect.Map:
		return w.writeMap(v)
	}
	return w.writeList(v)
}

// writeList appends a slice or an array.
func (w *exactWriter) writeList(v reflect.Value) error {
	if v.Type().Elem().Kind() == reflect.Uint8 {
		w.writeTaggedText(tagBytes, string(addressable(v).Bytes()))
		return nil
	}
	w.buf = binary.AppendUvarint(append(w.buf, tagList), uint64(v.Len()))
	for i := range v.Len() {
		if err := w.writeValue(v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (w *exactWriter) writeMap(v reflect.Value) error {
	w.buf = binary.AppendUvarint(append(w.buf, tagMap), uint64(v.Len()))
	for each := v.MapRange(); each.Next(); {
		if err := errors.Join(w.writeValue(each.Key()), w.writeValue(each.Value())); err != nil {
			return err
		}
	}
	return nil
}

// writeDynamic appends the value that an interface holds, so that the reader can tell its type.
func (w *exactWriter) writeDynamic(v reflect.Value) error {
	// The four most common types need no name, because the reader infers them from their tags.
	switch v.Type() {
	case reflect.TypeFor[int](), reflect.TypeFor[string](), reflect.TypeFor[float64](), reflect.TypeFor[bool]():
		return w.writeValue(v)
	}

	// Basic and registered types have names that both nodes know.
	if name := w.types.names.nameOf(v.Type()); name != "" {
		w.writeTaggedText(tagTyped, name)
		return w.writeValue(v)
	}

	// Anything else must be something that could be sent as a message by itself, such as a protobuf message or an error.
	name, payload, err := w.types.Encode(v.Interface())
	if err != nil {
		return err
	}
	w.writeTaggedText(tagMessage, name)
	w.writeText(string(payload))
	return nil
}

// writeFields appends fields of the addressable struct v, and the empty name that ends them. It writes all hidden fields, which are
// those that JSON omits, and those others for which include returns true. It skips any field whose value is zero.
func (w *exactWriter) writeFields(v reflect.Value, include func(field, reflect.Value) bool) error {
	for _, hidden := range []bool{false, true} { // the hidden fields come last, as in the payloads that are already stored
		for _, f := range w.types.shapes.of(v.Type()).fields {
			fieldValue := v.Field(f.index)
			if f.hidden != hidden || fieldValue.IsZero() || !hidden && !include(f, fieldValue) {
				continue
			}
			if err := w.writeField(f, accessible(fieldValue)); err != nil {
				return fmt.Errorf("field %s of %v: %w", f.name, v.Type(), err)
			}
		}
	}
	w.writeText("")
	return nil
}

// writeField appends the name of f, the length of its value, and the value v.
func (w *exactWriter) writeField(f field, v reflect.Value) error {
	w.writeText(f.name)

	// The length is known only after the value has been written, so reserve its bytes, and fill them in afterward.
	lengthAt := len(w.buf)
	w.buf = append(w.buf, 0, 0, 0, 0)
	valueAt := len(w.buf)
	err := w.writeValue(v)
	binary.LittleEndian.PutUint32(w.buf[lengthAt:], uint32(len(w.buf)-valueAt))
	return err
}

// addressable returns v if it is addressable, and otherwise an addressable copy.
func addressable(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v
	}
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	return c
}

// accessible returns the field v of an addressable struct in a form that can be read and set, even if the field is unexported.
func accessible(v reflect.Value) reflect.Value {
	if v.CanInterface() {
		return v
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}
