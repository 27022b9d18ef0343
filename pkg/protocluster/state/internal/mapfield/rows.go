package mapfield

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file has what the stores and the saves need to know about the rows of maps.

// marker is the JSON that stands for a map's entries in the row of its state. It is part of the stored format.
const marker = `"in the table grain_map"`

// MayHaveRows reports whether the JSON of a state's row may have a marker. If not, the state is whole without Join.
func MayHaveRows(state []byte) bool { return bytes.Contains(state, []byte(marker)) }

// Join replaces the markers in the state of r with the entries in rows, and lists those fields in r.Maps. The argument rows is
// a JSON object with an object of entries for each field, and must have been read together with r.
//
// Rows without a marker are ignored. A marker without rows stays, so the state doesn't load.
func Join(r *driver.Record, rows []byte) error {
	if len(rows) == 0 || !MayHaveRows(r.State.JSON) {
		return nil
	}
	var byField map[string]json.RawMessage
	if err := json.Unmarshal(rows, &byField); err != nil {
		return fmt.Errorf("read the table grain_map: %w", err)
	}

	state := r.State.JSON
	whole := make([]byte, 0, len(state)+len(rows))
	copied := 0 // the length of the part of state that whole covers
	d := jsontext.NewDecoder(bytes.NewBuffer(state), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	first, err := d.ReadToken()
	for isObject := first.Kind() == '{'; isObject && err == nil && d.PeekKind() == '"'; {
		var field string
		var value []byte
		field, value, err = readMember(d)
		if entries := byField[field]; entries != nil && string(value) == marker {
			end := int(d.InputOffset())
			whole = append(append(whole, state[copied:end-len(marker)]...), entries...)
			copied = end
			r.Maps = append(r.Maps, field)
		}
	}
	r.State.JSON = append(whole, state[copied:]...) // decoding reports any invalid JSON, which makes only this state unreadable
	return nil
}

// readMember reads the next member of an object. The value is valid until d is used again.
func readMember(d *jsontext.Decoder) (name string, value []byte, err error) {
	token, err := d.ReadToken()
	if err != nil {
		return "", nil, err
	}
	name = token.String()
	value, err = d.ReadValue()
	return name, value, err
}

// Writes are the rows that one or more steps write. The maps in Cleared lose their stored entries first.
type Writes struct {
	Cleared []string
	Entries []driver.MapEntry // a later element replaces an earlier one with the same field and key
}

// Append adds the writes of a later step.
func (w *Writes) Append(later Writes) {
	if len(later.Cleared) > 0 {
		isCleared := func(e driver.MapEntry) bool { return slices.Contains(later.Cleared, e.Field) }
		w.Entries = slices.DeleteFunc(w.Entries, isCleared)
		w.Cleared = append(w.Cleared, later.Cleared...)
	}
	w.Entries = append(w.Entries, later.Entries...)
}

// AddTo sets the map's rows in c, each of them once.
func (w Writes) AddTo(c *driver.Change) {
	c.ClearedMaps, c.MapEntries = w.Cleared, w.Entries
	if len(w.Entries) < 2 {
		return
	}

	order := func(a, b driver.MapEntry) int {
		return cmp.Or(cmp.Compare(a.Field, b.Field), cmp.Compare(a.Key, b.Key))
	}
	entries := slices.Clone(w.Entries)
	slices.Reverse(entries) // CompactFunc keeps the first of its equals
	slices.SortStableFunc(entries, order)
	c.MapEntries = slices.CompactFunc(entries, func(a, b driver.MapEntry) bool { return order(a, b) == 0 })
}
