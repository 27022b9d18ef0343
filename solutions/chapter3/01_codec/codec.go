// Package codec is the exercise Codec: serializing messages for other programs to read.
package codec

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// Version is the format version. It is the first byte of every encoded message.
const Version = 1

var (
	// ErrUnknownType reports that a type or a type name is not registered.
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

// Registry maps types to their names on the wire. Once all types have been registered,
// Encode and Decode may be called concurrently.
type Registry struct {
	codecs map[string]Codec
	names  map[reflect.Type]string
}

// New returns an empty Registry.
func New() *Registry {
	return &Registry{codecs: map[string]Codec{}, names: map[reflect.Type]string{}}
}

// An encoded message consists of the version, the length of the name, the name and the
// marshaled value.
const (
	headerSize = 2   // the version and the length
	maxNameLen = 255 // the length must fit in a byte
)

// Register registers c's type under name, which may be any string of 1 to 255 bytes. If
// the name or the type is already registered, Register returns an error and changes
// nothing.
func (r *Registry) Register(name string, c Codec) error {
	if name == "" || len(name) > maxNameLen {
		return fmt.Errorf("codec: name %q is %d bytes long, want 1 to %d", name, len(name), maxNameLen)
	}
	if other, taken := r.codecs[name]; taken {
		return fmt.Errorf("codec: name %q is already registered for %v", name, other.Type)
	}
	if other, known := r.names[c.Type]; known {
		return fmt.Errorf("codec: type %v is already registered as %q", c.Type, other)
	}
	r.codecs[name], r.names[c.Type] = c, name
	return nil
}

// Encode serializes message into a new slice. If the message's type is not registered,
// the error matches [ErrUnknownType] and names the type. If the Codec's Marshal function
// fails, Encode returns that error.
func (r *Registry) Encode(message any) ([]byte, error) {
	name, known := r.names[reflect.TypeOf(message)]
	if !known {
		return nil, fmt.Errorf("%w: %T; register it on both nodes", ErrUnknownType, message)
	}
	body, err := r.codecs[name].Marshal(message)
	if err != nil {
		return nil, fmt.Errorf("codec: encode %T: %w", message, err)
	}
	return slices.Concat([]byte{Version, byte(len(name))}, []byte(name), body), nil
}

// Decode deserializes a message produced by Encode. The error matches [ErrVersion] if
// data has a different format version, and [ErrUnknownType] if its type name is not
// registered. Any other malformed data is an error too.
func (r *Registry) Decode(data []byte) (any, error) {
	if len(data) > 0 && data[0] != Version {
		return nil, fmt.Errorf("%w: got %d, want %d", ErrVersion, data[0], Version)
	}
	if len(data) < headerSize || len(data) < headerSize+int(data[1]) {
		return nil, fmt.Errorf("codec: truncated message of %d bytes", len(data))
	}
	nameEnd := headerSize + int(data[1])
	name, body := string(data[headerSize:nameEnd]), data[nameEnd:]
	c, known := r.codecs[name]
	if !known {
		return nil, fmt.Errorf("%w: %q", ErrUnknownType, name)
	}
	return c.Unmarshal(body)
}
