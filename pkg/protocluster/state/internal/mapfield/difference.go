package mapfield

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file finds out how the maps of a state have changed since the last accepted step, and which rows a save has to write.

// A Difference describes how each map of a state differs from what was last accepted. It is nil for a state without maps.
type Difference []fieldDifference

type fieldDifference struct {
	table    *Table // the one that the field has now; may be nil
	size     int    // of its JSON, roughly
	edits    []edit // of the table's open entries that have changed
	compared int    // the bytes of JSON that it took to find them

	replaced    bool   // the field has another table than before, and one of the two has entries
	replacement []byte // the JSON of that table
}

// An edit is the new JSON of an entry, which is nil if it is deleted.
type edit struct {
	*entry

	data []byte
}

// Compare returns the changes to the maps. It fails if they can't be stored.
func (tr *Tracker) Compare() (d Difference, err error) {
	for i := range tr.fields {
		f := &tr.fields[i]
		t := f.Table(tr.state)
		if first := slices.IndexFunc(d, func(other fieldDifference) bool { return t != nil && other.table == t }); first >= 0 {
			return nil, fmt.Errorf("%s and %s are the same state.Map; copy the entries instead, or assign a new map to one of them",
				tr.fields[first].Path, f.Path)
		}

		found, err := f.compareWith(t)
		if err != nil {
			return nil, err
		}
		d = append(d, found)
	}
	return d, nil
}

// Unchanged returns the difference of a state that has just been loaded.
func (tr *Tracker) Unchanged() (d Difference) {
	for _, f := range tr.fields {
		d = append(d, fieldDifference{table: f.table, size: f.size})
	}
	return d
}

// compareWith returns the difference of f, whose table is now t.
func (f *trackedField) compareWith(t *Table) (d fieldDifference, err error) {
	d = fieldDifference{table: t, size: f.size, replaced: t != f.table && t.Len()+f.length > 0}
	if t == nil {
		d.size = 0
		return d, nil
	}
	t.adopt()

	toCheck := make(map[string]any)
	for _, e := range t.open {
		data, changed, err := f.compare(e)
		if err != nil {
			return d, err
		}
		d.compared += len(data)
		if changed {
			d.edits = append(d.edits, edit{e, data})
			d.size += sizeOf(e.key, data) - sizeOf(e.key, e.accepted)
		}
		if e.value != nil && (changed || f.Values.MayHideChanges()) {
			toCheck[e.key] = e.value
		}
	}

	if d.replaced {
		if d.replacement, err = t.MarshalJSON(); err != nil {
			return d, fmt.Errorf("%s: %w", f.Path, err)
		}
		d.size = len(d.replacement)
		toCheck = maps.Collect(t.Values())
	}
	return d, f.Values.Check(toCheck)
}

// sizeOf returns the bytes that an entry with the given JSON adds to the JSON of its map.
func sizeOf(key string, data []byte) int {
	if data == nil {
		return 0
	}
	return len(key) + len(data) + len(`"":,`)
}

// Empty reports whether no map has changed.
func (d Difference) Empty() bool {
	return !slices.ContainsFunc(d, func(f fieldDifference) bool { return f.replaced || len(f.edits) > 0 })
}

// ChangesData reports whether the maps have changed in more than which of the maps and slices in their values are nil.
func (tr *Tracker) ChangesData(d Difference) bool {
	for i, f := range tr.fields {
		changesData := func(e edit) bool {
			return e.data == nil || e.accepted == nil || !f.Values.SameData(e.value, e.accepted)
		}
		if d[i].replaced || slices.ContainsFunc(d[i].edits, changesData) {
			return true
		}
	}
	return false
}

// Size returns the approximate length of the JSON of all the maps.
func (d Difference) Size() (n int) {
	for _, f := range d {
		n += f.size
	}
	return n
}

// Compared returns the length of the JSON that was compared to find d.
func (d Difference) Compared() (n int) {
	for _, f := range d {
		n += f.compared
	}
	return n
}

// Extend returns a hash of d and of hash, which covers the rest of the state. It is hash itself if d is empty.
func (d Difference) Extend(hash [sha256.Size]byte) [sha256.Size]byte {
	if d.Empty() {
		return hash
	}
	h := sha256.New()
	h.Write(hash[:])
	for _, f := range d {
		fmt.Fprintf(h, "%t%s\x00", f.replaced, f.replacement) // JSON has no NUL
		for _, e := range f.edits {
			fmt.Fprintf(h, "%q%s\x00", e.key, e.data)
		}
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Writes returns the rows that a save of the state has to write, given its difference d. If erase is set, the save first deletes all rows.
func (tr *Tracker) Writes(d Difference, erase bool) (w Writes, err error) {
	for _, name := range tr.inRows {
		if tr.staysInline || !slices.ContainsFunc(tr.fields, func(f trackedField) bool { return f.Name == name }) {
			w.Cleared = append(w.Cleared, name) // its entries are now in the state's own row, or gone
		}
	}
	if tr.staysInline {
		return w, nil
	}

	for i, f := range tr.fields {
		edits := d[i].edits
		if rewrite := erase || d[i].replaced || !f.matches; rewrite {
			if edits, err = f.allEntries(d[i].table); err != nil {
				return Writes{}, err
			}
			// Clearing a map that gets its first rows removes any that a deleted state has left behind.
			if len(edits) > 0 || slices.Contains(tr.inRows, f.Name) {
				w.Cleared = append(w.Cleared, f.Name)
			}
		}

		for _, e := range edits {
			if err := checkKey(f.Key, e.key); err != nil && e.data != nil {
				return Writes{}, fmt.Errorf("%s: %w", f.Path, err)
			}
			w.Entries = append(w.Entries, driver.MapEntry{Field: f.Name, Key: e.key, JSON: e.data})
		}
	}
	return w, nil
}

// allEntries returns an edit that writes each entry of t.
func (f *Field) allEntries(t *Table) (edits []edit, err error) {
	for _, key := range slices.Sorted(t.Keys()) {
		e := edit{entry: t.entries[key]}
		if e.data, _, err = f.compare(e.entry); err != nil {
			return nil, err
		}
		edits = append(edits, e)
	}
	return edits, nil
}

// Accept records that the changes in d can no longer be rolled back, and makes every Savepoint invalid. If saved is set, the result of
// Writes will be stored. Otherwise, d must be empty.
func (tr *Tracker) Accept(d Difference, saved bool) {
	if saved {
		tr.inRows = tr.inRows[:0:0]
	}
	for i := range tr.fields {
		f := &tr.fields[i]
		f.table = cmp.Or(d[i].table, NewTable())
		f.table.tracked = true
		f.setTable(tr.state, f.table)
		f.length, f.size = f.table.length, d[i].size
		for _, e := range d[i].edits {
			e.accepted = e.data
		}
		f.table.forgetDeleted()

		if saved {
			f.matches = !tr.staysInline && f.length > 0
			if f.matches {
				tr.inRows = append(tr.inRows, f.Name)
			}
		}
	}
}
