package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// A Type describes how values of type T are stored. T should be a non-pointer type, such as
// Account. Values are encoded with encoding/json, or with protojson if T is a protobuf
// message. Unexported fields, fields tagged `json:"-"` and unknown protobuf fields are not
// stored.
//
// A save fails if the value would load differently, for example because an interface field
// holds an int that would load as a float64. This check decodes the value again, and is
// skipped for types that are known to be safe.
//
// Loading fails if the stored value has a field that T lacks, so a change to T never loses
// data silently. To rename or remove a field, raise Version and add a Lift function. During
// a rolling update, add a field in two releases: first declare it with omitzero, then start
// using it. Lower allows the same two steps for a new Version.
//
// A stored value keeps its version until it is next modified. The zero value is not stored,
// so it must mean the same in every version.
type Type[T any] struct {
	// Version is the current version of T's stored form, starting at 1. Zero means 1.
	// Values written with a newer version cannot be loaded.
	Version int
	// Lift upgrades data stored with an older version into t, which is the zero value. It
	// may be nil, the default, if there are no older versions.
	Lift func(version int, data []byte, t *T) error
	// Lower, if set, downgrades t to the previous version, and its result is stored in place
	// of t. This lets members running the previous release read the value, and makes a
	// rollback possible. Lift must be able to restore t from the result. Remove Lower once
	// all members support Version. By default, the current version is stored.
	Lower func(t *T) any
	// Manual disables automatic saving. Changes are saved only by calls to Save. The default is
	// to save after every handler.
	Manual bool
	// Variants lists the concrete types of an interface type T, by mapping a name to a value
	// of each type. A value is stored as {"name": value}, so names must not change. It is
	// loaded as a pointer if the listed value is a pointer. By default, no names are stored.
	Variants map[string]T
	// EnumNumbers stores the enums of a protobuf message as numbers, so that a program can load
	// and keep a value that was added after it was built. By default they are stored as names,
	// and an unknown name fails the load. Both forms are always read. Enums inside a Go struct
	// are stored as numbers either way.
	EnumNumbers bool
}

// A codec is a Type without its type parameter. Its methods take and return a *T.
type codec struct {
	encoder

	name     string
	version  int
	fresh    func() any
	lift     func(version int, data []byte) (any, error)
	lower    func(v any) any
	variants *variants // nil unless T has variants
	zero     []byte    // encoding of the zero value
	risk     risk
	exact    bool // see loadsExactly
	structs  structCache
}

func (t Type[T]) codec() (*codec, error) {
	typ := reflect.TypeFor[T]()
	c := &codec{name: typ.String(), version: max(t.Version, 1), fresh: func() any { return new(T) }}
	c.enumNumbers = t.EnumNumbers
	switch {
	case t.Lower != nil && (t.Version < 2 || t.Lift == nil):
		return nil, fmt.Errorf("%s has a Lower function, which requires a Lift function and a Version of 2 or more", c.name)
	case t.Version < 0:
		return nil, fmt.Errorf("%s has version %d; versions start at 1", c.name, t.Version)
	case opaque(typ):
		return nil, fmt.Errorf("%s %w", c.name, errOpaque)
	}
	if t.Lift != nil {
		c.lift = func(version int, data []byte) (any, error) {
			v := new(T)
			return v, t.Lift(version, data, v)
		}
	}
	if t.Lower != nil {
		c.lower = func(v any) any { return t.Lower(v.(*T)) }
	}
	var err error
	if len(t.Variants) == 0 {
		c.risk, c.exact = riskOf(typ), t.Lower == nil && loadsExactly(typ)
	} else if c.variants, c.risk, err = newVariants(t.Variants); err != nil {
		return nil, fmt.Errorf("%s: %w", c.name, err)
	}
	if c.zero, err = c.encode(c.fresh()); err != nil {
		return nil, fmt.Errorf("%s cannot be stored: %w", c.name, err)
	}
	return c, nil
}

var errOpaque = errors.New("has no exported fields, so nothing would be stored; export its fields")

// convert returns the pointer v as a *T. It returns nil if v is nil, or points to neither a
// T nor a variant.
func (c *codec) convert(v any) any {
	p, t := reflect.ValueOf(v), c.fresh()
	switch {
	case p.IsNil():
		return nil
	case p.Type() == reflect.TypeOf(t):
		if e := p.Elem(); c.variants == nil || e.IsNil() {
			return v
		}
		p = p.Elem().Elem()
	}
	if c.variants == nil || !c.variants.set(t, p) {
		return nil
	}
	return t
}

// encode returns the JSON for v in the current version. Equal values have equal encodings.
func (c *codec) encode(v any) ([]byte, error) {
	if c.variants != nil {
		return c.variants.encode(c.encoder, v)
	}
	return c.marshal(v)
}

// state is like store, but returns the zero Value, which deletes the state, if v is zero.
func (c *codec) state(v any, data []byte) (Value, error) {
	if bytes.Equal(data, c.zero) {
		return Value{}, c.verifyUnchanged(v, data)
	}
	return c.store(v, data)
}

// value encodes v for storage, even if it is the zero value.
func (c *codec) value(v any) (Value, error) {
	data, err := c.encode(v)
	if err != nil {
		return Value{}, err
	}
	return c.store(v, data)
}

