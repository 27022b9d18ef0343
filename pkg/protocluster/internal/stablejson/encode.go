package stablejson

import (
	"bytes"
	"encoding"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Marshal is like [json.Marshal], and returns the same types of errors.
func Marshal(v any) ([]byte, error) {
	data, _, err := Encode(v, true)
	return data, err
}

// Encode is like [Marshal], but escapes HTML only on request. It also reports whether it replaced invalid UTF-8, in
// which case the text does not decode as v.
func Encode(v any, escapeHTML bool) (data []byte, replaced bool, err error) {
	return options{escapeHTML: escapeHTML}.encode(v)
}

// MarshalStrict is like [Marshal] for a value that will be stored. It escapes no HTML, and refuses invalid UTF-8.
func MarshalStrict(v any) ([]byte, error) { return options{}.encodeStrict(v) }

// MarshalWithEmptyMaps is like [MarshalStrict], but omitempty omits a map only if it is nil, so an empty one decodes as empty.
// A map with its own methods is still omitted, unless they write {}, [], null or "" for it, and restore that as empty.
func MarshalWithEmptyMaps(v any) ([]byte, error) { return options{keepEmptyMaps: true}.encodeStrict(v) }

type options struct{ escapeHTML, keepEmptyMaps bool }

func (o options) encodeStrict(v any) ([]byte, error) {
	data, replaced, err := o.encode(v)
	if replaced {
		return nil, errors.New("a string is not valid UTF-8 and would be corrupted; use []byte instead")
	}
	return data, err
}

func (o options) encode(v any) (data []byte, replaced bool, err error) {
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	*e = encoder{data: e.data[:0], options: o}
	if err := e.dynamic(reflect.ValueOf(v)); err != nil {
		return nil, false, err
	}
	return append([]byte(nil), e.data...), e.replaced, nil
}

// encoders holds idle encoders for the sake of their buffers.
var encoders = sync.Pool{New: func() any { return new(encoder) }} //nolint:gochecknoglobals // holds no state

type encoder struct {
	options

	data     []byte
	replaced bool
	depth    int                // the number of references that led to the current value
	path     map[reference]bool // those of them beyond trustedDepth
}

// trustedDepth is the number of references that are followed without the cost of looking for a cycle.
const trustedDepth = 1000

// A reference identifies what a pointer, map or slice refers to.
type reference struct {
	typ     reflect.Type
	address uintptr
	length  int
}

func referenceTo(v reflect.Value) reference {
	r := reference{typ: v.Type(), address: v.Pointer()}
	if v.Kind() == reflect.Slice {
		r.length = v.Len()
	}
	return r
}

// dynamic appends the content of an interface.
func (e *encoder) dynamic(v reflect.Value) error {
	if !v.IsValid() {
		e.data = append(e.data, "null"...)
		return nil
	}
	return e.value(v, planOf(v.Type()), false)
}

// value appends v, whose type has the plan p. If quoted is set, a scalar is written inside a string.
func (e *encoder) value(v reflect.Value, p *plan, quoted bool) error {
	switch k := v.Kind(); {
	case (k == reflect.Pointer || k == reflect.Interface) && v.IsNil():
		e.data = append(e.data, "null"...)
		return nil
	case p.byAddress != noMethod && v.CanAddr():
		return e.custom(v.Addr(), p.byAddress)
	case p.byValue != noMethod:
		return e.custom(v, p.byValue)
	case isScalar(k) && quoted:
		start := len(e.data)
		err := e.scalar(v)
		e.data = appendString(e.data[:start], string(e.data[start:]), false)
		return err
	case isScalar(k):
		return e.scalar(v)
	case k == reflect.Struct:
		return e.fields(v, p)
	case k == reflect.Array:
		return e.elements(v, p)
	case k == reflect.Interface:
		return e.dynamic(v.Elem())
	case k == reflect.Pointer, k == reflect.Slice, k == reflect.Map && validKey(v.Type().Key()):
		return e.follow(v, p, quoted)
	}
	return &json.UnsupportedTypeError{Type: v.Type()}
}

// follow appends what a pointer, slice or map refers to.
func (e *encoder) follow(v reflect.Value, p *plan, quoted bool) (err error) {
	if e.depth++; e.depth > trustedDepth {
		r := referenceTo(v)
		if e.path[r] {
			return &json.UnsupportedValueError{Value: v, Str: "encountered a cycle via " + v.Type().String()}
		}
		if e.path == nil {
			e.path = map[reference]bool{}
		}
		e.path[r] = true
		defer delete(e.path, r)
	}
	switch {
	case v.IsNil():
		e.data = append(e.data, "null"...)
	case v.Kind() == reflect.Pointer:
		err = e.value(v.Elem(), p.elem, quoted)
	case v.Kind() == reflect.Map:
		err = e.entries(v, p)
	case v.Type().Elem().Kind() == reflect.Uint8 && p.elem.byAddress == noMethod:
		e.data = append(base64.StdEncoding.AppendEncode(append(e.data, '"'), v.Bytes()), '"')
	default:
		err = e.elements(v, p)
	}
	e.depth--
	return err
}

func (e *encoder) scalar(v reflect.Value) error {
	switch {
	case v.CanInt():
		e.data = strconv.AppendInt(e.data, v.Int(), 10)
	case v.CanUint():
		e.data = strconv.AppendUint(e.data, v.Uint(), 10)
	case v.CanFloat():
		return e.float(v)
	case v.Kind() == reflect.Bool:
		e.data = strconv.AppendBool(e.data, v.Bool())
	case v.Type() == reflect.TypeFor[json.Number]():
		return e.number(v.String())
	default:
		e.string(v.String())
	}
	return nil
}

// float formats a number as ECMAScript does.
func (e *encoder) float(v reflect.Value) error {
	f, bits := v.Float(), v.Type().Bits()
	abs := math.Abs(f)
	switch {
	case math.IsInf(f, 0), math.IsNaN(f):
		return &json.UnsupportedValueError{Value: v, Str: strconv.FormatFloat(f, 'g', -1, bits)}
	case f == 0, bits == 64 && abs >= 1e-6 && abs < 1e21, bits == 32 && float32(abs) >= 1e-6 && float32(abs) < 1e21:
		e.data = strconv.AppendFloat(e.data, f, 'f', -1, bits)
	default:
		e.data = append(e.data, strings.Replace(strconv.FormatFloat(f, 'e', -1, bits), "e-0", "e-", 1)...)
	}
	return nil
}

func (e *encoder) number(n string) error {
	if n == "" {
		n = "0"
	}
	if strings.Trim(n, "0123456789+-.eE") != "" || !json.Valid([]byte(n)) {
		return fmt.Errorf("json: invalid number literal %q", n)
	}
	e.data = append(e.data, n...)
	return nil
}

func (e *encoder) string(s string) {
	var replaced bool
	e.data, replaced = appendChecked(e.data, s, e.escapeHTML)
	e.replaced = e.replaced || replaced
}

// custom appends the result of v's marshaler.
func (e *encoder) custom(v reflect.Value, m method) (err error) {
	if !v.CanInterface() { // embedded, unexported and named by a tag
		return &json.UnsupportedTypeError{Type: v.Type()}
	}
	var text []byte
	if m == marshalText {
		marshaler, _ := reflect.TypeAssert[encoding.TextMarshaler](v)
		if text, err = marshaler.MarshalText(); err != nil {
			return fmt.Errorf("json: error calling MarshalText for type %v: %w", v.Type(), err)
		}
		e.string(string(text))
		return nil
	}
	marshaler, _ := reflect.TypeAssert[json.Marshaler](v)
	if text, err = marshaler.MarshalJSON(); err == nil {
		err = e.raw(escapeReplacements(text, v))
	}
	if err != nil {
		return &json.MarshalerError{Type: v.Type(), Err: err}
	}
	return nil
}

// raw appends JSON text without its white space.
func (e *encoder) raw(text []byte) error {
	if isPlainString(text) { // such as a time
		e.data = append(e.data, text...)
		return nil
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return err
	}
	e.replaced = e.replaced || hasEscapedReplacement(compact.Bytes())
	if !e.escapeHTML {
		e.data = append(e.data, compact.Bytes()...)
		return nil
	}
	escaped := bytes.NewBuffer(e.data)
	json.HTMLEscape(escaped, compact.Bytes())
	e.data = escaped.Bytes()
	return nil
}

func (e *encoder) fields(v reflect.Value, p *plan) error {
	e.data = append(e.data, '{')
	for i := range p.fields {
		f := &p.fields[i]
		inside := v.Field(f.index[0])
		for _, step := range f.index[1:] {
			if inside = reflect.Indirect(inside); inside.IsValid() { // an embedded pointer may be nil
				inside = inside.Field(step)
			}
		}
		if !inside.IsValid() || f.omits(inside) && !e.keeps(inside, f.plan) {
			continue
		}
		if e.escapeHTML {
			e.data = append(e.data, f.htmlKey...)
		} else {
			e.data = append(e.data, f.key...)
		}
		if err := e.value(inside, f.plan, f.quoted); err != nil {
			return err
		}
		e.data = append(e.data, ',')
	}
	e.end('}')
	return nil
}

// keeps reports whether v, whose type has the plan p, is written although its field's tag would omit it.
func (e *encoder) keeps(v reflect.Value, p *plan) bool {
	isEmptyMap := v.Kind() == reflect.Map && !v.IsNil() && v.Len() == 0
	return e.keepEmptyMaps && isEmptyMap && decodesAsEmpty(v, p)
}

// decodesAsEmpty reports whether the empty map v, whose type has the plan p, survives encoding. Its own marshalers may rely on omitempty,
// and then panic, or write something that decodes as an entry, such as "" for a list of words.
func decodesAsEmpty(v reflect.Value, p *plan) bool {
	defer func() { _ = recover() }() // the result is then false
	var trial encoder
	decoded := reflect.New(v.Type())
	if trial.value(v, p, false) != nil || !slices.Contains([]string{"{}", "[]", "null", `""`}, string(trial.data)) {
		return false
	}
	return Unmarshal(trial.data, decoded.Interface()) == nil && !decoded.Elem().IsNil() && decoded.Elem().Len() == 0
}

func (e *encoder) elements(v reflect.Value, p *plan) error {
	e.data = append(e.data, '[')
	for i := range v.Len() {
		if err := e.value(v.Index(i), p.elem, false); err != nil {
			return err
		}
		e.data = append(e.data, ',')
	}
	e.end(']')
	return nil
}

func (e *encoder) entries(v reflect.Value, p *plan) error {
	type entry struct {
		key   string
		value reflect.Value
	}
	entries := make([]entry, 0, v.Len())
	for each := v.MapRange(); each.Next(); {
		key, err := keyText(each.Key())
		if err != nil {
			return fmt.Errorf("json: encoding a key of %v: %s", v.Type(), err.Error())
		}
		entries = append(entries, entry{key, each.Value()})
	}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.key, b.key) })
	e.data = append(e.data, '{')
	for _, each := range entries {
		e.string(each.key)
		e.data = append(e.data, ':')
		if err := e.value(each.value, p.elem, false); err != nil {
			return err
		}
		e.data = append(e.data, ',')
	}
	e.end('}')
	return nil
}

func validKey(t reflect.Type) bool {
	return t.Kind() == reflect.String || isInteger(t.Kind()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

func keyText(key reflect.Value) (string, error) {
	if key.Kind() == reflect.String {
		return key.String(), nil
	}
	marshaler, ok := reflect.TypeAssert[encoding.TextMarshaler](key)
	switch {
	case !ok && key.CanInt():
		return strconv.FormatInt(key.Int(), 10), nil
	case !ok && key.CanUint():
		return strconv.FormatUint(key.Uint(), 10), nil
	case !ok, key.Kind() == reflect.Pointer && key.IsNil():
		return "", nil
	}
	text, err := marshaler.MarshalText()
	return string(text), err
}

// end closes an object or an array, and drops the comma after its last element.
func (e *encoder) end(bracket byte) {
	if last := &e.data[len(e.data)-1]; *last == ',' {
		*last = bracket
		return
	}
	e.data = append(e.data, bracket)
}
