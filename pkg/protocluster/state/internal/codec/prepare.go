package codec

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file prepares a value to be saved. It returns the version and the JSON to store, but only if Codec.Read would turn those back into
// the same value. A value that JSON can't preserve then fails when it is saved, and not in some later load.

// PrepareValue returns the version and the JSON to store for v, such as an event or a snapshot. It fails if they would not load as v.
func (c *Codec) PrepareValue(v any) (version int, data []byte, err error) {
	return c.prepareValue(v, marshalWithEmptyMaps)
}

// prepareValue is PrepareValue with a choice of the function that writes JSON.
func (c *Codec) prepareValue(v any, toJSON marshalFunc) (int, []byte, error) {
	data, err := c.encode(v, toJSON)
	if err != nil {
		return 0, nil, err
	}
	if _, err := c.CheckProtobufFields(v); err != nil {
		return 0, nil, err
	}
	if err := c.checkMapValues(v); err != nil {
		return 0, nil, err
	}

	// CheckEscapes refuses JSON that v0.17.0 could not load.
	version, data, err := c.lowerAndVerify(v, data, toJSON)
	return version, data, cmp.Or(err, stablejson.CheckEscapes(data))
}

// PrepareState is like PrepareValue for an actor's state, with three differences:
//
//   - The caller has already encoded v to look for changes. It has called CheckProtobufFields, and data is the result of WithEmptyMaps.
//   - The fields in unknown, which a newer release has stored and T lacks, are written back.
//   - If v is zero and no such field remains, the result has no JSON, which deletes the state.
func (c *Codec) PrepareState(v any, data []byte, unknown Unknown) (int, []byte, error) {
	if err := c.checkNoUnknownLost(v, unknown); err != nil {
		return 0, nil, err
	}

	unknown = unknown.Remaining(v)
	if bytes.Equal(data, c.zeroJSON) && len(unknown) == 0 {
		return 0, nil, c.VerifyUnchanged(v, data)
	}

	version, data, err := c.lowerAndVerify(v, data, marshalWithEmptyMaps)
	if err == nil && len(unknown) > 0 {
		data, err = c.withUnknown(v, data, unknown)
	}
	return version, data, cmp.Or(err, stablejson.CheckEscapes(data))
}

// AsValue turns the results of PrepareValue or PrepareState into a row for the store.
func AsValue(version int, data []byte, err error) (driver.Value, error) {
	return driver.Value{Type: version, JSON: data}, err
}

// lowerAndVerify returns the version and the JSON to store for v. That is data, its encoding in the current version, unless T has a
// Lower function. It fails if the result would not load as v.
func (c *Codec) lowerAndVerify(v any, data []byte, toJSON marshalFunc) (int, []byte, error) {
	if err := c.checkTimes(v); err != nil {
		return 0, nil, err
	}

	switch {
	case c.lower != nil:
		return c.encodeLowered(v, toJSON)
	case c.risk == lossless:
		return c.version, data, nil
	}
	return c.version, data, c.verifyRoundTrip(v, data)
}

// encodeLowered returns the previous version, and the JSON of v in that version. It fails unless Lift restores v from them.
func (c *Codec) encodeLowered(v any, toJSON marshalFunc) (int, []byte, error) {
	previous := c.lower(v)
	switch lowered := reflect.ValueOf(previous); {
	case !lowered.IsValid(), lowered.Kind() == reflect.Pointer && lowered.IsNil():
		return 0, nil, fmt.Errorf("the result of Lower for %s is nil; return the whole value", c.name)
	case hidesAllFields(reflect.Indirect(lowered).Type()):
		return 0, nil, fmt.Errorf("the result of Lower for %s %w", c.name, errHidesAllFields)
	}

	data, err := toJSON(previous)
	var lifted any
	if err == nil {
		lifted, err = c.lift(c.version-1, data)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("the result of Lower for %s: %w", c.name, err)
	}

	if field, differs := c.Compare(v, lifted); differs {
		return 0, nil, fmt.Errorf("the result of Lower for %s loses data: Lift does not restore %.200s", c.name, field)
	}
	return c.version - 1, data, nil
}