// store returns the Value to store for v, whose encoding is data. It fails if that Value
// would not load as v.
func (c *codec) store(v any, data []byte) (Value, error) {
	if c.lower == nil {
		if c.risk == safe {
			return Value{Type: c.version, JSON: data}, nil
		}
		return Value{Type: c.version, JSON: data}, c.verify(v, data)
	}
	old := c.lower(v)
	switch is := reflect.ValueOf(old); {
	case !is.IsValid() || is.Kind() == reflect.Pointer && is.IsNil():
		return Value{}, fmt.Errorf("the result of Lower for %s is nil; return the whole value", c.name)
	case opaque(reflect.Indirect(is).Type()):
		return Value{}, fmt.Errorf("the result of Lower for %s %w", c.name, errOpaque)
	}
	data, err := c.marshal(old)
	var lifted any
	if err == nil {
		lifted, err = c.lift(c.version-1, data)
	}
	if err != nil {
		return Value{}, fmt.Errorf("the result of Lower for %s: %w", c.name, err)
	}
	if field, differs := c.compare(v, lifted); differs {
		return Value{}, fmt.Errorf("the result of Lower for %s loses data: Lift does not restore %.200s", c.name, field)
	}
	return Value{Type: c.version - 1, JSON: data}, nil
}

// verify returns an error if data, the encoding of v, does not decode as v.
func (c *codec) verify(v any, data []byte) error {
	got := c.fresh()
	err := c.decode(data, got)
	field, differs := c.compare(v, got) // after an error, this finds where decoding stopped
	switch {
	case err != nil:
		return fmt.Errorf("%.200s could not be loaded again: %w; %s", field, err, storableHint)
	case differs:
		return fmt.Errorf("%.200s would load as a different value; %s", field, storableHint)
	}
	return nil
}

const storableHint = "use a concrete type that JSON preserves, or for events of several types, set Type.Variants"

// verifyUnchanged is verify for an encoding that has been seen before. Only types with
// fields that JSON drops can have changed.
func (c *codec) verifyUnchanged(v any, data []byte) error {
	if c.risk < dropsFields {
		return nil
	}
	return c.verify(v, data)
}

// read decodes a stored value, upgrading it if necessary.
func (c *codec) read(v Value) (any, error) {
	switch {
	case v.JSON == nil:
		return c.fresh(), nil
	case v.Type < 1:
		return nil, fmt.Errorf("stored %s has no version; set its type column", c.name)
	case v.Type > c.version:
		return nil, fmt.Errorf("stored %s has version %d, but this program supports up to %d; run a newer release",
			c.name, v.Type, c.version)
	case v.Type < c.version && c.lift == nil:
		return nil, fmt.Errorf("stored %s has version %d, and there is no Lift function to upgrade it to %d", c.name, v.Type, c.version)
	case v.Type < c.version:
		lifted, err := c.lift(v.Type, v.JSON)
		if err != nil {
			return nil, fmt.Errorf("upgrade version %d of %s: %w", v.Type, c.name, err)
		}
		return lifted, nil
	}
	got := c.fresh()
	if err := c.decode(v.JSON, got); err != nil {
		return nil, fmt.Errorf("decode %s: %w; if the type has changed, raise its Version and add a Lift function", c.name, err)
	}
	return got, nil
}

// reloaded returns v as it would be after a save and a load. The argument data is the encoding of v, or nil if the
// caller has none. If v cannot be stored, which a journal allows, the result is v itself.
func (c *codec) reloaded(v any, data []byte) any {
	if c.exact {
		return v
	}
	stored := Value{Type: c.version, JSON: data}
	if data == nil || c.lower != nil {
		var err error
		if stored, err = c.value(v); err != nil {
			return v
		}
	}
	if loaded, err := c.read(stored); err == nil {
		return loaded
	}
	return v
}

func (c *codec) decode(data []byte, into any) error {
	if c.variants != nil {
		return c.variants.decode(data, into)
	}
	return unmarshal(data, into)
}

// An encoder holds the options for writing JSON.
type encoder struct{ enumNumbers bool }

// marshal encodes v deterministically.
func (e encoder) marshal(v any) ([]byte, error) {
	var text bytes.Buffer
	if m, ok := v.(proto.Message); ok {
		data, err := protojson.MarshalOptions{UseEnumNumbers: e.enumNumbers}.Marshal(m)
		if err == nil {
			err = json.Compact(&text, data) // protojson adds random whitespace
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
		return nil, errors.New("a string is not valid UTF-8 and would be corrupted; use []byte instead")
	}
	return data, nil
}

// hasInvalidUTF8 reports whether encoding/json replaced invalid bytes while producing data.
// It writes the replacement as an escape, but writes a genuine U+FFFD literally.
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
		data = data[i+2:] // an escape is at least two bytes long
	}
}

// unmarshal decodes data, rejecting unknown fields and trailing data.
func unmarshal(data []byte, into any) error {
	if m, ok := into.(proto.Message); ok {
		return protojson.Unmarshal(data, m)
	}
	r := json.NewDecoder(bytes.NewReader(data))
	r.DisallowUnknownFields()
	if err := r.Decode(into); err != nil {
		return err
	}
	if _, err := r.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the JSON value")
	}
	return nil
}
