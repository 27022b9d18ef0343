package mapfield

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file has what the stores and the saves need to know about the rows of maps.

// marker is the JSON that stands for a map's entries in the row of its state. It is part of the stored format.
const marker = `"in the table grain_map"`

// MayHaveRows reports whether the JSON of a state's row may have a marker. If not, the state is whole without Join.
func MayHaveRows(state []byte) bool { return bytes.Contains(state, []byte(marker)) }

// Rows holds the rows of a state's maps: for each field, the JSON object of its entries, without the closing brace.
type Rows map[string][]byte

// Add adds a row.
func (rs Rows) Add(field string, key, value []byte) {
	object, separator := rs[field], byte(',')
	if object == nil {
		separator = '{'
	}
	object, _ = jsontext.AppendQuote(append(object, separator), key) // it replaces invalid UTF-8, as decoding would
	rs[field] = append(append(object, ':'), value...)
}

// Join replaces the markers in the state of r with their entries, and lists those fields in r.Maps. The rows must have been read
// together with r.
//
// Rows without a marker are ignored. A marker without rows stays, so the state doesn't load.
func (rs Rows) Join(r *driver.Record) {
	if len(rs) == 0 || !MayHaveRows(r.State.JSON) {
		return
	}
	r.State.JSON = replaceMembers(r.State.JSON, func(field string, value []byte) []byte {
		if rs[field] == nil || string(value) != marker {
			return value
		}
		r.Maps = append(r.Maps, field)
		return append(rs[field], '}')
	})
}

// A database aggregates rows much faster as plain text than as JSON. Each field, key and value follows a Separator, whose first
// character only a key can contain.
const (
	Separator = escape + ";"
	escape    = "\x1e"
	escaped   = escape + "."

	// RowAsText is the SQL expression for that form of a row of grain_map.
	RowAsText = `'` + Separator + `' || field || '` + Separator + `' || replace(key, '` + escape + `', '` + escaped + `') || '` +
		Separator + `' || CAST(value AS text)`
)

// Join is like [Rows.Join] for rows that a database has aggregated.
func Join(r *driver.Record, aggregated []byte) {
	rows := make(Rows)
	for parts := bytes.Split(aggregated, []byte(Separator))[1:]; len(parts) >= 3; parts = parts[3:] {
		rows.Add(string(parts[0]), bytes.ReplaceAll(parts[1], []byte(escaped), []byte(escape)), parts[2])
	}
	rows.Join(r)
}

// Split returns the JSON of a state with its maps empty, and the objects that they had, by their names.
func (fs Fields) Split(state []byte) (rest []byte, objects map[string][]byte) {
	if len(fs) == 0 || state == nil {
		return state, nil
	}
	objects = make(map[string][]byte)
	return replaceMembers(state, func(name string, value []byte) []byte {
		if value[0] != '{' || !slices.ContainsFunc(fs, func(f Field) bool { return f.Name == name }) {
			return value
		}
		objects[name] = value
		return []byte("{}")
	}), objects
}

// replaceMembers returns a copy of object whose members have the values that replace returns.
func replaceMembers(object []byte, replace func(name string, value []byte) []byte) (result []byte) {
	copied := 0 // the length of the part of object that result covers
	forEachMember(object, func(name string, start, end int) {
		result = append(append(result, object[copied:start]...), replace(name, object[start:end])...)
		copied = end
	})
	return append(result, object[copied:]...)
}

// forEachMember calls f with the name of each member of a JSON object, and the offsets of its value. Any other JSON has no members.
// It stops at invalid JSON, which decoding the state then reports.
func forEachMember(object []byte, f func(name string, start, end int)) {
	d := jsontext.NewDecoder(bytes.NewBuffer(object), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if first, _ := d.ReadToken(); first.Kind() != '{' {
		return
	}

	for d.PeekKind() == '"' {
		token, err := d.ReadToken()
		if err != nil {
			return
		}
		name := token.String()
		value, err := d.ReadValue()
		if err != nil {
			return
		}
		end := int(d.InputOffset())
		f(name, end-len(value), end)
	}
}

// Writes are the rows that one or more steps write. The maps in Cleared lose their stored entries first.
type Writes struct {
	Cleared []string
	Entries []driver.MapEntry // a later element replaces an earlier one with the same field and key

	clearedRows int // about how many rows are deleted by Cleared, or by an erasure
}

// add adds the edits of the map f. It fails if a row can't hold one of their keys.
func (w *Writes) add(f *Field, edits []edit) error {
	for _, e := range edits {
		row := driver.MapEntry{Field: f.Name, Key: e.key}
		if e.data != "" {
			if err := checkKey(f.Type.Key(), e.key); err != nil {
				return fmt.Errorf("%s: %w", f.Path, err)
			}
			row.JSON = []byte(e.data)
		}
		w.Entries = append(w.Entries, row)
	}
	return nil
}

// Append adds the writes of a later step.
func (w *Writes) Append(later Writes) {
	if len(later.Cleared) > 0 {
		isCleared := func(e driver.MapEntry) bool { return slices.Contains(later.Cleared, e.Field) }
		w.Entries = slices.DeleteFunc(w.Entries, isCleared)
		w.Cleared = append(w.Cleared, later.Cleared...)
	}
	w.Entries = append(w.Entries, later.Entries...)
	w.clearedRows += later.clearedRows
}

// ExtraTime returns how much longer than an ordinary save the writes may take on a slow database. It is zero unless they are many.
func (w *Writes) ExtraTime() time.Duration {
	const perClearedRow, perRow, perByte = 50 * time.Microsecond, 200 * time.Microsecond, 200 * time.Nanosecond
	extra := time.Duration(w.clearedRows) * perClearedRow
	for _, e := range w.Entries {
		extra += perRow + time.Duration(len(e.Key)+len(e.JSON))*perByte
	}
	return extra.Truncate(time.Second)
}
