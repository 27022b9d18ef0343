package codec

import (
	"errors"
	"reflect"
	"slices"
)

// This file finds what a value may lose when it is stored, although its save is allowed.

// HasUnstoredFields reports whether a value may have a field tagged `json:"-"`, which decoding cannot restore.
func (c *Codec) HasUnstoredFields() bool { return c.variants != nil || c.hasUnstoredFields }

// LoadsIntact reports whether v, a *T, behaves like its stored copy, as far as the value shows. That rules out fields that are not
// stored, references to the same memory, and empty maps that may load as nil.
func (c *Codec) LoadsIntact(v any) bool {
	if c.HasUnstoredFields() {
		return false
	}
	if aliases, err := findAliases(v); err != nil || len(aliases) > 0 {
		return false
	}
	root := reflect.ValueOf(v).Elem()
	return !c.omitsEmptyMaps || (&walker{visitor: emptyMapFinder{}}).walk(root, walkPlanOf(root.Type()), inRoot) == nil
}

// IsPlainData reports whether T consists only of numbers, strings, times, and structs, slices and maps of those, all of which JSON
// stores as they are. Unless it has references to the same memory, no code can tell such a value from its stored copy.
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

// An emptyMapFinder is a visitor that fails at a map that is empty but not nil.
type emptyMapFinder struct{}

var errEmptyMap = errors.New(" is empty")

func (emptyMapFinder) visit(v reflect.Value, _ *walkPlan, _ container) (enter bool, _ error) {
	if v.Kind() == reflect.Map && !v.IsNil() && v.Len() == 0 {
		return false, errEmptyMap
	}
	return true, nil
}

func hasUnstoredField(t reflect.Type) bool {
	return findField(t, map[reflect.Type]bool{}, func(owner reflect.Type, f reflect.StructField) bool {
		return f.Tag.Get("json") == "-" && !isMessage(owner)
	})
}

func omitsEmptyMaps(t reflect.Type) bool {
	return findField(t, map[reflect.Type]bool{}, func(owner reflect.Type, f reflect.StructField) bool {
		return isMessage(owner) || f.Type.Kind() == reflect.Map && emptyLoadsAsNil(f)
	})
}

// findField reports whether t, or a type in it that is not in seen, has a wanted field.
func findField(t reflect.Type, seen map[reflect.Type]bool, wanted func(owner reflect.Type, f reflect.StructField) bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return findField(t.Elem(), seen, wanted)
	case reflect.Struct:
		for f := range t.Fields() {
			if wanted(t, f) || findField(f.Type, seen, wanted) {
				return true
			}
		}
	default:
	}
	return false
}
