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
	p     []byte
	depth int

	changes *fieldChanges // nil unless it looks for a renamed field
}

func (r *exactReader) take(n uint64) ([]byte, error) {
	if n > uint64(len(r.p)) {
		return nil, errShort
	}
	taken := r.p[:n]
	r.p = r.p[n:]
	return taken, nil
}

func (r *exactReader) count() (uint64, error) {
	v, n := binary.Uvarint(r.p)
	if n <= 0 {
		return 0, errShort
	}
	r.p = r.p[n:]
	return v, nil
}

func (r *exactReader) text() ([]byte, error) {
	n, err := r.count()
	if err != nil {
		return nil, err
	}
	return r.take(n)
}

// value decodes into v, which must be settable.
func (r *exactReader) value(v reflect.Value) error {
	r.depth++
	if r.depth > maxNesting {
		return errors.New("the value is nested too deeply")
	}
	defer func() { r.depth-- }()
	mark, err := r.take(1)
	if err != nil {
		return err
	}
	if t := impliedType(mark[0]); t != nil && v.Kind() == reflect.Interface && v.NumMethod() == 0 {
		inside := reflect.New(t).Elem()
		err = r.marked(mark[0], inside)
		v.Set(inside)
		return err
	}
	return r.marked(mark[0], v)
}

// impliedType returns the dynamic type that mark implies in an interface, or nil.
func impliedType(mark byte) reflect.Type {
	switch mark {
	case markInt:
		return reflect.TypeFor[int]()
	case markBytes:
		return reflect.TypeFor[string]()
	case markFloat:
		return reflect.TypeFor[float64]()
	case markTrue, markFalse:
		return reflect.TypeFor[bool]()
	}
	return nil
}

// marked decodes the data that follows mark into v.
func (r *exactReader) marked(mark byte, v reflect.Value) error {
	switch mark {
	case markNil:
		v.SetZero()
		return nil
	case markFalse, markTrue, markInt, markUint, markFloat, markComplex:
		return r.scalar(mark, v)
	case markBytes:
		return r.bytes(v)
	case markPointer:
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				v.Set(reflect.New(v.Type().Elem()))
			}
			return r.value(v.Elem())
		}
	case markStruct:
		if v.Kind() == reflect.Struct {
			return r.fields(v)
		}
	case markList, markMap:
		return r.listOrMap(mark, v)
	case markTyped, markMessage:
		if v.Kind() == reflect.Interface {
			return r.typed(mark, v)
		}
	}
	return mismatch(mark, v)
}

func mismatch(mark byte, v reflect.Value) error {
	return fmt.Errorf("cannot decode marker %q into %v: wrong type or out of range", mark, v.Type())
}

// scalar decodes a number or boolean. It converts between signed and unsigned integers if
// the value fits.
func (r *exactReader) scalar(mark byte, v reflect.Value) (err error) {
	switch mark {
	case markFalse, markTrue:
		if v.Kind() == reflect.Bool {
			v.SetBool(mark == markTrue)
			return nil
		}
	case markInt:
		n, size := binary.Varint(r.p)
		if size <= 0 {
			return errShort
		}
		r.p = r.p[size:]
		if v.CanInt() && !v.OverflowInt(n) {
			v.SetInt(n)
			return nil
		} else if v.CanUint() && n >= 0 && !v.OverflowUint(uint64(n)) {
			v.SetUint(uint64(n))
			return nil
		}
	case markUint:
		n, err := r.count()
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
	case markFloat, markComplex:
		return r.float(mark, v)
	}
	return mismatch(mark, v)
}

func (r *exactReader) float(mark byte, v reflect.Value) error {
	p, err := r.take(map[byte]uint64{markFloat: 8, markComplex: 16}[mark])
	switch {
	case err != nil:
		return err
	case mark == markFloat && v.CanFloat():
		v.SetFloat(math.Float64frombits(binary.LittleEndian.Uint64(p)))
	case mark == markComplex && v.CanComplex():
		v.SetComplex(complex(math.Float64frombits(binary.LittleEndian.Uint64(p)), math.Float64frombits(binary.LittleEndian.Uint64(p[8:]))))
	default:
		return mismatch(mark, v)
	}
	return nil
}

