// Package codec is the exercise Codec.
package codec

import (
	"bytes"
	"encoding/gob"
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

// Registry stores an encoder for each type and a decoder for each name.
type Registry struct {
	encode map[reflect.Type]func(message any) ([]byte, error)
	decode map[string]func(body []byte) (any, error)
}

type wire struct {
	Name string
	Body []byte
}

// New returns an empty Registry.
func New() *Registry {
	return &Registry{make(map[reflect.Type]func(any) ([]byte, error)), make(map[string]func([]byte) (any, error))}
}

// Register builds the encoder and the decoder.
func (r *Registry) Register(name string, c Codec) error {
	if n := len(name); n < 1 || n > 255 {
		return errors.New("name must be 1 to 255 bytes long")
	}
	if r.encode[c.Type] != nil || r.decode[name] != nil {
		return errors.New("already registered")
	}
	r.decode[name] = c.Unmarshal
	r.encode[c.Type] = func(message any) ([]byte, error) {
		body, err := c.Marshal(message)
		if err != nil {
			return nil, err
		}
		out := bytes.NewBuffer([]byte{Version})
		err = gob.NewEncoder(out).Encode(wire{name, body})
		return out.Bytes(), err
	}
	return nil
}

// Encode calls the encoder for the message's type.
func (r *Registry) Encode(message any) ([]byte, error) {
	if f := r.encode[reflect.TypeOf(message)]; f != nil {
		return f(message)
	}
	return nil, fmt.Errorf("%w: %v", ErrUnknownType, reflect.TypeOf(message))
}

// Decode calls the decoder for the message's name.
func (r *Registry) Decode(data []byte) (any, error) {
	in := bytes.NewReader(data)
	if version, err := in.ReadByte(); err != nil {
		return nil, err
	} else if version != Version {
		return nil, ErrVersion
	}
	var w wire
	if err := gob.NewDecoder(in).Decode(&w); err != nil {
		return nil, err
	}
	f := r.decode[w.Name]
	if f == nil {
		return nil, ErrUnknownType
	}
	return f(w.Body)
}
