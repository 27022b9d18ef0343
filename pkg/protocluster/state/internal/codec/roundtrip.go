package codec

import (
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file finds out what a value would be after a save and a load, without a store.

// verifyRoundTrip returns an error if data, the encoding of v, does not decode as v.
func (c *Codec) verifyRoundTrip(v any, data []byte) error {
	toDecode := c.withoutLongCollections(v, data)
	got := c.newValue()
	err := c.Decode(toDecode.data, got)
	field, differs := c.Compare(toDecode.value, got) // after an error, this finds where decoding stopped
	switch {
	case err != nil:
		return fmt.Errorf("%.200s could not be loaded again: %w; %s", field, err, storableHint)
	case differs:
		return fmt.Errorf("%.200s would load as a different value; %s", field, storableHint)
	}
	return nil
}

const storableHint = "use a concrete type that JSON preserves, without a tag or a marshaler that hides an exported field; " +
	"unexport a cache, and for events of several types, set Type.Variants"

// VerifyUnchanged is verifyRoundTrip for an encoding that has been seen before. Only types with
// fields that JSON drops can have changed.
func (c *Codec) VerifyUnchanged(v any, data []byte) error {
	if c.risk != dropsFields {
		return nil
	}
	return c.verifyRoundTrip(v, data)
}

// RoundTrip returns v as it would be after a save and a load. The argument data is the result of WithEmptyMaps, or nil if
// the caller has none. If v cannot be stored, which a journal allows, the result is v itself.
func (c *Codec) RoundTrip(v any, data []byte) any {
	if c.loadsExactly {
		return v
	}
	version := c.version
	lacksData := data == nil && !c.HasMaps() // reload encodes a state with maps itself, without their entries
	if lacksData || c.lower != nil {
		var err error
		version, data, err = c.PrepareValue(v)
		if err != nil {
			return v
		}
	}
	if loaded, err := c.reload(v, version, data); err == nil {
		return loaded
	}
	return v
}

// Unshared returns a value that equals v as it would be loaded from stored, and that no later change through v can affect. That is
// a decoded copy, or v itself if it refers to nothing.
func (c *Codec) Unshared(v any, stored driver.Value) (any, error) {
	if c.loadsExactly && walkPlanOf(reflect.TypeOf(v).Elem()).nothingToVisit {
		return v, nil
	}
	return c.Read(stored.Type, stored.JSON)
}
