package mapfield

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
)

// This file finds out how the maps of a state have changed since the last accepted step, and which rows a save has to write.

// A Difference describes how each map of a state differs from what was last accepted. It is nil for a state without maps.
type Difference []fieldDifference

type fieldDifference struct {
	table    *Table // the one that the field has now; may be nil
	size     int    // of its JSON, roughly
	edits    []edit // of the table's open entries that have changed
	compared int    // the bytes of JSON that it took to find them
	replaced bool   // the field has another table than before, and one of the two has entries
}

// An edit is the new JSON of an entry, which is empty if it is deleted.
type edit struct {
	*entry

	data string
}

// Compare returns the changes to the maps. It fails if they can't be stored.
func (tr *Tracker) Compare() (d Difference, err error) {
	for _, f := range tr.fields {
		t := f.Table(tr.state)
		if first := slices.IndexFunc(d, func(other fieldDifference) bool { return t != nil && other.table == t }); first >= 0 {
			return nil, fmt.Errorf("%s and %s are the same state.Map; copy the entries instead, or assign a new map to one of them",
				tr.fields[first].Path, f.Path)
		}

		if t != nil {
			tr.adopt(f.Field, t)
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
		d = append(d, fieldDifference{table: f.table, size: f.table.size})
	}
	return d
}

// compareWith returns the difference of f, whose table is now t.
func (f *trackedField) compareWith(t *Table) (d fieldDifference, err error) {
	d = fieldDifference{table: t, replaced: t != f.table && t.Len()+f.length > 0}
	if t == nil {
		return d, nil
	}

	d.size = t.size
	toCheck := make(map[string]any)
	for _, e := range t.open {
		data, changed, err := f.compare(e.entry)
		if err != nil {
			return d, err
		}
		d.compared += len(data)
		if changed {
			d.edits = append(d.edits, edit{e.entry, data})
			d.size += sizeOf(e.key, data) - sizeOf(e.key, e.accepted)
		}
		if e.Value != nil && (changed || f.Values.MayHideChanges()) {
			toCheck[e.key] = e.Value
		}
	}
	return d, f.Values.Check(toCheck)
}

// compare returns the JSON of e, which is empty if it is deleted, and reports whether that differs from what was last accepted.
func (f *Field) compare(e *entry) (data string, changed bool, err error) {
	if e.Value == nil {
		return e.JSON, e.JSON != e.accepted, nil
	}
	if data, err = encode(e.Value); err != nil {
		return "", false, fmt.Errorf("%s[%.100s]: %w", f.Path, e.key, err)
	}
	if f.sameJSON(e.Value, data, e.accepted) {
		return e.accepted, false, nil
	}
	return data, true, nil
}

// sameJSON reports whether data, the JSON of value, means the same as earlier.
func (f *Field) sameJSON(value any, data, earlier string) bool {
	return data == earlier || f.Values.OnlyReordered(value, data, earlier)
}

// sizeOf returns the bytes that an entry with the given JSON adds to the JSON of its map.
func sizeOf(key, data string) int {
	if data == "" {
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
			return e.Value == nil || e.accepted == "" || !f.Values.SameData(e.Value, e.accepted)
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
		fmt.Fprintf(h, "%p\x00", f.table) // with its edits, that determines the entries
		for _, e := range f.edits {
			fmt.Fprintf(h, "%q%s\x00", e.key, e.data) // JSON has no NUL
		}
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Writes returns the rows that a save of the state has to write, given its difference d. If erase is set, the save first deletes all rows.
func (tr *Tracker) Writes(d Difference, erase bool) (w Writes, err error) {
	for _, name := range tr.inRows {
		if tr.staysInline || !slices.ContainsFunc(tr.fields, func(f *trackedField) bool { return f.Name == name }) {
			w.Cleared = append(w.Cleared, name) // its entries are now in the state's own row, or gone
		}
	}

	for i, f := range tr.fields {
		edits := d[i].edits
		switch {
		case tr.staysInline:
			continue
		case f.differingRows != nil && !erase:
			edits, err = f.editsFrom(f.differingRows, d[i].table)
		case erase || d[i].replaced || !f.matches:
			edits, err = f.editsFrom(nil, d[i].table)
			// Clearing a map that gets its first rows removes any that a deleted state has left behind.
			if len(edits) > 0 || slices.Contains(tr.inRows, f.Name) {
				w.Cleared = append(w.Cleared, f.Name)
			}
		}
		if err := cmp.Or(err, w.add(f.Field, edits)); err != nil {
			return Writes{}, err
		}
	}

	if erase || len(w.Cleared) > 0 {
		w.clearedRows = tr.rowCount
	}
	return w, nil
}

// editsFrom returns the edits that turn rows, a JSON object, into the entries of t.
func (f *Field) editsFrom(rows []byte, t *Table) (edits []edit, err error) {
	stored := make(map[string][]byte)
	forEachMember(rows, func(key string, start, end int) {
		if t.has(key) {
			stored[key] = rows[start:end]
		} else {
			edits = append(edits, edit{entry: &entry{key: key}})
		}
	})

	for key := range t.Keys(nil) {
		data, _, err := f.compare(t.entries[key])
		if err != nil {
			return nil, err
		}
		if data != string(stored[key]) {
			edits = append(edits, edit{t.entries[key], data})
		}
	}
	return edits, nil
}

// Accept records that the changes in d can no longer be rolled back, and makes every Savepoint invalid. If saved is set, the result of
// Writes will be stored. Otherwise, d must be empty.
func (tr *Tracker) Accept(d Difference, saved bool) {
	if saved {
		tr.inRows = nil
		tr.rowCount = 0
	}
	for i, f := range tr.fields {
		f.table = d[i].table
		if f.table == nil {
			f.table = NewTable(f.Type)
			f.setTable(tr.state, f.table)
		}
		f.length = f.table.length
		f.table.size = d[i].size
		for _, e := range d[i].edits {
			e.accepted = e.data
			e.isNormalized = true
		}

		if saved {
			f.matches = !tr.staysInline && f.length > 0
			f.differingRows = nil
			if f.matches {
				tr.inRows = append(tr.inRows, f.Name)
				tr.rowCount += f.length
			}
		}
	}
}
