package stablejson

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
)

// Unmarshal is like [json.Unmarshal]. The argument into must point to a zero value.
func Unmarshal(data []byte, into any) error { return decode(data, into, json.Unmarshal) }

// UnmarshalStrict is like [Unmarshal], but rejects unknown fields.
func UnmarshalStrict(data []byte, into any) error { return decode(data, into, strictly) }

func strictly(data []byte, into any) error {
	if tryStrictly(data, into) {
		return nil
	}

	reflect.ValueOf(into).Elem().SetZero()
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

func decode(data []byte, into any, standard func([]byte, any) error) error {
	v := reflect.ValueOf(into)
	p := planOf(v.Type())
	var first error
	if p.portable() {
		if first = standard(data, into); first == nil || !p.fallible() {
			return first
		}
		v.Elem().SetZero() // encoding/json may have continued after an unmarshaler failed, and reported another error
	}
	d := decoder{standard: standard}
	var text json.RawMessage
	if d.check(standard(data, &text)) && !d.custom(text, v) {
		d.value(text, v.Elem(), p.elem)
	}
	return cmp.Or(d.fatal, first, d.err)
}

// A decoder takes a value apart, and passes to encoding/json only the parts that are portable and not fallible. It
// stops when an unmarshaler fails, and continues after any other error.
type decoder struct {
	standard func(data []byte, into any) error
	err      error
	fatal    error // from an unmarshaler
}

// check records err, and reports whether it is nil. Any other error takes precedence over a mismatch of types.
func (d *decoder) check(err error) bool {
	mismatch := func(err error) bool { _, ok := errors.AsType[*json.UnmarshalTypeError](err); return ok }
	if err != nil && (d.err == nil || mismatch(d.err) && !mismatch(err)) {
		d.err = err
	}
	return err == nil
}

// value decodes text into v, which is addressable and whose type has the plan p.
func (d *decoder) value(text []byte, v reflect.Value, p *plan) {
	switch k := v.Kind(); {
	case d.fatal != nil, k == reflect.Pointer && string(text) == "null":
	case p.portable() && !p.fallible() && v.CanInterface():
		d.check(d.standard(text, v.Addr().Interface()))
	case k == reflect.Pointer:
		if d.allocate(v) && !d.custom(text, v) {
			d.value(text, v.Elem(), p.elem)
		}
	case v.Type().Name() != "" && d.custom(text, v.Addr()):
	case string(text) == "null":
	case k == reflect.Struct:
		d.fields(text, v, p)
	case k == reflect.Slice && text[0] == '"' && v.Type().Elem().Kind() == reflect.Uint8:
		var content []byte
		d.check(d.standard(text, &content))
		v.SetBytes(content)
	case k == reflect.Slice, k == reflect.Array:
		d.elements(text, v, p)
	case k == reflect.Map && isJSONKey(v.Type().Key()):
		d.jsonEntries(text, v, p)
	case k == reflect.Map && decodableKey(v.Type().Key()):
		d.entries(text, v, p)
	default:
		d.scalar(text, v)
	}
}

// allocate makes the pointer v non-nil, and reports whether it could.
func (d *decoder) allocate(v reflect.Value) bool {
	if v.IsNil() && !v.CanSet() {
		return d.check(fmt.Errorf("json: cannot set embedded pointer to unexported struct: %v", v.Type().Elem()))
	}
	if v.IsNil() {
		v.Set(reflect.New(v.Type().Elem()))
	}
	return true
}

// custom calls the unmarshaler of the pointer v, and reports whether it has one.
func (d *decoder) custom(text []byte, v reflect.Value) bool {
	if !v.CanInterface() {
		return false
	}
	switch u := v.Interface().(type) {
	case json.Unmarshaler:
		d.fatal = u.UnmarshalJSON(text)
	case encoding.TextUnmarshaler:
		var s *string
		if d.check(d.standard(text, &s)) && s != nil {
			d.fatal = u.UnmarshalText([]byte(*s))
		}
	default:
		return false
	}
	return true
}

// scalar decodes into the underlying type of v, which has no methods. It fails unless v is a scalar.
func (d *decoder) scalar(text []byte, v reflect.Value) {
	for _, zero := range []any{
		false, "", 0, int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0), uintptr(0), float32(0), 0.,
	} {
		if t := reflect.TypeOf(zero); t.Kind() == v.Kind() {
			d.check(d.standard(text, v.Addr().Convert(reflect.PointerTo(t)).Interface()))
			return
		}
	}
	d.check(&json.UnmarshalTypeError{Value: fmt.Sprintf("%.40s", text), Type: v.Type()})
}

