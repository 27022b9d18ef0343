package codec

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// This file finds the fields of a state that are a state.Map, and gives their values the same checks as any other part of a state.
// Package mapfield tracks their entries. The other checks of this package skip them.

// mapsOf returns the maps of the state type t. It fails if one of them is not a field of t itself.
func mapsOf(t reflect.Type) (fields mapfield.Fields, err error) {
	if t.Kind() != reflect.Struct || hasCustomJSON(t) {
		return nil, checkHasNoMap(t, t.String())
	}

	for _, m := range stablejson.Members(t) {
		path := t.String() + "." + t.FieldByIndex(m.Index).Name
		_, behindPointerErr := reflect.Zero(t).FieldByIndexErr(m.Index)
		if !mapfield.IsMap(m.Type) || !hasMarshaler(m.Type) || behindPointerErr != nil {
			if err := checkHasNoMap(m.Type, path); err != nil {
				return nil, err
			}
			continue
		}

		ordinary := mapfield.OrdinaryType(m.Type)
		if err := mapfield.CheckKeyType(ordinary.Key()); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if err := checkHasNoMap(ordinary.Elem(), "a value of "+path); err != nil {
			return nil, err
		}
		fields = append(fields, mapfield.Field{Name: m.Name, Path: path, Index: m.Index, Type: ordinary,
			Values: newMapValues(ordinary.Elem(), path)})
	}
	return fields, nil
}

// checkHasNoMap returns an error if a state.Map is among the stored parts of t, which is the type of what.
func checkHasNoMap(t reflect.Type, what string) error {
	if hasMap(t, map[reflect.Type]bool{}) {
		return fmt.Errorf("%s has a state.Map that is not a field of the state's own struct, or that the struct doesn't encode as an "+
			"ordinary field; move it there, or use an ordinary map", what)
	}
	return nil
}

func hasMap(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return hasMap(t.Elem(), seen)
	case reflect.Struct:
		fieldHasMap := func(f reflect.StructField) bool { return isMeantToBeStored(f) && hasMap(f.Type, seen) }
		return mapfield.IsMap(t) || slices.ContainsFunc(slices.Collect(t.Fields()), fieldHasMap)
	default:
		return false
	}
}

// mapValues implements mapfield.ValueRules with the codec of a map[string]*V.
type mapValues struct {
	codec *Codec
	typ   reflect.Type
}

// newMapValues returns the rules for the values of the map at path, which are pointers of the given type.
func newMapValues(pointer reflect.Type, path string) mapValues {
	typ := reflect.MapOf(reflect.TypeFor[string](), pointer)
	return mapValues{typ: typ, codec: &Codec{
		name:         path,
		version:      1,
		newValue:     func() any { return reflect.New(typ).Interface() },
		risk:         riskOf(typ),
		loadsExactly: loadsExactly(typ),
		hasMessages:  mayHold(typ, isMessage, map[reflect.Type]bool{}),

		hasUnstoredFields: hasUnstoredField(typ, map[reflect.Type]bool{}),
	}}
}

// asMap returns a *map[string]*V. It leaves out the values whose JSON is null, which a state.Map loads as zero and this map would not.
func (r mapValues) asMap(values map[string]any) any {
	m := reflect.New(r.typ)
	m.Elem().Set(reflect.MakeMapWithSize(r.typ, len(values)))
	for key, value := range values {
		if v := reflect.ValueOf(value); !v.Elem().IsZero() || !encodesAsNull(value) {
			m.Elem().SetMapIndex(reflect.ValueOf(key), v)
		}
	}
	return m.Interface()
}

func encodesAsNull(value any) bool {
	data, _ := stablejson.Marshal(value)
	return string(data) == "null"
}

func (r mapValues) Check(values map[string]any) error {
	c := r.codec
	alwaysStorable := c.risk == lossless && !c.hasMessages && !walkPlanOf(r.typ).hasTimes
	if alwaysStorable || len(values) == 0 {
		return nil
	}
	_, _, err := c.PrepareValue(r.asMap(values))
	return err
}

func (r mapValues) MayHideChanges() bool { return r.codec.risk == dropsFields || r.codec.hasMessages }

