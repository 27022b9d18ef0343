package mapfield

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// This file converts a table to and from the JSON of the ordinary map with the same entries.

// reloaded returns a new value with the type of value, decoded from data.
func reloaded(value any, data []byte) (any, error) {
	loaded := reflect.New(reflect.TypeOf(value).Elem()).Interface()
	return loaded, stablejson.UnmarshalStrict(data, loaded)
}

// MarshalJSON implements json.Marshaler.
func (t *Table) MarshalJSON() ([]byte, error) {
	if t != nil && t.isMarker {
		return []byte(marker), nil
	}

	data := []byte{'{'}
	for i, key := range slices.Sorted(t.Keys()) {
		name, keyErr := stablejson.MarshalStrict(key)
		value, err := stablejson.MarshalStrict(t.Peek(key))
		if err := errors.Join(keyErr, err); err != nil {
			return nil, fmt.Errorf("key %.100q: %w", key, err)
		}
		if i > 0 {
			data = append(data, ',')
		}
		data = append(append(append(data, name...), ':'), value...)
	}
	return append(data, '}'), nil
}

var errEntriesMissing = errors.New("the entries of a state.Map are missing; they belong in the table grain_map")

// Decode adds the entries of the JSON object data to t. Like json.Unmarshal, it skips the fields that V lacks. See UnknownFieldErr.
func Decode[K comparable, V any](t *Table, data []byte) error {
	if bytes.Equal(data, []byte(marker)) {
		return errEntriesMissing
	}
	var values map[string]*V
	if t.unknownFieldErr = stablejson.UnmarshalStrict(data, &values); t.unknownFieldErr != nil {
		values = nil
		if err := stablejson.Unmarshal(data, &values); err != nil {
			return err
		}
	}

	for stored, value := range values {
		key, err := respell(reflect.TypeFor[K](), stored)
		if err != nil {
			return err
		}
		if value == nil {
			value = new(V)
		}
		t.hasRespelledKey = t.hasRespelledKey || key != stored
		t.Set(key, value)
	}
	return nil
}

// UnknownFieldErr returns an error if Decode has skipped a field.
func (t *Table) UnknownFieldErr() error {
	if t == nil {
		return nil
	}
	return t.unknownFieldErr
}