// fields leaves the matching of names to encoding/json, by way of a struct with the same names and ordinary tags.
func (d *decoder) fields(text []byte, v reflect.Value, p *plan) {
	members := make([]reflect.StructField, len(p.fields))
	for i, f := range p.fields {
		tag := reflect.StructTag(`json:"` + f.name + `,omitempty"`)
		members[i] = reflect.StructField{Name: "F" + strconv.Itoa(i), Type: reflect.TypeFor[json.RawMessage](), Tag: tag}
	}
	object := reflect.New(reflect.StructOf(members))
	d.check(d.standard(text, object.Interface()))
	for i := range p.fields {
		if member := object.Elem().Field(i).Bytes(); member != nil {
			d.field(member, v, &p.fields[i])
		}
	}
}

func (d *decoder) field(text []byte, v reflect.Value, f *field) {
	for _, step := range f.index {
		if v.Kind() == reflect.Pointer && !d.allocate(v) {
			return
		}
		v = reflect.Indirect(v).Field(step)
	}
	if f.quoted && string(text) != "null" {
		var content string
		if err := d.standard(text, &content); err != nil || content == "" {
			d.check(fmt.Errorf("json: invalid use of ,string struct tag, trying to unmarshal %.40s into %v", text, v.Type()))
			return
		}
		text = []byte(content)
	}
	d.value(text, v, f.plan)
}

func (d *decoder) elements(text []byte, v reflect.Value, p *plan) {
	var elements []json.RawMessage
	if !d.check(d.standard(text, &elements)) {
		return
	}
	if v.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(v.Type(), len(elements), len(elements)))
	}
	for i := range min(v.Len(), len(elements)) {
		d.value(elements[i], v.Index(i), p.elem)
	}
}

func (d *decoder) entries(text []byte, v reflect.Value, p *plan) {
	entries := reflect.New(reflect.MapOf(v.Type().Key(), reflect.TypeFor[json.RawMessage]()))
	d.check(d.standard(text, entries.Interface()))
	v.Set(reflect.MakeMap(v.Type()))
	for key, entry := range entries.Elem().Seq2() {
		value := reflect.New(v.Type().Elem()).Elem()
		if d.value(entry.Bytes(), value, p.elem); d.fatal != nil {
			return
		}
		v.SetMapIndex(key, value)
	}
}

// jsonEntries is like entries, but passes each key to its UnmarshalJSON method exactly as it is written.
func (d *decoder) jsonEntries(text []byte, v reflect.Value, p *plan) {
	if !d.check(d.standard(text, new(map[string]json.RawMessage))) {
		return
	}
	v.Set(reflect.MakeMap(v.Type()))
	r := json.NewDecoder(bytes.NewReader(text))
	_, _ = r.Token() // text is a valid object, so reading it cannot fail
	for r.More() {
		start := r.InputOffset()
		_, _ = r.Token()
		name := bytes.TrimLeft(text[start:r.InputOffset()], ", \t\r\n")
		var entry json.RawMessage
		_ = r.Decode(&entry)
		key, value := reflect.New(v.Type().Key()), reflect.New(v.Type().Elem()).Elem()
		if d.value(entry, value, p.elem); d.fatal == nil {
			d.custom(name, key)
		}
		if d.fatal != nil {
			return
		}
		v.SetMapIndex(key.Elem(), value)
	}
}