func (r mapValues) CopyIfUnstored(value any) any {
	if !r.codec.hasUnstoredFields {
		return nil
	}
	copied, _ := rewriter{borrowed: new(Borrowed), mustCopy: true}.rewritten(addressable(reflect.ValueOf(value)), inElement)
	return copied.Interface()
}

func (r mapValues) LoadsExactly() bool { return r.codec.loadsExactly }

func (r mapValues) OnlyReordered(value any, data, earlier string) bool {
	c := r.codec
	sameBytes := c.risk != lossless && len(data) == len(earlier) && c.UnorderedHash([]byte(data)) == c.UnorderedHash([]byte(earlier))
	return sameBytes && r.SameData(value, earlier)
}

func (r mapValues) SameData(value any, earlier string) bool {
	loaded := reflect.New(r.typ.Elem().Elem())
	if stablejson.UnmarshalStrict([]byte(earlier), loaded.Interface()) != nil {
		return false
	}
	_, differs := r.codec.Compare(value, loaded.Interface())
	return !differs
}

// HasMaps reports whether T has a state.Map.
func (c *Codec) HasMaps() bool { return len(c.maps) > 0 }

// EncodeWithMarkers is like Encode, but returns what the state's own row holds: a marker in place of each state.Map with entries.
func (c *Codec) EncodeWithMarkers(v any) ([]byte, error) { return c.Encode(c.maps.WithMarkers(v)) }

// Activate is like ReadRecord for an activation, and also returns the tracker of its maps. It decodes their entries only for a Lift or
// Lower function, which may use all of them.
func (c *Codec) Activate(r driver.Record, onUnreadable mapfield.UnreadableFunc) (v any, u Unknown, maps mapfield.Tracker, err error) {
	rest, objects := c.maps.Split(r.State.JSON)
	load := mapfield.Load{Record: r, Objects: objects, IsLazy: r.State.Type == c.version && c.lower == nil, StaysInline: c.lower != nil}
	if load.IsLazy {
		r.State.JSON = rest
	}

	v, u, err = c.ReadRecord(r)
	if err == nil && r.State.Type != c.version { // Track encodes what Lift has made, so no save would check it
		err = c.checkMapValues(v)
	}
	if err == nil {
		maps, err = c.maps.Track(v, load, onUnreadable)
	}
	return v, u, maps, err
}

// ReadRecord is like ReadState for the state in r. It also refuses to load a stored state.Map into a field of another type.
func (c *Codec) ReadRecord(r driver.Record) (any, Unknown, error) {
	for _, name := range r.Maps {
		isMap := slices.ContainsFunc(c.maps, func(f mapfield.Field) bool { return strings.EqualFold(f.Name, name) })
		if !isMap && r.State.Type == c.version && c.shape().fieldForMember(name) != nil {
			return nil, nil, fmt.Errorf("%s.%s is stored as a state.Map; run a release that declares it as one, "+
				"or raise the type's Version and add a Lift function", c.name, name)
		}
	}
	return c.ReadState(r.State.Type, r.State.JSON)
}

// checkMapValues returns an error unless every value in the maps of v would load as it is.
func (c *Codec) checkMapValues(v any) error {
	for _, f := range c.maps {
		if err := f.Values.Check(f.Table(v).Decoded()); err != nil {
			return err
		}
	}
	return nil
}

// checkMapsDecoded returns an error if a value in the maps of v, which has just been decoded, has lost an unknown field.
func (c *Codec) checkMapsDecoded(v any) error {
	for _, f := range c.maps {
		if err := f.Table(v).UnknownFieldErr(); err != nil {
			return err
		}
	}
	return nil
}

// diffMaps implements diff for two values of one type state.Map.
func (c comparer) diffMaps(x, y *mapfield.Table, depth int) (path string, differs bool) {
	if x.Len() != y.Len() {
		return "", true
	}
	for key := range x.Keys(nil) {
		value, other := x.Peek(key), y.Peek(key)
		if differs = value == nil || other == nil; !differs {
			path, differs = c.diff(reflect.ValueOf(value), reflect.ValueOf(other), depth+1)
		}
		if differs {
			return c.prepend("[%v]", key, path), true
		}
	}
	return "", false
}
