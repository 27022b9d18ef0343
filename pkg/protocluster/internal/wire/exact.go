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
	markNil     = '0'
	markFalse   = 'F'
	markTrue    = 'T'
	markInt     = 'i' // a varint
	markUint    = 'u' // a varint
	markFloat   = 'f' // 8 bytes
	markComplex = 'c' // 16 bytes
	markBytes   = 's' // length and bytes: a string, or a custom or protobuf encoding
	markList    = 'l' // length and elements
	markMap     = 'm' // length, then keys and values
	markStruct  = 'o' // fields, terminated by an empty name
	markPointer = '*' // the value pointed to
	markTyped   = 't' // an interface's dynamic type and value
	markMessage = 'x' // a type name as in a batch, and the payload
)

// maxNesting matches the depth limit of encoding/json.
const maxNesting = 10_000

var (
	errCycle  = errors.New("the value contains a cycle")
	errTooBig = errors.New("the fields that JSON omits are too large; export them, or send less")
)

// writer appends the exact encoding of values to buf.
type writer struct {
	types     *Types
	buf       []byte
	limit     int // maximum length of buf
	ancestors map[reference]bool
	depth     int
}

// reference identifies a pointer or map on the path to the current value, for cycle
// detection.
type reference struct {
	at uintptr
	t  reflect.Type
}

func (w *writer) text(s string) {
	w.buf = append(binary.AppendUvarint(w.buf, uint64(len(s))), s...)
}

// value appends v.
func (w *writer) value(v reflect.Value) error {
	if len(w.buf) > w.limit {
		return errTooBig
	}
	switch sh := w.types.shapes.of(v.Type()); {
	case sh.fault != nil:
		return sh.fault
	case sh.form != byReflection:
		return w.custom(sh, addressable(v))
	}
	switch v.Kind() {
	case reflect.Bool:
		w.buf = append(w.buf, map[bool]byte{false: markFalse, true: markTrue}[v.Bool()])
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		w.buf = binary.AppendVarint(append(w.buf, markInt), v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		w.buf = binary.AppendUvarint(append(w.buf, markUint), v.Uint())
	case reflect.Float32, reflect.Float64:
		w.float(markFloat, v.Float())
	case reflect.Complex64, reflect.Complex128:
		w.float(markComplex, real(v.Complex()))
		w.buf = binary.LittleEndian.AppendUint64(w.buf, math.Float64bits(imag(v.Complex())))
	case reflect.String:
		w.buf = append(w.buf, markBytes)
		w.text(v.String())
	case reflect.Struct:
		w.buf = append(w.buf, markStruct)
		return w.fields(addressable(v), func(field, reflect.Value) bool { return true })
	case reflect.Chan, reflect.Func, reflect.UnsafePointer:
		if !v.IsNil() {
			return fmt.Errorf("a %v cannot be sent to another node; remove it", v.Type())
		}
		w.buf = append(w.buf, markNil)
	default:
		return w.container(v)
	}
	return nil
}

func (w *writer) float(mark byte, f float64) {
	w.buf = binary.LittleEndian.AppendUint64(append(w.buf, mark), math.Float64bits(f))
}

// custom appends the custom or protobuf encoding of v, which is addressable.
func (w *writer) custom(sh *shape, v reflect.Value) (err error) {
	var content []byte
	switch t, isZoned := sh.time.zonedTime(v); {
	case isZoned:
		content, err = marshalZoned(t)
	case sh.form == protobuf:
		content, err = proto.Marshal(v.Addr().Interface().(proto.Message))
	default:
		content, err = stablejson.Marshal(v.Addr().Interface())
	}
	w.buf = append(w.buf, markBytes)
	w.text(string(content))
	return err
}

// container appends a pointer, interface, map, slice or array.
func (w *writer) container(v reflect.Value) error {
	if v.Kind() != reflect.Array && v.IsNil() {
		w.buf = append(w.buf, markNil)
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
		w.buf = append(w.buf, markPointer)
		return w.value(v.Elem())
	case reflect.Interface:
		return w.typed(v.Elem())
	case reflect.Map:
		return w.pairs(v)
	}
	if v.Type().Elem().Kind() == reflect.Uint8 {
		w.buf = append(w.buf, markBytes)
		w.text(string(addressable(v).Bytes()))
		return nil
	}
	w.buf = binary.AppendUvarint(append(w.buf, markList), uint64(v.Len()))
	for i := range v.Len() {
		if err := w.value(v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) pairs(v reflect.Value) error {
	w.buf = binary.AppendUvarint(append(w.buf, markMap), uint64(v.Len()))
	for each := v.MapRange(); each.Next(); {
		if err := errors.Join(w.value(each.Key()), w.value(each.Value())); err != nil {
			return err
		}
	}
	return nil
}

// typed appends the dynamic value of an interface.
func (w *writer) typed(v reflect.Value) error {
	switch v.Type() {
	case reflect.TypeFor[int](), reflect.TypeFor[string](), reflect.TypeFor[float64](), reflect.TypeFor[bool]():
		return w.value(v) // the marker implies the type; see impliedType
	}
	if name := w.types.names.describe(v.Type()); name != "" {
		w.buf = append(w.buf, markTyped)
		w.text(name)
		return w.value(v)
	}
	name, payload, err := w.types.Encode(v.Interface())
	if err != nil {
		return err
	}
	w.buf = append(w.buf, markMessage)
	w.text(name)
	w.text(string(payload))
	return nil
}

// fields appends the nonzero fields of v that JSON omits or that include selects.
func (w *writer) fields(v reflect.Value, include func(field, reflect.Value) bool) error {
	for _, hidden := range []bool{false, true} { // stored payloads have this order
		for _, f := range w.types.shapes.of(v.Type()).fields {
			inside := v.Field(f.index)
			if f.hidden != hidden || inside.IsZero() || !hidden && !include(f, inside) {
				continue
			}
			if err := w.field(f, reveal(inside)); err != nil {
				return fmt.Errorf("field %s of %v: %w", f.name, v.Type(), err)
			}
		}
	}
	w.text("")
	return nil
}

func (w *writer) field(f field, v reflect.Value) error {
	w.text(f.name)
	begin := len(w.buf) + 4
	w.buf = append(w.buf, 0, 0, 0, 0)
	err := w.value(v)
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

// reveal makes the field v of an addressable struct accessible, even if it is unexported.
func reveal(v reflect.Value) reflect.Value {
	if v.CanInterface() {
		return v
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}
