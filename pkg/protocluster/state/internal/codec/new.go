package codec

import (
	"errors"
	"fmt"
	"reflect"
)

// This file makes the Codec of a type, and refuses the types that cannot be stored.

// New returns the codec of T. Its arguments are the fields of a state.Type.
func New[T any](version int, lift func(int, []byte, *T) error, lower func(*T) any, variantsByName map[string]T) (*Codec, error) {
	c := &Codec{newValue: func() any { return new(T) }}
	if lift != nil {
		c.lift = func(version int, data []byte) (any, error) {
			v := new(T)
			return v, lift(version, data, v)
		}
	}
	if lower != nil {
		c.lower = func(v any) any { return lower(v.(*T)) }
	}
	variantTypes := make(map[string]reflect.Type)
	for name, v := range variantsByName {
		variantTypes[name] = reflect.TypeOf(v)
	}
	return c.complete(version, variantTypes)
}

// complete does the part of New that needn't be compiled for each T.
func (c *Codec) complete(version int, variantTypes map[string]reflect.Type) (*Codec, error) {
	typ := reflect.TypeOf(c.newValue()).Elem()
	traits := traitsOf(typ)
	c.name = typ.String()
	if err := c.checkDeclaration(version); err != nil {
		return nil, err
	}
	switch {
	case traits.mapsErr != nil:
		return nil, traits.mapsErr
	case traits.hidesAllFields:
		return nil, fmt.Errorf("%s %w", c.name, errHidesAllFields)
	case traits.lostFieldErr != nil:
		return nil, fmt.Errorf("%s cannot be stored: %w", c.name, traits.lostFieldErr)
	}

	c.version = max(version, 1)
	c.unknownFields = new(unknownFieldsInfo)
	c.collectionPaths = traits.collections
	c.maps = traits.maps
	c.hasUnstoredFields = traits.hasUnstored
	if c.lower == nil {
		c.isPlainData = traits.isPlainData
		c.skippable = traits.skippable
	}

	var err error
	if len(variantTypes) == 0 {
		c.risk = traits.risk
		c.loadsExactly = c.lower == nil && traits.loadsExactly
		c.hasMessages = traits.hasMessages
	} else {
		c.variants, c.risk, err = newVariants(typ, variantTypes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.name, err)
		}
		c.hasMessages = c.variants.hasMessages
	}

	c.zeroJSON, err = c.Encode(c.newValue())
	if err != nil {
		return nil, fmt.Errorf("%s cannot be stored: %w", c.name, err)
	}
	return c, nil
}

// checkDeclaration returns an error if the declared version is invalid, or doesn't suit the functions Lift and Lower.
func (c *Codec) checkDeclaration(version int) error {
	hasPrevious := version >= 2 && c.lift != nil
	switch {
	case c.lower != nil && !hasPrevious:
		return fmt.Errorf("%s has a Lower function, which requires a Lift function and a Version of 2 or more", c.name)
	case version < 0:
		return fmt.Errorf("%s has version %d; versions start at 1", c.name, version)
	}
	return nil
}

var errHidesAllFields = errors.New("has no exported fields, so nothing would be stored; export its fields")