// bytes decodes a string, a byte sequence, or a custom or protobuf encoding.
func (r *exactReader) bytes(v reflect.Value) error {
	p, err := r.text()
	if err != nil {
		return err
	}
	switch sh := r.types.shapes.of(v.Type()); {
	case sh.form == ownJSON:
		if err := stablejson.Unmarshal(p, v.Addr().Interface()); err != nil || sh.time == nil {
			return err
		}
		return r.types.restoreZone(v.FieldByIndex(sh.time), p)
	case sh.form == protobuf:
		return proto.UnmarshalOptions{RecursionLimit: maxDepth}.Unmarshal(p, v.Addr().Interface().(proto.Message))
	case v.Kind() == reflect.String:
		v.SetString(string(p))
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		v.Set(reflect.MakeSlice(v.Type(), len(p), len(p)))
		copy(v.Bytes(), p)
	case v.Kind() == reflect.Array && v.Type().Elem().Kind() == reflect.Uint8 && v.Len() == len(p):
		copy(v.Bytes(), p)
	default:
		return mismatch(markBytes, v)
	}
	return nil
}

func (r *exactReader) fields(v reflect.Value) error {
	sh := r.types.shapes.of(v.Type())
	var names []string // only for r.changes
	for {
		name, err := r.text()
		if err != nil || len(name) == 0 {
			r.changes.compareExact(v.Type(), sh, names)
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
		for _, f := range sh.fields {
			if f.name != string(name) || f.hidden && (f.processLocal || sh.locked || sh.form == protobuf) {
				continue // another field, or one that peers must not set
			}
			inside := reveal(v.Field(f.index))
			inside.SetZero()
			one := exactReader{types: r.types, p: content, depth: r.depth, changes: r.changes}
			if err := one.value(inside); err != nil {
				return fmt.Errorf("field %s of %v: %w", f.name, v.Type(), err)
			}
		}
	}
}

// listOrMap decodes a list or map. It allocates as elements arrive instead of trusting the
// declared length.
func (r *exactReader) listOrMap(mark byte, v reflect.Value) error {
	n, err := r.count()
	switch {
	case err != nil:
		return err
	case n > uint64(len(r.p)):
		return errShort
	case mark == markMap && v.Kind() == reflect.Map:
		return r.pairs(int(n), v)
	case mark == markList && v.Kind() == reflect.Array && uint64(v.Len()) == n:
	case mark == markList && v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	default:
		return mismatch(mark, v)
	}
	for i := range int(n) {
		if v.Kind() == reflect.Slice {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		}
		if err := r.value(v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (r *exactReader) pairs(n int, v reflect.Value) error {
	v.Set(reflect.MakeMap(v.Type()))
	for range n {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		if err := r.value(key); err != nil {
			return err
		}
		if err := r.value(value); err != nil {
			return err
		}
		v.SetMapIndex(key, value)
	}
	return nil
}

// typed decodes the dynamic value of an interface.
func (r *exactReader) typed(mark byte, v reflect.Value) error {
	name, err := r.text()
	if err != nil {
		return err
	}
	var inside reflect.Value
	if mark == markTyped {
		t := r.types.names.find(string(name))
		if t == nil {
			return Fault(ErrUnknownType, "type %.200q is unknown to the receiving node; add it to remote.WithTypes there", name)
		}
		inside = reflect.New(t).Elem()
		err = r.value(inside)
	} else if payload, textErr := r.text(); textErr != nil {
		return textErr
	} else {
		var message any
		message, err = r.types.Decode(string(name), payload)
		inside = reflect.ValueOf(message)
	}
	switch {
	case err != nil:
		return err
	case !inside.IsValid() || !inside.Type().AssignableTo(v.Type()):
		return mismatch(mark, v)
	}
	v.Set(inside)
	return nil
}
