package stablejson_test

import (
	"encoding/json"
	"math/big"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

type (
	heir               struct{ time.Time }
	heirOfHeir         struct{ heir }
	heirOfPointer      struct{ *big.Int }
	heirOfInterface    struct{ json.Marshaler }
	heirOfText         struct{ netip.Addr }
	genericHeir[T any] struct{ time.Time }
	heirOfGeneric      struct{ ownGeneric[int] }

	ownByValue                 struct{ time.Time }
	ownByAddress               struct{ time.Time }
	ownOverText                struct{ netip.Addr }
	ownGeneric[T any]          struct{ time.Time }
	ownGenericByAddress[T any] struct{ time.Time }
)

func (o ownByValue) MarshalJSON() ([]byte, error)            { return o.Time.MarshalJSON() }
func (*ownByAddress) MarshalJSON() ([]byte, error)           { return nil, nil }
func (ownOverText) MarshalJSON() ([]byte, error)             { return nil, nil }
func (ownGeneric[T]) MarshalJSON() ([]byte, error)           { return json.Marshal(new(T)) }
func (*ownGenericByAddress[T]) MarshalJSON() ([]byte, error) { return nil, nil }

func TestInherited(t *testing.T) {
	for _, tt := range []struct {
		value any
		want  string
	}{
		{heir{}, "Time"}, {heirOfHeir{}, "heir"}, {heirOfPointer{}, "Int"}, {heirOfInterface{}, "Marshaler"}, {heirOfText{}, "Addr"},
		{genericHeir[int]{}, "Time"}, {heirOfGeneric{}, "ownGeneric"}, {struct{ time.Time }{}, "Time"},
		{ownByValue{}, ""}, {ownByAddress{}, ""}, {ownOverText{}, ""}, {ownGeneric[int]{}, ""}, {ownGenericByAddress[*int]{}, ""},
		{time.Time{}, ""}, {struct{ At time.Time }{}, ""}, {1, ""},
	} {
		from, ok := stablejson.Inherited(reflect.TypeOf(tt.value), "MarshalJSON", "MarshalText")
		assert.Equal(t, tt.want, from.Name, "%T", tt.value)
		assert.Equal(t, tt.want != "", ok, "%T", tt.value)
	}
}
