// Package codec is the exercise Codec: serializing messages for other programs to read.
package codec

import (
	"encoding/json"
	"errors"
	"reflect"

	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
}

// New returns an empty Registry.
func New() *Registry {
	// Add your code here.
	return &Registry{}
}

// Register registers c's type under name, which may be any string of 1 to 255 bytes. If
// the name or the type is already registered, Register returns an error and changes
// nothing.
func (r *Registry) Register(name string, c Codec) error {
	return todo.Error("3.1")
}

// Encode serializes message into a new slice. If the message's type is not registered,
// the error matches [ErrUnknownType] and names the type. If the Codec's Marshal function
// fails, Encode returns that error.
func (r *Registry) Encode(message any) ([]byte, error) {
	return nil, todo.Error("3.1")
}

// Decode deserializes a message produced by Encode. The error matches [ErrVersion] if
// data has a different format version, and [ErrUnknownType] if its type name is not
// registered. Any other malformed data is an error too.
func (r *Registry) Decode(data []byte) (any, error) {
	return nil, todo.Error("3.1")
}
