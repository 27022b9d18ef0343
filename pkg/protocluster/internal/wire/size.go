package wire

import (
	"reflect"

	"google.golang.org/protobuf/proto"
)

// SizeOf estimates the memory that message holds, in bytes. Package cluster uses it to limit the memory of queued one-way messages,
// so it has to be fast rather than exact.
//
// It reads only exported fields. If the message's type is registered, it follows references to a depth of sizeDepth. Any other type
// may refer to data that other goroutines are changing, so SizeOf then counts only the message itself, and the lengths of its
// strings and slices.
func SizeOf(t *Types, message any) int {
	switch m := message.(type) {
	case nil:
		return 0
	case string:
		return len(m)
	case proto.Message:
		return proto.Size(m)
	}

	depth := 0
	if t.byType[reflect.TypeOf(message)] != nil {
		depth = sizeDepth
	}
	return sizeWithReferents(reflect.Indirect(reflect.ValueOf(message)), depth)
}

const (
	sizeDepth   = 8 // levels of pointers, slices and maps that SizeOf follows
	sizeSamples = 4 // elements of a slice or map that SizeOf extrapolates from
)

// sizeWithReferents estimates the size of v itself, plus that of the data that it refers to.
func sizeWithReferents(v reflect.Value, depth int) int {
	if !v.IsValid() {
		return 0
	}
	return int(v.Type().Size()) + sizeOfReferents(v, depth)
}

// sizeOfReferents estimates the size of the data that v refers to. depth is the number of references that it may still follow.
func sizeOfReferents(v reflect.Value, depth int) (size int) {
	switch v.Kind() {
	case reflect.String:
		return v.Len()
	case reflect.Struct:
		for i := range v.NumField() { //nolint:modernize // Value.Fields builds a StructField for every field
			if f := v.Field(i); f.CanInterface() {
				size += sizeOfReferents(f, depth)
			}
		}
	case reflect.Pointer, reflect.Interface:
		if depth > 0 {
			return sizeWithReferents(v.Elem(), depth-1)
		}
	case reflect.Slice:
		// Add the slice's array to an estimate for what the elements refer to, which is extrapolated from evenly spaced samples.
		samples := min(v.Len(), sizeSamples)
		for i := 0; i < samples && depth > 0; i++ {
			size += sizeOfReferents(v.Index(i*v.Len()/samples), depth-1)
		}
		arraySize := v.Len() * int(v.Type().Elem().Size())
		return arraySize + size*v.Len()/max(samples, 1)
	case reflect.Map:
		// Extrapolate from the first few entries.
		samples := 0
		for entries := v.MapRange(); depth > 0 && samples < sizeSamples && entries.Next(); samples++ {
			size += sizeWithReferents(entries.Key(), depth-1) + sizeWithReferents(entries.Value(), depth-1)
		}
		if samples > 0 {
			return size * v.Len() / samples
		}
	}
	return size
}
