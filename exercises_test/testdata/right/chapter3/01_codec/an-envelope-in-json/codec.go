// Package codec is the exercise Codec.
package codec

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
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

// Registry stores codecs by name.
type Registry struct{ codecs map[string]Codec }

type envelope struct{ Name, Body []byte }

// New returns an empty Registry.
func New() *Registry { return &Registry{make(map[string]Codec)} }

func (r *Registry) nameOf(t reflect.Type) string {
	for name, c := range r.codecs {
		if c.Type == t {
			return name
		}
	}
	return ""
}

// Register adds a codec.
func (r *Registry) Register(name string, c Codec) error {
	const longest = 255
	if _, taken := r.codecs[name]; taken || name == "" || len(name) > longest || r.nameOf(c.Type) != "" {
		return fmt.Errorf("%q and %v cannot be registered", name, c.Type)
	}
	r.codecs[name] = c
	return nil
}

// Encode wraps the value in a JSON envelope.
func (r *Registry) Encode(message any) ([]byte, error) {
	name := r.nameOf(reflect.TypeOf(message))
	if name == "" {
		return nil, fmt.Errorf("%T is not registered: %w", message, ErrUnknownType)
	}
	body, err := r.codecs[name].Marshal(message)
	if err != nil {
		return nil, err
	}
	data, err := json.Marshal(envelope{[]byte(name), body})
	return append([]byte{Version}, data...), err
}

// Decode unwraps the envelope.
func (r *Registry) Decode(data []byte) (any, error) {
	switch {
	case len(data) == 0:
		return nil, errors.New("empty input")
	case data[0] != Version:
		return nil, fmt.Errorf("%d: %w", data[0], ErrVersion)
	}
	var e envelope
	if err := json.Unmarshal(data[1:], &e); err != nil {
		return nil, err
	}
	if c, ok := r.codecs[string(e.Name)]; ok {
		return c.Unmarshal(e.Body)
	}
	return nil, ErrUnknownType
}
