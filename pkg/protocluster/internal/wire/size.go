package wire

import (
	"reflect"

	"google.golang.org/protobuf/proto"
)

const (
	sizeDepth   = 8 // levels of pointers, slices and maps that SizeOf follows
	sizeSamples = 4 // elements of a slice or map that SizeOf extrapolates from
)

// SizeOf estimates the memory that message holds, in bytes.
//
// It reads only exported fields. For a type that is not registered, it also follows no
// references beyond the message itself, because they may lead to shared, mutable data.
func SizeOf(t *Types, message any) int {
	switch m := message.(type) {
	case nil:
		return 0
	case string:
		return len(m)
	case proto.Message:
		return proto.Size(m)
	}
	v, depth := reflect.Indirect(reflect.ValueOf(message)), 0
	if t.byType[reflect.TypeOf(message)] != nil {
		depth = sizeDepth
	}
	return sizeWithReferents(v, depth)
}

func sizeWithReferents(v reflect.Value, depth int) int {
	if !v.IsValid() {
		return 0
	}
	return int(v.Type().Size()) + sizeOfReferents(v, depth)
}

// sizeOfReferents estimates the size of the data that v refers to.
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
		samples := min(v.Len(), sizeSamples)
		for i := 0; i < samples && depth > 0; i++ {
			size += sizeOfReferents(v.Index(i*v.Len()/samples), depth-1)
		}
		return v.Len()*int(v.Type().Elem().Size()) + size*v.Len()/max(samples, 1)
	case reflect.Map:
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
