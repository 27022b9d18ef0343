package codec

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file makes it cheaper to check that a state will load as it was saved. One field, such as a UUID or a time, can make it
// necessary to decode the state after each change. Decoding takes several times as long as encoding, so the check skips long slices
// and maps whose type guarantees that they decode to identical values.

// minSkippedLength is the length from which a collection may be worth encoding the other fields again.
const minSkippedLength = 16

// skippableFields returns the indexes of the direct fields of t that are slices or maps, and always decode to identical values.
func skippableFields(t reflect.Type) (indexes []int) {
	isOrdinaryStruct := t.Kind() == reflect.Struct && !hasCustomJSON(t) && !implements[proto.Message](t)
	if !isOrdinaryStruct {
		return nil
	}
	for _, f := range storedFields(t) {
		isCollection := f.Type.Kind() == reflect.Slice || f.Type.Kind() == reflect.Map
		if isCollection && !isDropped(t, f) && loadsExactly(f.Type) && fieldDecodesIdentically(f) {
			indexes = append(indexes, f.Index[0])
		}
	}
	return indexes
}

// simpleJSONTag matches a json tag with an ordinary name, whose only options omit the field.
var simpleJSONTag = regexp.MustCompile(`^[\w-]*(,omitempty|,omitzero)*$`)

// fieldDecodesIdentically is like decodesIdentically for a field of a struct.
func fieldDecodesIdentically(f reflect.StructField) bool {
	tag := f.Tag.Get("json")
	// An omitted field loads as zero, which -0 is not, and neither is every value whose IsZero method says so.
	mayHoldNegativeZero := slices.Contains([]reflect.Kind{reflect.Float32, reflect.Float64, reflect.Struct, reflect.Array}, f.Type.Kind())
	omitsNonzero := strings.Contains(tag, ",omit") && (mayHoldNegativeZero || implements[interface{ IsZero() bool }](f.Type))
	return f.IsExported() && simpleJSONTag.MatchString(tag) && !omitsNonzero && decodesIdentically(f.Type)
}

// decodesIdentically reports whether every value of t, a type for which loadsExactly is true, is identical to its stored copy. loadsExactly
// overlooks a few rare values, such as an empty json.Number, which decoding the whole state would reveal.
func decodesIdentically(t reflect.Type) bool {
	notCopiedByField := implements[error](t) || implements[proto.Message](t) // see deepcopy.Copy
	if t == reflect.TypeFor[json.Number]() || notCopiedByField {
		return false
	}

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return decodesIdentically(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			embedsPointer := f.Anonymous && f.Type.Kind() == reflect.Pointer // it loads as nil if all of its fields are omitted
			if embedsPointer || !fieldDecodesIdentically(f) {
				return false
			}
		}
		return true
	default:
		return true
	}
}

// A partToDecode is a state without the long collections that need not be decoded.
type partToDecode struct {
	value   any    // a *T that shares memory with the state
	data    []byte // its encoding
	omitted []int  // the indexes of the fields that it lacks
}

// withoutLongCollections returns the part of v, whose encoding is data, that must be decoded to learn how v would load. That may be
// all of it.
func (c *Codec) withoutLongCollections(v any, data []byte) partToDecode {
	part := c.withoutMapEntries(v, data)
	v, data = part.value, part.data

	whole := reflect.ValueOf(v).Elem()
	var omitted []int
	omittedSize := 0
	for _, i := range c.skippable {
		if whole.Field(i).Len() >= minSkippedLength {
			omitted = append(omitted, i)
			omittedSize += overestimateSize(whole.Field(i))
		}
	}
	// The estimate is too high, so if even it is below the total, the collections are a small part of the state.
	if worthEncodingAgain := omittedSize > len(data); !worthEncodingAgain {
		return partToDecode{value: v, data: data}
	}

	rest := pointerToCopy(whole)
	for _, i := range omitted {
		rest.Elem().Field(i).SetZero()
	}
	shorter, err := c.Encode(rest.Interface())
	if err != nil {
		return partToDecode{value: v, data: data}
	}
	return partToDecode{value: rest.Interface(), data: shorter, omitted: omitted}
}

// withoutMapEntries returns v, whose encoding is data, with each state.Map empty. A Lower function stores their entries like any
// other part of the state, so it leaves them.
func (c *Codec) withoutMapEntries(v any, data []byte) partToDecode {
	if !c.HasMaps() || c.lower != nil {
		return partToDecode{value: v, data: data}
	}
	rest := c.maps.WithoutEntries(v)
	data, _ = c.Encode(rest) // v has been encoded, and decoding would fail without data
	return partToDecode{value: rest, data: data}
}

// overestimateSize estimates the length of a collection's encoding, and usually errs on the high side.
func overestimateSize(collection reflect.Value) int {
	const growth = 8 // for names, digits and the contents of strings
	t := collection.Type()
	each := indirect(t.Elem()).Size()
	if t.Kind() == reflect.Map {
		each += t.Key().Size()
	}
	return collection.Len() * int(each) * growth
}

// reload is like Read for data, the stored form of v. Its user may modify the result, except for a state.Map, which is a view of that in v.
func (c *Codec) reload(v any, version int, data []byte) (any, error) {
	toDecode := c.withoutLongCollections(v, data)
	loaded, err := c.Read(version, toDecode.data)
	if err != nil {
		return nil, err
	}

	for _, i := range toDecode.omitted {
		field := deepcopy.Copy(reflect.ValueOf(v).Elem().Field(i).Interface())
		reflect.ValueOf(loaded).Elem().Field(i).Set(reflect.ValueOf(field))
	}
	if len(toDecode.omitted) > 0 {
		c.Unalias(loaded)
	}
	for i := range c.maps {
		c.maps[i].ShareView(v, loaded)
	}
	return loaded, nil
}
