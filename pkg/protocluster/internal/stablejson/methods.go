package stablejson

import (
	"cmp"
	"encoding"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
)

// This file makes encoding/json/v2 call the methods that wrote and read the stored data: MarshalJSON, MarshalText and their
// counterparts. It would prefer the newer methods AppendText, MarshalJSONTo and UnmarshalJSONFrom, even if a type only inherits
// them, as struct{ uuid.UUID } does.

//nolint:gochecknoglobals // constants
var (
	olderMarshalers = newOlderMarshalers(func(reflect.Value) bool { return false })

	olderUnmarshalers = jsonv2.WithUnmarshalers(jsonv2.JoinUnmarshalers(
		jsonv2.UnmarshalFromFunc(callUnmarshalJSON),
		jsonv2.UnmarshalFromFunc(callUnmarshalText)))
)

// marshalers returns the option that calls the older marshalers of the inspected value.
func (in *inspection) marshalers() jsonv2.Options {
	if !in.hasCopies {
		return olderMarshalers
	}
	addresses := in.addresses
	return newOlderMarshalers(func(v reflect.Value) bool { return dependsOnAddress(v.Type()) && !addresses[v.UnsafeAddr()] })
}

// newOlderMarshalers returns such an option. The function isCopy reports whether a value stands in for one that isn't addressable.
func newOlderMarshalers(isCopy func(reflect.Value) bool) jsonv2.Options {
	call := func(e *jsontext.Encoder, pointer any) error {
		v := reflect.ValueOf(pointer).Elem()
		return callOlderMarshaler(e, v, isCopy(v))
	}
	return jsonv2.WithMarshalers(jsonv2.JoinMarshalers(
		jsonv2.MarshalToFunc(func(e *jsontext.Encoder, pointer jsonv2.MarshalerTo) error { return call(e, pointer) }),
		jsonv2.MarshalToFunc(func(e *jsontext.Encoder, pointer encoding.TextAppender) error { return call(e, pointer) })))
}

// callOlderMarshaler encodes a value that has a newer method. It passes on a struct that has only the older one.
// A method with a pointer receiver doesn't apply to a copy.
func callOlderMarshaler(e *jsontext.Encoder, v reflect.Value, isCopy bool) error {
	if isStandard(v.Type()) {
		return errors.ErrUnsupported
	}
	if nameIsNext(e.StackIndex(e.StackDepth())) {
		name, err := keyText(v)
		return cmp.Or(err, e.WriteToken(jsontext.String(name)))
	}

	receiver := v.Addr()
	if isCopy {
		receiver = v
	}
	switch m := receiver.Interface().(type) {
	case json.Marshaler:
		return jsonv2.MarshalEncode(e, struct{ json.Marshaler }{m})
	case encoding.TextMarshaler:
		return jsonv2.MarshalEncode(e, struct{ encoding.TextMarshaler }{m})
	case jsonv2.MarshalerTo, encoding.TextAppender:
		return cmp.Or(CheckType(v.Type()), fmt.Errorf("only a pointer to %v has MarshalJSON or MarshalText; use one", v.Type()))
	}
	return errors.ErrUnsupported
}

// dependsOnAddress reports whether t has a newer marshaler, and its preferred older one has a pointer receiver.
func dependsOnAddress(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer || !hasNewerMarshaler(t) {
		return false
	}
	if implements[json.Marshaler](t) {
		return !t.Implements(reflect.TypeFor[json.Marshaler]())
	}
	return !isMarshaler(t)
}

// keyText returns the name under which a map has the key.
func keyText(key reflect.Value) (string, error) {
	m, ok := reflect.TypeAssert[encoding.TextMarshaler](key)
	switch {
	case key.Kind() == reflect.String:
		return key.String(), nil
	case !ok && key.CanInt():
		return strconv.FormatInt(key.Int(), 10), nil
	case !ok && key.CanUint():
		return strconv.FormatUint(key.Uint(), 10), nil
	case !ok && key.CanAddr(): // the actual key points to it
		return keyText(key.Addr())
	case !ok, key.Kind() == reflect.Pointer && key.IsNil():
		return "", nil
	}
	text, err := m.MarshalText()
	return string(text), err
}

// callUnmarshalJSON also decodes a map's key if that has UnmarshalText too, which encoding/json/v2 would call instead.
func callUnmarshalJSON(d *jsontext.Decoder, u json.Unmarshaler) error {
	if _, readsText := u.(encoding.TextUnmarshaler); !readsText && nameIsNext(d.StackIndex(d.StackDepth())) {
		return errors.ErrUnsupported
	}
	text, err := d.ReadValue()
	if err != nil {
		return err
	}
	return asFatal(u.UnmarshalJSON(text))
}

func callUnmarshalText(d *jsontext.Decoder, u encoding.TextUnmarshaler) error {
	if kind := d.PeekKind(); kind != '"' && kind != 'n' {
		mismatch := &json.UnmarshalTypeError{Value: kind.String(), Type: reflect.TypeOf(u)}
		return cmp.Or[error](d.SkipValue(), mismatch)
	}

	token, err := d.ReadToken()
	if err != nil || token.Kind() == 'n' {
		return err
	}
	return asFatal(u.UnmarshalText([]byte(token.String())))
}

// asFatal turns the error of an unmarshaler into one that ends decoding. After any other, version 1 continues, and reports only the first.
func asFatal(err error) error {
	if _, mismatch := errors.AsType[*json.UnmarshalTypeError](err); err == nil || mismatch {
		return err
	}
	return &jsontext.SyntacticError{Err: err}
}

// nameIsNext reports whether an array or object of the given kind and length continues with the name of a member.
func nameIsNext(kind jsontext.Kind, length int64) bool { return kind == '{' && length%2 == 0 }

// isStandard reports whether t belongs to a standard package with newer methods, which agree with the older ones.
func isStandard(t reflect.Type) bool {
	packages := []string{"crypto/x509", "encoding/json", "log/slog", "math/big", "net", "net/netip", "regexp", "time", "uuid"}
	return slices.Contains(packages, t.PkgPath())
}

func hasNewerMarshaler(t reflect.Type) bool {
	return !isStandard(t) && (implements[jsonv2.MarshalerTo](t) || implements[encoding.TextAppender](t))
}

func hasNewerUnmarshaler(t reflect.Type) bool {
	return !isStandard(t) && implements[jsonv2.UnmarshalerFrom](t)
}

// marshals reports whether *t has one of the older marshalers.
func marshals(t reflect.Type) bool { return isMarshaler(reflect.PointerTo(t)) }

// isMarshaler is like marshals for t itself.
func isMarshaler(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// encodesItself reports whether a marshaler writes v. One with a pointer receiver does so only if v is addressable.
func encodesItself(v reflect.Value) bool {
	return isMarshaler(v.Type()) || v.CanAddr() && marshals(v.Type())
}

// unmarshals reports whether *t has one of the older unmarshalers.
func unmarshals(t reflect.Type) bool {
	return implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t)
}

// implements reports whether *t implements the interface I.
func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}
