package state

import (
	"bytes"
	"crypto/sha256"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// Type says how values of type T are stored: as JSON, protobuf messages too, as
// package protojson writes them. T is a type such as Account, no pointer.
//
// A stored field that T does not know is an error and no loss, so whoever renames or
// removes one raises the Version and adds a Lift. For a field that is new, two steps
// avoid errors while members of the old program still run: first all learn the field,
// with omitzero, then it is used. A raised Version takes the same two steps, by Lower.
// What is only read stays in the version that it is stored in. What is empty is not stored:
// let an empty T mean the same in all versions.
type Type[T any] struct {
	// Version counts the forms that T has had, from 1 on; 0 means 1. What a newer
	// version has written is not read.
	Version int
	// Lift fills a T that is empty from what was stored in an older version. It may be
	// nil while there is none.
	Lift func(version int, data []byte, t *T) error
	// Lower returns all of t as the version before has it, and has that stored instead: so
	// members of the program before can read it, and it can come back. Leave Lower out once
	// all members know this Version. It needs a Lift, which reads what it makes.
	Lower func(t *T) any
	// Manual has nothing saved but by Save.
	Manual bool
}

// codec is a Type without its type: values are pointers to T.
type codec struct {
	name    string
	version int
	fresh   func() any
	lift    func(version int, data []byte) (any, error)
	lower   func(v any) any
	zero    []byte // how a fresh one is written
}

func (t Type[T]) codec() (*codec, error) {
	f := &codec{name: reflect.TypeFor[T]().String(), version: max(t.Version, 1), fresh: func() any { return new(T) }}
	if t.Lift != nil {
		f.lift = func(version int, data []byte) (any, error) {
			v := new(T)
			return v, t.Lift(version, data, v)
		}
	}
	if t.Lower != nil {
		f.lower = func(v any) any { return t.Lower(v.(*T)) }
	}
	if t.Lower != nil && (t.Version < 2 || t.Lift == nil) {
		return nil, fmt.Errorf("%s has a Lower, which makes the version before; give it a Version of 2 or more, and a Lift", f.name)
	}
	if t.Version < 0 {
		return nil, fmt.Errorf("%s has version %d; count from 1", f.name, t.Version)
	}
	if opaque(reflect.TypeFor[T]()) {
		return nil, fmt.Errorf("%s %w", f.name, errOpaque)
	}
	zero, err := f.write(f.fresh())
	if err != nil {
		return nil, fmt.Errorf("%s cannot be stored: %w", f.name, err)
	}
	f.zero = zero
	return f, nil
}

var errOpaque = errors.New("has no exported field, so nothing of it would be stored; begin its fields with capital letters")

// opaque reports whether t is a struct that package json finds nothing in.
func opaque(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t.NumField() == 0 {
		return false
	}
	for _, writer := range []reflect.Type{
		reflect.TypeFor[json.Marshaler](), reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[proto.Message](),
	} {
		if t.Implements(writer) || reflect.PointerTo(t).Implements(writer) {
			return false
		}
	}
	for f := range t.Fields() {
		if f.IsExported() || f.Anonymous {
			return false
		}
	}
	return true
}

// write returns v as JSON, the same for equal values.
func (f *codec) write(v any) ([]byte, error) {
	var text bytes.Buffer
	if m, ok := v.(proto.Message); ok {
		data, err := protojson.Marshal(m)
		if err == nil {
			err = json.Compact(&text, data) // protojson puts blanks in at random
		}
		return text.Bytes(), err
	}
	w := json.NewEncoder(&text)
	w.SetEscapeHTML(false)
	if err := w.Encode(v); err != nil {
		return nil, err
	}
	data := bytes.TrimSuffix(text.Bytes(), []byte("\n"))
	if hasInvalidUTF8(data) {
		return nil, errors.New("a string in it is not valid UTF-8, and would be stored as another; make it a []byte")
	}
	return data, nil
}

// hasInvalidUTF8 reports whether package json had to replace bytes of a string: it writes the
// replacement as \ufffd, and the same character of a valid string as it is.
func hasInvalidUTF8(data []byte) bool {
	const replaced = `\ufffd`
	for {
		i := bytes.IndexByte(data, '\\')
		switch {
		case i < 0:
			return false
		case bytes.HasPrefix(data[i:], []byte(replaced)):
			return true
		}
		data = data[i+2:] // an escape has two bytes at least
	}
}

// value returns a state to be stored; the zero Value if v is like a fresh one.
func (f *codec) value(v any) (Value, error) {
	data, err := f.write(v)
	if err != nil || bytes.Equal(data, f.zero) {
		return Value{}, err
	}
	return f.lowered(v, data)
}

// event returns an event to be stored, which may be empty.
func (f *codec) event(v any) (Value, error) {
	data, err := f.write(v)
	if err != nil {
		return Value{}, err
	}
	return f.lowered(v, data)
}

// lowered returns v, which data is written from, in the version that is stored.
func (f *codec) lowered(v any, data []byte) (Value, error) {
	if f.lower == nil {
		return Value{Type: f.version, JSON: data}, nil
	}
	old := f.lower(v)
	switch is := reflect.ValueOf(old); {
	case !is.IsValid() || is.Kind() == reflect.Pointer && is.IsNil():
		return Value{}, fmt.Errorf("what Lower makes of %s is nil; have it return all of the value", f.name)
	case opaque(reflect.Indirect(is).Type()):
		return Value{}, fmt.Errorf("what Lower makes of %s %w", f.name, errOpaque)
	}
	data, err := f.write(old)
	if err != nil {
		return Value{}, fmt.Errorf("what Lower makes of %s: %w", f.name, err)
	}
	return Value{Type: f.version - 1, JSON: data}, nil
}

// sum is by what a change of v is noticed: that of what v would be stored as now. The text
// that it was read from may be of another version, lack new fields, or be written by hand.
func (f *codec) sum(v any) ([32]byte, error) {
	now, err := f.value(v)
	return sha256.Sum256(now.JSON), err
}

// read returns what was stored.
func (f *codec) read(v Value) (any, error) {
	switch {
	case v.JSON == nil:
		return f.fresh(), nil
	case v.Type < 1:
		return nil, fmt.Errorf("it has no version of %s; set its type to the one that it is of", f.name)
	case v.Type > f.version:
		return nil, fmt.Errorf("it is version %d of %s, and this program knows %d; run the newer one", v.Type, f.name, f.version)
	case v.Type < f.version && f.lift == nil:
		return nil, fmt.Errorf("it is version %d of %s, and this program has no Lift to make a %d of it", v.Type, f.name, f.version)
	case v.Type < f.version:
		lifted, err := f.lift(v.Type, v.JSON)
		if err != nil {
			return nil, fmt.Errorf("version %d of %s: %w", v.Type, f.name, err)
		}
		return lifted, nil
	}
	got := f.fresh()
	if err := parse(v.JSON, got); err != nil {
		return nil, fmt.Errorf("it is no %s: %w; if that has changed, raise its Version and add a Lift", f.name, err)
	}
	return got, nil
}

func parse(data []byte, into any) error {
	if m, ok := into.(proto.Message); ok {
		return protojson.Unmarshal(data, m)
	}
	r := json.NewDecoder(bytes.NewReader(data))
	r.DisallowUnknownFields()
	if err := r.Decode(into); err != nil {
		return err
	}
	if _, err := r.Token(); !errors.Is(err, io.EOF) {
		return errors.New("more follows after it")
	}
	return nil
}
