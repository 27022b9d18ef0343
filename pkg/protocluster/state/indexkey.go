package state

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"strings"
	"time"
)

// The encoding of keys is part of the stored format. Its byte order is the order of the keys, and no encoded
// key is a prefix of another of the same type. Each begins with keyFormat, so all of them are less than keysEnd.
const (
	keyFormat, keysEnd = "\x01", "\x02"
	// maxKeyBytes keeps an entry within the limit of a PostgreSQL index. The rest of a longer key is hashed.
	maxKeyBytes = 1000
)

func encodeIndexKey[K comparable](key K) string {
	b := appendKey([]byte(keyFormat), reflect.ValueOf(key))
	if len(b) > maxKeyBytes {
		sum := sha256.Sum256(b)
		b = append(b[:maxKeyBytes], sum[:]...)
	}
	return string(b)
}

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
		for _, field := range v.Fields() {
			b = appendKey(b, field)
		}
	}
	return b
}

// checkKeyType returns an error unless appendKey can encode t.
func checkKeyType(t reflect.Type) error {
	switch v := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Time](), t.Kind() == reflect.String, t.Kind() == reflect.Bool, v.CanInt(), v.CanUint(), v.CanFloat():
		return nil
	case t.Kind() == reflect.Array:
		return checkKeyType(t.Elem())
	case t.Kind() != reflect.Struct:
		return fmt.Errorf("%v cannot be part of a key; use a string, number, bool or time.Time, or a struct or array of those", t)
	}
	for f := range t.Fields() {
		if !f.IsExported() {
			return fmt.Errorf("the key type %v has the unexported field %s; export it, or convert the value to a string", t, f.Name)
		}
		if err := checkKeyType(f.Type); err != nil {
			return err
		}
	}
	return nil
}
