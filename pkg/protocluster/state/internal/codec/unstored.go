package codec

import (
	"reflect"
	"slices"
)

// This file finds what a value may lose when it is stored, although its save is allowed.

// HasUnstoredFields reports whether a value may have a field tagged `json:"-"`, which decoding cannot restore.
func (c *Codec) HasUnstoredFields() bool { return c.variants != nil || c.hasUnstoredFields }

// LoadsIntact reports whether v, a *T, behaves like its snapshot, as far as the value shows. That rules out fields that are not
// stored, and references to the same memory.
func (c *Codec) LoadsIntact(v any) bool {
	if c.HasUnstoredFields() {
		return false
	}
	aliases, err := findAliases(v)
	return err == nil && len(aliases) == 0
}

// IsPlainData reports whether T consists only of numbers, strings, times, and structs, slices and maps of those, all of which JSON
// stores as they are, without a Lower function. Unless it has references to the same memory, no code can tell such a value from its
// stored copy.
func (c *Codec) IsPlainData() bool { return c.isPlainData }

func isPlainData(t reflect.Type) bool { return riskOf(t) == lossless && hasOnlyPlainParts(t) }

// hasOnlyPlainParts implements isPlainData for a lossless type, which cannot be recursive, and has no marshaler other than a time's.
func hasOnlyPlainParts(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Interface:
		return false
	case reflect.Slice, reflect.Array, reflect.Map:
		return hasOnlyPlainParts(t.Elem())
	case reflect.Struct:
		if isTime(t) {
			return true
		}
		fields := storedFields(t)
		mayLoadDifferently := func(f reflect.StructField) bool { return emptyLoadsAsNil(f) || !hasOnlyPlainParts(f.Type) }
		return len(fields) == t.NumField() && !slices.ContainsFunc(fields, mayLoadDifferently)
	default:
		return true
	}
}

// hasUnstoredField reports whether t, or a type in it that is not in seen, has a field tagged `json:"-"`.
func hasUnstoredField(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return hasUnstoredField(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if isTaggedHidden(f) && !isMessage(t) || hasUnstoredField(f.Type, seen) {
				return true
			}
		}
	default:
	}
	return false
}
