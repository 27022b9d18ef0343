// Package indexkey encodes the keys of indexes. The encoding is part of the stored format. Its byte order is the
// order of the keys, and no encoded key is a prefix of another of the same type.
package indexkey

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"strings"
	"time"
)

// LookupLimit is the limit of the query that looks up one key of a unique index. A second entry means that several
// identities had the key before the index was built.
const LookupLimit = 2

const (
	// Start begins every key, so it is less than all of them.
	Start = "\x01"
	// End is greater than every key.
	End = "\x02"
	// MaxBytes keeps an entry within the limit of a PostgreSQL index. The rest of a longer key is hashed.
	MaxBytes = 1000
)

// Encode encodes a key whose type has passed [CheckType].
func Encode[K comparable](key K) string {
	b := appendKey(append(make([]byte, 0, 128), Start...), reflect.ValueOf(key))
	if len(b) > MaxBytes {
		sum := sha256.Sum256(b)
		b = append(b[:MaxBytes], sum[:]...)
	}
	return string(b)
}

// Prefix returns the bounds of the keys that have the same first n fields or elements as key. The upper one is exclusive.
func Prefix[K comparable](key K, n int) (from, to string, err error) {
	v := reflect.ValueOf(key)
	count, part := v.Len, v.Index
	switch {
	case v.Kind() == reflect.Array:
	case v.Kind() == reflect.Struct && v.Type() != reflect.TypeFor[time.Time]():
		count, part = v.NumField, v.Field
	default:
		return "", "", fmt.Errorf("a key of type %v has no fields; use a struct as the key, or call Find or Range", v.Type())
	}

	if n < 1 || n > count() {
		return "", "", fmt.Errorf("a prefix of %v cannot have %d fields; use 1 to %d", v.Type(), n, count())
	}

	b := []byte(Start)
	for i := range n {
		b = appendKey(b, part(i))
	}

	if len(b) > MaxBytes {
		return "", "", fmt.Errorf("the prefix has more than %d bytes, beyond which keys are hashed; shorten or hash long fields", MaxBytes)
	}

	from = string(b)

	// The upper bound is the prefix plus one.
	for b[len(b)-1] == 0xff { // ends at Start, if not before
		b = b[:len(b)-1]
	}
	b[len(b)-1]++
	return from, string(b), nil
}

// appendKey appends v in a form that sorts like v. Flipping the sign bit puts negative numbers first, and a negative float is
// inverted so that larger magnitudes come first. A string ends with the bytes 0 and 1, and a 0 within it is followed by 0xff.
func appendKey(b []byte, v reflect.Value) []byte {
	const sign = 1 << 63
	switch t, isTime := reflect.TypeAssert[time.Time](v); {
	case isTime:
		return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, uint64(t.Unix())^sign), uint32(t.Nanosecond()))
	case v.Kind() == reflect.String:
		return append(append(b, strings.ReplaceAll(v.String(), "\x00", "\x00\xff")...), 0, 1)
	case v.Kind() == reflect.Bool && v.Bool():
		return append(b, 1)
	case v.Kind() == reflect.Bool:
		return append(b, 0)
	case v.Kind() == reflect.Uint8:
		return append(b, byte(v.Uint()))
	case v.CanUint():
		return binary.BigEndian.AppendUint64(b, v.Uint())
	case v.CanInt():
		return binary.BigEndian.AppendUint64(b, uint64(v.Int())^sign)
	case v.CanFloat() && v.Float() >= 0: // includes -0
		return binary.BigEndian.AppendUint64(b, math.Float64bits(v.Float())|sign)
	case v.CanFloat() && v.Float() < 0:
		return binary.BigEndian.AppendUint64(b, ^math.Float64bits(v.Float()))
	case v.CanFloat(): // NaN sorts first, as in cmp.Compare
		return binary.BigEndian.AppendUint64(b, 0)
	case v.Kind() == reflect.Array:
		for i := range v.Len() {
			b = appendKey(b, v.Index(i))
		}
	default:
		for i := range v.NumField() { //nolint:modernize // an iterator would move b to the heap
			b = appendKey(b, v.Field(i))
		}
	}
	return b
}

// IsHashed reports whether an encoded key was too long, and so can't be decoded.
func IsHashed(encoded string) bool { return len(encoded) > MaxBytes }

// Decode is the inverse of [Encode] for a key that is not hashed. A time is in UTC. It reports false if the key has another type.
func Decode[K comparable](encoded string) (key K, ok bool) {
	readKey(strings.TrimPrefix(encoded, Start), reflect.ValueOf(&key).Elem())
	return key, Encode(key) == encoded
}

// readKey is the inverse of appendKey. It sets v from the start of s, and returns the rest.
func readKey(s string, v reflect.Value) string {
	const sign = 1 << 63
	next := func(size int) (n uint64) {
		for ; size > 0 && s != ""; size-- {
			n, s = n<<8|uint64(s[0]), s[1:]
		}
		return n
	}

	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(int64(next(8)^sign), int64(next(4))).UTC()))
	case v.Kind() == reflect.String:
		text, rest, _ := strings.Cut(s, "\x00\x01")
		v.SetString(strings.ReplaceAll(text, "\x00\xff", "\x00"))
		return rest
	case v.Kind() == reflect.Bool:
		v.SetBool(next(1) == 1)
	case v.Kind() == reflect.Uint8:
		v.SetUint(next(1))
	case v.CanUint():
		v.SetUint(next(8))
	case v.CanInt():
		v.SetInt(int64(next(8) ^ sign))
	case v.CanFloat():
		bits := next(8)
		if bits < sign { // negative, or NaN
			bits = ^bits
		} else {
			bits ^= sign
		}
		v.SetFloat(math.Float64frombits(bits))
	case v.Kind() == reflect.Array:
		for i := range v.Len() {
			s = readKey(s, v.Index(i))
		}
	default:
		for _, field := range v.Fields() {
			s = readKey(s, field)
		}
	}
	return s
}

// CheckType returns an error unless [Encode] can encode t.
func CheckType(t reflect.Type) error {
	switch v := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Time](), t.Kind() == reflect.String, t.Kind() == reflect.Bool, v.CanInt(), v.CanUint(), v.CanFloat():
		return nil
	case t.Kind() == reflect.Array:
		return CheckType(t.Elem())
	case t.Kind() != reflect.Struct:
		return fmt.Errorf("%v cannot be part of a key; use a string, number, bool or time.Time, or a struct or array of those", t)
	}

	for f := range t.Fields() {
		if !f.IsExported() {
			return fmt.Errorf("the key type %v has the unexported field %s; export it, or convert the value to a string", t, f.Name)
		}
		if err := CheckType(f.Type); err != nil {
			return err
		}
	}
	return nil
}
