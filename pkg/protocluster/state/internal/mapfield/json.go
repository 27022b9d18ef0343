package mapfield

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file converts a table to and from the JSON of the ordinary map with the same entries, and copies it.

// MarshalJSON implements json.Marshaler.
func (t *Table) MarshalJSON() ([]byte, error) {
	if t != nil && t.isMarker {
		return []byte(marker), nil
	}

	data := []byte{'{'}
	for i, key := range slices.Sorted(t.Keys(nil)) {
		decoded, err := t.peek(t.entries[key])
		if err != nil {
			return nil, t.unreadableError(key, err)
		}
		name, keyErr := stablejson.MarshalStrict(key)
		value, err := stablejson.MarshalStrict(decoded)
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

// Detach implements [deepcopy.Detacher]. The copy is an ordinary container. An entry that can't be decoded fails the step, and stays JSON.
func (t *Table) Detach(copyOf deepcopy.CopyFunc) any {
	copied := NewTable(t.typ)
	for key := range t.Keys(nil) {
		value, err := t.peek(t.entries[key])
		if err == nil {
			copied.Set(key, copyOf(value))
			continue
		}

		copied.addAccepted(key, t.entries[key].JSON)
		if t.isTracked() {
			t.onUnreadable(t.unreadableError(key, err))
		}
	}
	return copied
}

var errEntriesMissing = errors.New("the entries of a state.Map are missing; they belong in the table grain_map")

// Decode adds the entries of the JSON object data to t. Like json.Unmarshal, it skips the fields that V lacks. See UnknownFieldErr.
func Decode[K comparable, V any](t *Table, data []byte) error {
	if bytes.Equal(data, []byte(marker)) {
		return errEntriesMissing
	}
	var values map[string]*V
	t.unknownFieldErr = stablejson.UnmarshalStrict(data, &values)
	if t.unknownFieldErr != nil {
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
