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

var errShort = errors.New("unexpected end of data")

// exactReader decodes exactly encoded values from the untrusted input p. It never
// allocates much more than the size of p.
type exactReader struct {
	types *Types
	input []byte
	depth int

	changes *fieldChanges // nil unless it looks for a renamed field
}

func (r *exactReader) take(n uint64) ([]byte, error) {
	if n > uint64(len(r.input)) {
		return nil, errShort
	}
	taken := r.input[:n]
	r.input = r.input[n:]
	return taken, nil
}

func (r *exactReader) readUvarint() (uint64, error) {
	v, n := binary.Uvarint(r.input)
	if n <= 0 {
		return 0, errShort
	}
	r.input = r.input[n:]
	return v, nil
}

func (r *exactReader) readText() ([]byte, error) {
	n, err := r.readUvarint()
	if err != nil {
		return nil, err
	}
	return r.take(n)
}

// readValue decodes into v, which must be settable.
func (r *exactReader) readValue(v reflect.Value) error {
	r.depth++
	if r.depth > maxNesting {
		return errors.New("the value is nested too deeply")
	}
	defer func() { r.depth-- }()
	tag, err := r.take(1)
	if err != nil {
		return err
	}
	if t := impliedType(tag[0]); t != nil && v.Kind() == reflect.Interface && v.NumMethod() == 0 {
		dynamic := reflect.New(t).Elem()
		err = r.readData(tag[0], dynamic)
		v.Set(dynamic)
		return err
	}
	return r.readData(tag[0], v)
}

// impliedType returns the dynamic type that mark implies in an interface, or nil.
func impliedType(tag byte) reflect.Type {
	switch tag {
	case tagInt:
		return reflect.TypeFor[int]()
	case tagBytes:
		return reflect.TypeFor[string]()
	case tagFloat:
		return reflect.TypeFor[float64]()
	case tagTrue, tagFalse:
		return reflect.TypeFor[bool]()
	}
	return nil
}

// readData decodes the data that follows mark into v.
func (r *exactReader) readData(tag byte, v reflect.Value) error {
	switch tag {
	case tagNil:
		v.SetZero()
		return nil
	case tagFalse, tagTrue, tagInt, tagUint, tagFloat, tagComplex:
		return r.readScalar(tag, v)
	case tagBytes:
		return r.readBytes(v)
	case tagPointer:
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				v.Set(reflect.New(v.Type().Elem()))
			}
			return r.readValue(v.Elem())
		}
	case tagStruct:
		if v.Kind() == reflect.Struct {
			return r.readFields(v)
		}
	case tagList, tagMap:
		return r.readListOrMap(tag, v)
	case tagTyped, tagMessage:
		if v.Kind() == reflect.Interface {
			return r.readDynamic(tag, v)
		}
	}
	return mismatch(tag, v)
}

func mismatch(tag byte, v reflect.Value) error {
	return fmt.Errorf("cannot decode marker %q into %v: wrong type or out of range", tag, v.Type())
}

// readScalar decodes a number or boolean. It converts between signed and unsigned integers if
// the value fits.
func (r *exactReader) readScalar(tag byte, v reflect.Value) (err error) {
	switch tag {
	case tagFalse, tagTrue:
		if v.Kind() == reflect.Bool {
			v.SetBool(tag == tagTrue)
			return nil
		}
	case tagInt:
		n, size := binary.Varint(r.input)
		if size <= 0 {
			return errShort
		}
		r.input = r.input[size:]
		if v.CanInt() && !v.OverflowInt(n) {
			v.SetInt(n)
			return nil
		} else if v.CanUint() && n >= 0 && !v.OverflowUint(uint64(n)) {
			v.SetUint(uint64(n))
			return nil
		}
	case tagUint:
		n, err := r.readUvarint()
		if err != nil {
			return err
		}
		if v.CanUint() && !v.OverflowUint(n) {
			v.SetUint(n)
			return nil
		} else if v.CanInt() && n <= math.MaxInt64 && !v.OverflowInt(int64(n)) {
			v.SetInt(int64(n))
			return nil
		}
	case tagFloat, tagComplex:
		return r.readFloat(tag, v)
	}
	return mismatch(tag, v)
}

func (r *exactReader) readFloat(tag byte, v reflect.Value) error {
	bits, err := r.take(map[byte]uint64{tagFloat: 8, tagComplex: 16}[tag])
	switch {
	case err != nil:
		return err
	case tag == tagFloat && v.CanFloat():
		v.SetFloat(math.Float64frombits(binary.LittleEndian.Uint64(bits)))
	case tag == tagComplex && v.CanComplex():
		v.SetComplex(complex(math.Float64frombits(binary.LittleEndian.Uint64(bits)), math.Float64frombits(binary.LittleEndian.Uint64(bits[8:]))))
	default:
		return mismatch(tag, v)
	}
	return nil
}

