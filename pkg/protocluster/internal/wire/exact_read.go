package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// An exactReader decodes the exact encoding, which is this package's binary format for the parts of a Go value that JSON would lose.
// In that format, each value is a tag byte, such as tagInt or tagStruct, followed by its data. exact.go lists the tags.
//
// The reader decodes into a value that may already hold the result of decoding JSON, and leaves alone the struct fields that its input
// doesn't mention. The input comes from another node, so it checks every tag against the Go type, and trusts no length.
type exactReader struct {
	types *Types
	input []byte // the bytes that have not been read
	depth int    // the number of values that are being decoded, one within the other

	// changes is normally nil. DecodeStored sets it, to learn how the fields in the input differ from those of the Go types.
	changes *fieldChanges
}

var errShort = errors.New("unexpected end of data")

// take consumes the next n bytes.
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

// readText reads a length, and then that many bytes.
func (r *exactReader) readText() ([]byte, error) {
	n, err := r.readUvarint()
	if err != nil {
		return nil, err
	}
	return r.take(n)
}

// readValue reads a tag and its data into v, which must be settable.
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

	isAny := v.Kind() == reflect.Interface && v.NumMethod() == 0
	if t := impliedType(tag[0]); isAny && t != nil {
		dynamic := reflect.New(t).Elem()
		err = r.readData(tag[0], dynamic)
		v.Set(dynamic)
		return err
	}
	return r.readData(tag[0], v)
}

// impliedType returns the type of a value that is sent for an interface with the given tag, and without a type name. Only four common
// types are sent that way. It returns nil for any other tag.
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

// readData decodes the data that follows tag into v. It fails if the tag doesn't suit the type of v.
func (r *exactReader) readData(tag byte, v reflect.Value) error {
	switch tag {
	case tagNil:
		v.SetZero()
		return nil
	case tagFalse, tagTrue:
		if v.Kind() == reflect.Bool {
			v.SetBool(tag == tagTrue)
			return nil
		}
	case tagInt:
		return r.readInt(v)
	case tagUint:
		return r.readUint(v)
	case tagFloat, tagComplex:
		return r.readFloat(tag, v)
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

// readInt decodes a signed integer. v may be unsigned, as after a change of the field's type, provided that the number fits.
func (r *exactReader) readInt(v reflect.Value) error {
	zigzag, err := r.readUvarint()
	switch n := protowire.DecodeZigZag(zigzag); {
	case err != nil:
		return err
	case v.CanInt() && !v.OverflowInt(n):
		v.SetInt(n)
	case v.CanUint() && n >= 0 && !v.OverflowUint(uint64(n)):
		v.SetUint(uint64(n))
	default:
		return mismatch(tagInt, v)
	}
	return nil
}

// readUint decodes an unsigned integer. v may be signed, provided that the number fits.
func (r *exactReader) readUint(v reflect.Value) error {
	n, err := r.readUvarint()
	switch {
	case err != nil:
		return err
	case v.CanUint() && !v.OverflowUint(n):
		v.SetUint(n)
	case v.CanInt() && n <= math.MaxInt64 && !v.OverflowInt(int64(n)):
		v.SetInt(int64(n))
	default:
		return mismatch(tagUint, v)
	}
	return nil
}

// readFloat decodes a floating-point number, or the two that make up a complex one.
func (r *exactReader) readFloat(tag byte, v reflect.Value) error {
	size := uint64(8)
	if tag == tagComplex {
		size = 16
	}
	data, err := r.take(size)
	floatAt := func(offset int) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(data[offset:])) }

	switch {
	case err != nil:
		return err
	case tag == tagFloat && v.CanFloat():
		v.SetFloat(floatAt(0))
	case tag == tagComplex && v.CanComplex():
		v.SetComplex(complex(floatAt(0), floatAt(8)))
	default:
		return mismatch(tag, v)
	}
	return nil
}

// readBytes decodes the text that follows tagBytes. The type of v determines what that contains.
func (r *exactReader) readBytes(v reflect.Value) error {
	content, err := r.readText()
	if err != nil {
		return err
	}

	switch shape := r.types.shapes.of(v.Type()); {
	case shape.form == ownJSON: // the type has JSON methods of its own
		if err := stablejson.Unmarshal(content, v.Addr().Interface()); err != nil || shape.timeField == nil {
			return err
		}
		// It is a time, and the name of its zone may follow the JSON.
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

// readFields decodes fields into the struct v, up to the empty name that ends them. Each consists of a name, a 4-byte length and a
// value. A field that v lacks is skipped.
func (r *exactReader) readFields(v reflect.Value) error {
	shape := r.types.shapes.of(v.Type())
	var names []string // collected only for r.changes
	for {
		name, err := r.readText()
		if err != nil || len(name) == 0 {
			r.changes.compareExact(v.Type(), shape, names) // does nothing if r.changes is nil
			return err
		}
		if r.changes != nil {
			names = append(names, string(name))
		}

		length, err := r.take(4)
		if err != nil {
			return err
		}
		content, err := r.take(uint64(binary.LittleEndian.Uint32(length)))
		if err != nil {
			return err
		}

		for _, f := range shape.fields {
			// A field that JSON omits is private to this process if it holds a channel or the like, if a lock may guard it, or if
			// it belongs to the protobuf library. Another node must not set it.
			protected := f.hidden && (f.processLocal || shape.hasLock || shape.form == protobuf)
			if f.name != string(name) || protected {
				continue
			}

			fieldValue := accessible(v.Field(f.index))
			fieldValue.SetZero() // discards what JSON has decoded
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
	case length > uint64(len(r.input)): // each element takes at least one byte
		return errShort
	case tag == tagMap && v.Kind() == reflect.Map:
		return r.readMap(int(length), v)
	case tag == tagList && v.Kind() == reflect.Array && uint64(v.Len()) == length: // its elements exist already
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
		key := reflect.New(v.Type().Key()).Elem()
		if err := r.readValue(key); err != nil {
			return err
		}
		value := reflect.New(v.Type().Elem()).Elem()
		if err := r.readValue(value); err != nil {
			return err
		}
		v.SetMapIndex(key, value)
	}
	return nil
}

// readDynamic decodes a type name and a value of that type into the interface v. After tagTyped, the value is in the exact encoding.
// After tagMessage, it is encoded like a whole message.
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
		if err := r.readValue(dynamic); err != nil {
			return err
		}
	} else {
		payload, err := r.readText()
		if err != nil {
			return err
		}
		message, err := r.types.Decode(string(name), payload)
		if err != nil {
			return err
		}
		dynamic = reflect.ValueOf(message)
	}

	if !dynamic.IsValid() || !dynamic.Type().AssignableTo(v.Type()) {
		return mismatch(tag, v)
	}
	v.Set(dynamic)
	return nil
}
