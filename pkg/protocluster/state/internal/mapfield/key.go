package mapfield

import (
	"encoding"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file converts keys to and from text, by the rules that encoding/json has for the keys of a map.

// CheckKeyType returns an error unless the keys of type t can be stored and loaded.
func CheckKeyType(t reflect.Type) error {
	zero := reflect.Zero(t)
	marshals := t.Kind() != reflect.String && t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
	unmarshals := reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
	isStringOrInteger := t.Kind() == reflect.String || zero.CanInt() || zero.CanUint()
	if marshals && unmarshals || !marshals && isStringOrInteger {
		return nil
	}
	return fmt.Errorf("keys of type %v can't be stored; use a string, an integer, or a type with MarshalText and UnmarshalText", t)
}

// FormatKey returns the text of key.
func FormatKey(key reflect.Value) (string, error) {
	if key.Kind() == reflect.String {
		return key.String(), nil
	}
	if m, ok := reflect.TypeAssert[encoding.TextMarshaler](key); ok {
		text, err := m.MarshalText()
		return string(text), err
	}

	switch {
	case key.CanInt():
		return strconv.FormatInt(key.Int(), 10), nil
	case key.CanUint():
		return strconv.FormatUint(key.Uint(), 10), nil
	}
	return "", CheckKeyType(key.Type())
}

// ParseKey is the inverse of FormatKey. It sets key, which must be addressable.
func ParseKey(text string, key reflect.Value) error {
	if u, ok := reflect.TypeAssert[encoding.TextUnmarshaler](key.Addr()); ok {
		return u.UnmarshalText([]byte(text))
	}

	switch {
	case key.Kind() == reflect.String:
		key.SetString(text)
		return nil
	case key.CanInt():
		n, err := strconv.ParseInt(text, 10, key.Type().Bits())
		key.SetInt(n)
		return err
	case key.CanUint():
		n, err := strconv.ParseUint(text, 10, key.Type().Bits())
		key.SetUint(n)
		return err
	}
	return CheckKeyType(key.Type())
}

// respell returns the text of the key of type t that text stands for. The two differ if text is, for example, "007".
func respell(t reflect.Type, text string) (string, error) {
	if t == reflect.TypeFor[string]() {
		return text, nil
	}
	key := reflect.New(t).Elem()
	if err := ParseKey(text, key); err != nil {
		return "", fmt.Errorf("key %.100q: %w", text, err)
	}
	return FormatKey(key)
}

// checkKey returns an error unless a row can hold the key of type t with the given text.
func checkKey(t reflect.Type, text string) error {
	switch {
	case len(text) > grains.MaxMapKeyBytes:
		return fmt.Errorf("%w: %.100q... has %d bytes, but the limit is %d; use its hash instead",
			grains.ErrInvalidMapKey, text, len(text), grains.MaxMapKeyBytes)
	case !utf8.ValidString(text), strings.ContainsRune(text, 0):
		return fmt.Errorf("%w: %.100q is not valid UTF-8, or has a NUL byte; encode it, for example in hexadecimal",
			grains.ErrInvalidMapKey, text)
	}

	loaded, err := respell(t, text)
	if err == nil && loaded != text {
		return fmt.Errorf("key %.100q would load as %.100q; make UnmarshalText of %v restore the key", text, loaded, t)
	}
	return err
}
