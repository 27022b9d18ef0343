package codec

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// This file works out from a type alone whether its values survive being encoded as JSON and decoded again. If they all do, the codec
// need not check each save by decoding it.

// A roundTripRisk classifies a type by whether its values survive a round trip through JSON.
type roundTripRisk int

const (
	lossless    roundTripRisk = iota // every value that can be encoded loads unchanged
	lossy                            // some values load differently, or not at all
	dropsFields                      // in addition, a value can change without its encoding changing
)

// riskOf classifies a state or event type.
func riskOf(t reflect.Type) roundTripRisk {
	if implements[proto.Message](t) {
		return lossless // encoded with protojson
	}
	return nestedRisk(t, make(map[reflect.Type]roundTripRisk))
}

// nestedRisk classifies a type that is encoded by encoding/json. Results are cached in seen.
func nestedRisk(t reflect.Type, seen map[reflect.Type]roundTripRisk) (r roundTripRisk) {
	if r, ok := seen[t]; ok {
		return r
	}
	seen[t] = lossy // a recursive value can exceed the decoder's depth limit
	defer func() { seen[t] = r }()
	switch {
	case t == reflect.TypeFor[time.Time](), mapfield.IsMap(t): // the values of a state.Map have their own check
		return lossless
	case hidesAllFields(t), embedsMarshaler(t) && t.NumField() > 1:
		return dropsFields
	case t.Kind() == reflect.Struct && hasOwnMarshaler(t) && len(storedFields(t)) > 0: // it may hide one of them
		return dropsFields
	case t.Kind() == reflect.Interface, hasCustomJSON(t):
		r = lossy
	}
	switch t.Kind() {
	case reflect.Pointer:
		if slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, t.Elem().Kind()) {
			r = lossy // a pointer to nil loads as a nil pointer
		}
		return max(r, nestedRisk(t.Elem(), seen))
	case reflect.Map:
		return max(r, nestedRisk(t.Key(), seen), nestedRisk(t.Elem(), seen))
	case reflect.Slice, reflect.Array:
		return max(r, nestedRisk(t.Elem(), seen))
	case reflect.Struct:
		for _, f := range storedFields(t) {
			if isDropped(t, f) {
				return dropsFields
			}
			if !f.IsExported() && f.Type.Kind() == reflect.Pointer {
				r = max(r, lossy) // the decoder cannot allocate it
			}
			r = max(r, nestedRisk(f.Type, seen))
		}
	default:
	}
	return r
}

// loadsExactly reports whether no code can tell a value of t from its stored copy. That is more than being lossless: a
// time loses its zone, and a struct loses the fields that are not stored.
func loadsExactly(t reflect.Type) bool {
	if implements[proto.Message](t) {
		return true
	}
	return riskOf(t) == lossless && storesEverything(t)
}

// storesEverything implements loadsExactly for a lossless type, which cannot be recursive.
func storesEverything(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Map:
		return storesEverything(t.Key()) && storesEverything(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return storesEverything(t.Elem())
	case reflect.Struct:
		fields := storedFields(t)
		for _, f := range fields {
			if emptyLoadsAsNil(f) || !storesEverything(f.Type) {
				return false
			}
		}
		return len(fields) == t.NumField()
	default:
		return true
	}
}

// emptyLoadsAsNil reports whether f is a slice or a map that JSON omits while it is empty.
func emptyLoadsAsNil(f reflect.StructField) bool {
	isCollection := f.Type.Kind() == reflect.Slice || f.Type.Kind() == reflect.Map
	return isCollection && strings.Contains(f.Tag.Get("json"), ",omitempty")
}

// isDropped reports whether JSON leaves out some of f, one of the storedFields of t.
func isDropped(t reflect.Type, f reflect.StructField) bool {
	return isTaggedHidden(f) || stablejson.IsShadowed(t, f)
}

// storedFields returns the fields of a struct that must load as they were saved. That includes an exported one with the tag `json:"-"`.
func storedFields(t reflect.Type) (fields []reflect.StructField) {
	for f := range t.Fields() {
		embedded := f.Anonymous && indirect(f.Type).Kind() == reflect.Struct && !hidesAllFields(indirect(f.Type))
		isLock := stablejson.HoldsNoData(f) && f.Type.Size() > 0
		if (f.IsExported() || embedded && !isTaggedHidden(f)) && !isLock {
			fields = append(fields, f)
		}
	}
	return fields
}

// hidesAllFields reports whether t is a struct that has fields, but none that JSON can see.
func hidesAllFields(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t.NumField() == 0 || hasMarshaler(t) || implements[proto.Message](t) {
		return false
	}
	for f := range t.Fields() {
		if f.IsExported() || f.Anonymous {
			return false
		}
	}
	return true
}

// embedsMarshaler reports whether t may have inherited its encoding from an embedded field,
// in which case its other fields are omitted.
func embedsMarshaler(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && hasMarshaler(t) &&
		slices.ContainsFunc(storedFields(t), func(f reflect.StructField) bool { return f.Anonymous && hasMarshaler(f.Type) })
}

func hasMarshaler(t reflect.Type) bool {
	return implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t)
}

// hasCustomJSON reports whether the non-pointer type t has its own encoder or decoder.
func hasCustomJSON(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		return false
	}
	return hasMarshaler(t) || implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t)
}

// implements reports whether t or *t implements the interface I.
func implements[I any](t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[I]()) || reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}

func indirect(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
