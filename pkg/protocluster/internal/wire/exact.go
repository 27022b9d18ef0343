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

// The exact encoding of a value is a marker byte followed by the value's data. Struct
// fields are encoded with their names and lengths, so that different versions of a
// program are compatible in the same way as with JSON.
const (
	tagNil     = '0'
	tagFalse   = 'F'
	tagTrue    = 'T'
	tagInt     = 'i' // a varint
	tagUint    = 'u' // a varint
	tagFloat   = 'f' // 8 bytes
	tagComplex = 'c' // 16 bytes
	tagBytes   = 's' // length and bytes: a string, or a custom or protobuf encoding
	tagList    = 'l' // length and elements
	tagMap     = 'm' // length, then keys and values
	tagStruct  = 'o' // fields, terminated by an empty name
	tagPointer = '*' // the value pointed to
	tagTyped   = 't' // an interface's dynamic type and value
	tagMessage = 'x' // a type name as in a batch, and the payload
)

// maxNesting matches the depth limit of encoding/json.
const maxNesting = 10_000

var (
	errCycle  = errors.New("the value contains a cycle")
	errTooBig = errors.New("the fields that JSON omits are too large; export them, or send less")
)

// exactWriter appends the exact encoding of values to buf.
type exactWriter struct {
	types     *Types
	buf       []byte
	limit     int // maximum length of buf
	ancestors map[reference]bool
	depth     int
}

// reference identifies a pointer or map on the path to the current value, for cycle
// detection.
type reference struct {
	address uintptr
	t       reflect.Type
}

func (w *exactWriter) writeText(s string) {
	w.buf = append(binary.AppendUvarint(w.buf, uint64(len(s))), s...)
}

// writeValue appends v.
func (w *exactWriter) writeValue(v reflect.Value) error {
	if len(w.buf) > w.limit {
		return errTooBig
	}
	switch shape := w.types.shapes.of(v.Type()); {
	case shape.err != nil:
		return shape.err
	case shape.form != byReflection:
		return w.writeSelfEncoded(shape, addressable(v))
	}
	switch v.Kind() {
	case reflect.Bool:
		w.buf = append(w.buf, map[bool]byte{false: tagFalse, true: tagTrue}[v.Bool()])
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		w.buf = binary.AppendVarint(append(w.buf, tagInt), v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		w.buf = binary.AppendUvarint(append(w.buf, tagUint), v.Uint())
	case reflect.Float32, reflect.Float64:
		w.writeFloat(tagFloat, v.Float())
	case reflect.Complex64, reflect.Complex128:
		w.writeFloat(tagComplex, real(v.Complex()))
		w.buf = binary.LittleEndian.AppendUint64(w.buf, math.Float64bits(imag(v.Complex())))
	case reflect.String:
		w.buf = append(w.buf, tagBytes)
		w.writeText(v.String())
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

func (w *exactWriter) writeFloat(tag byte, f float64) {
	w.buf = binary.LittleEndian.AppendUint64(append(w.buf, tag), math.Float64bits(f))
}

// writeSelfEncoded appends the custom or protobuf encoding of v, which is addressable.
func (w *exactWriter) writeSelfEncoded(shape *shape, v reflect.Value) (err error) {
	var content []byte
	switch t, isZoned := shape.timeField.zonedTime(v); {
	case isZoned:
		content, err = marshalZoned(t)
	case shape.form == protobuf:
		content, err = proto.Marshal(v.Addr().Interface().(proto.Message))
	default:
		content, err = stablejson.Marshal(v.Addr().Interface())
	}
	w.buf = append(w.buf, tagBytes)
	w.writeText(string(content))
	return err
}

// writeContainer appends a pointer, interface, map, slice or array.
func (w *exactWriter) writeContainer(v reflect.Value) error {
	if v.Kind() != reflect.Array && v.IsNil() {
		w.buf = append(w.buf, tagNil)
		return nil
	}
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
	if v.Type().Elem().Kind() == reflect.Uint8 {
		w.buf = append(w.buf, tagBytes)
		w.writeText(string(addressable(v).Bytes()))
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

// writeDynamic appends the dynamic value of an interface.
func (w *exactWriter) writeDynamic(v reflect.Value) error {
	switch v.Type() {
	case reflect.TypeFor[int](), reflect.TypeFor[string](), reflect.TypeFor[float64](), reflect.TypeFor[bool]():
		return w.writeValue(v) // the marker implies the type; see impliedType
	}
	if name := w.types.names.nameOf(v.Type()); name != "" {
		w.buf = append(w.buf, tagTyped)
		w.writeText(name)
		return w.writeValue(v)
	}
	name, payload, err := w.types.Encode(v.Interface())
	if err != nil {
		return err
	}
	w.buf = append(w.buf, tagMessage)
	w.writeText(name)
	w.writeText(string(payload))
	return nil
}

// writeFields appends the nonzero fields of v that JSON omits or that include selects.
func (w *exactWriter) writeFields(v reflect.Value, include func(field, reflect.Value) bool) error {
	for _, hidden := range []bool{false, true} { // stored payloads have this order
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

func (w *exactWriter) writeField(f field, v reflect.Value) error {
	w.writeText(f.name)
	begin := len(w.buf) + 4
	w.buf = append(w.buf, 0, 0, 0, 0)
	err := w.writeValue(v)
	binary.LittleEndian.PutUint32(w.buf[begin-4:], uint32(len(w.buf)-begin))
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

// accessible makes the field v of an addressable struct accessible, even if it is unexported.
func accessible(v reflect.Value) reflect.Value {
	if v.CanInterface() {
		return v
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}