// readBytes decodes a string, a byte sequence, or a custom or protobuf encoding.
func (r *exactReader) readBytes(v reflect.Value) error {
	content, err := r.readText()
	if err != nil {
		return err
	}
	switch shape := r.types.shapes.of(v.Type()); {
	case shape.form == ownJSON:
		if err := stablejson.Unmarshal(content, v.Addr().Interface()); err != nil || shape.timeField == nil {
			return err
		}
		return r.types.restoreZone(v.FieldByIndex(shape.timeField), content)
	case shape.form == protobuf:
		return proto.UnmarshalOptions{RecursionLimit: maxProtoDepth}.Unmarshal(content, v.Addr().Interface().(proto.Message))
	case v.Kind() == reflect.String:
		v.SetString(string(content))
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		v.Set(reflect.MakeSlice(v.Type(), len(content), len(content)))
		copy(v.Bytes(), content)
	case v.Kind() == reflect.Array && v.Type().Elem().Kind() == reflect.Uint8 && v.Len() == len(content):
		copy(v.Bytes(), content)
	default:
		return mismatch(tagBytes, v)
	}
	return nil
}

func (r *exactReader) readFields(v reflect.Value) error {
	shape := r.types.shapes.of(v.Type())
	var names []string // only for r.changes
	for {
		name, err := r.readText()
		if err != nil || len(name) == 0 {
			r.changes.compareExact(v.Type(), shape, names)
			return err
		}
		if r.changes != nil {
			names = append(names, string(name))
		}
		size, err := r.take(4)
		if err != nil {
			return err
		}
		content, err := r.take(uint64(binary.LittleEndian.Uint32(size)))
		if err != nil {
			return err
		}
		for _, f := range shape.fields {
			if f.name != string(name) || f.hidden && (f.processLocal || shape.hasLock || shape.form == protobuf) {
				continue // another field, or one that peers must not set
			}
			fieldValue := accessible(v.Field(f.index))
			fieldValue.SetZero()
			fieldReader := exactReader{types: r.types, input: content, depth: r.depth, changes: r.changes}
			if err := fieldReader.readValue(fieldValue); err != nil {
				return fmt.Errorf("field %s of %v: %w", f.name, v.Type(), err)
			}
		}
	}
}

// readListOrMap decodes a list or map. It allocates as elements arrive instead of trusting the
// declared length.
func (r *exactReader) readListOrMap(tag byte, v reflect.Value) error {
	length, err := r.readUvarint()
	switch {
	case err != nil:
		return err
	case length > uint64(len(r.input)):
		return errShort
	case tag == tagMap && v.Kind() == reflect.Map:
		return r.readMap(int(length), v)
	case tag == tagList && v.Kind() == reflect.Array && uint64(v.Len()) == length:
	case tag == tagList && v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	default:
		return mismatch(tag, v)
	}
	for i := range int(length) {
		if v.Kind() == reflect.Slice {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		}
		if err := r.readValue(v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (r *exactReader) readMap(length int, v reflect.Value) error {
	v.Set(reflect.MakeMap(v.Type()))
	for range length {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		if err := r.readValue(key); err != nil {
			return err
		}
		if err := r.readValue(value); err != nil {
			return err
		}
		v.SetMapIndex(key, value)
	}
	return nil
}

// readDynamic decodes the dynamic value of an interface.
func (r *exactReader) readDynamic(tag byte, v reflect.Value) error {
	name, err := r.readText()
	if err != nil {
		return err
	}
	var dynamic reflect.Value
	if tag == tagTyped {
		t := r.types.names.typeOf(string(name))
		if t == nil {
			return Fault(ErrUnknownType, "type %.200q is unknown to the receiving node; add it to remote.WithTypes there", name)
		}
		dynamic = reflect.New(t).Elem()
		err = r.readValue(dynamic)
	} else if payload, textErr := r.readText(); textErr != nil {
		return textErr
	} else {
		var message any
		message, err = r.types.Decode(string(name), payload)
		dynamic = reflect.ValueOf(message)
	}
	switch {
	case err != nil:
		return err
	case !dynamic.IsValid() || !dynamic.Type().AssignableTo(v.Type()):
		return mismatch(tag, v)
	}
	v.Set(dynamic)
	return nil
}
