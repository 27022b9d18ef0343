// Package codec is the exercise Codec.
package codec

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// Version is the first byte of each message.
const Version = 1

var (
	// ErrUnknownType reports that a type is not registered.
	ErrUnknownType = errors.New("codec: unknown type")
	// ErrVersion reports that a message uses a different format version.
	ErrVersion = errors.New("codec: unsupported version")
)

// Codec converts values of one type to and from bytes.
type Codec struct {
	Type      reflect.Type
	Marshal   func(value any) ([]byte, error)
	Unmarshal func(data []byte) (any, error)
}

// JSON returns a Codec that encodes values of example's type as JSON.
func JSON(example any) Codec {
	t := reflect.TypeOf(example)
	return Codec{Type: t, Marshal: json.Marshal, Unmarshal: func(data []byte) (any, error) {
		value := reflect.New(t)
		err := json.Unmarshal(data, value.Interface())
		return value.Elem().Interface(), err
	}}
}

type entry struct {
	name string
	Codec
}

// Registry stores its entries in a slice.
type Registry struct{ entries []entry }

// New returns an empty Registry.
func New() *Registry { return new(Registry) }

func (r *Registry) find(is func(e entry) bool) *entry {
	if i := slices.IndexFunc(r.entries, is); i >= 0 {
		return &r.entries[i]
	}
	return nil
}

// Register appends an entry.
func (r *Registry) Register(name string, c Codec) error {
	if len(name) == 0 || len(name) >= 256 {
		return errors.New("invalid name")
	}
	if e := r.find(func(e entry) bool { return e.name == name || e.Type == c.Type }); e != nil {
		return fmt.Errorf("%s is already registered", e.name)
	}
	r.entries = append(r.entries, entry{name, c})
	return nil
}

// Encode writes the version, the length of the name, the name, and the value.
func (r *Registry) Encode(message any) ([]byte, error) {
	e := r.find(func(e entry) bool { return e.Type == reflect.TypeOf(message) })
	if e == nil {
		return nil, fmt.Errorf("%w %T", ErrUnknownType, message)
	}
	value, err := e.Marshal(message)
	if err != nil {
		return nil, err
	}
	data := binary.AppendUvarint([]byte{Version}, uint64(len(e.name)))
	return append(append(data, e.name...), value...), nil
}

// Decode parses the format that Encode writes.
func (r *Registry) Decode(data []byte) (any, error) {
	if len(data) == 0 {
		return nil, errors.New("nothing")
	}
	if data[0] != Version {
		return nil, ErrVersion
	}
	length, n := binary.Uvarint(data[1:])
	rest := data[1+max(n, 0):]
	if n <= 0 || uint64(len(rest)) < length {
		return nil, errors.New("too short")
	}
	e := r.find(func(e entry) bool { return e.name == string(rest[:length]) })
	if e == nil {
		return nil, fmt.Errorf("%w %q", ErrUnknownType, rest[:length])
	}
	return e.Unmarshal(rest[length:])
}
