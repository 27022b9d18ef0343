package mapfield

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// A Tracker follows the maps in the state of one activation. Only the actor may use it. The zero value has no maps.
type Tracker struct {
	state  any
	fields []trackedField
	// inRows names the maps that have rows once the accepted steps are saved. After a load, the type may lack some of them.
	inRows []string
	// staysInline is set if saves store the whole state in its own row, as they do while its type has a Lower function.
	staysInline bool
}

// A trackedField describes a map as of the load or the last accepted step.
type trackedField struct {
	*Field

	table   *Table // not nil
	length  int
	size    int  // of its JSON, roughly
	matches bool // its rows are its entries, so a save need only write those that have changed
}

// Track returns the tracker of a state that has just been loaded. The argument inRows names the maps that were loaded from rows, and
// converted reports whether a Lift function has built the state, which may have changed any entry.
func (fs Fields) Track(state any, inRows []string, converted, staysInline bool) (Tracker, error) {
	tr := Tracker{state: state, inRows: inRows, staysInline: staysInline}
	for i := range fs {
		tr.fields = append(tr.fields, trackedField{Field: &fs[i]})
	}
	tr.Allocate()

	for i := range tr.fields {
		f := &tr.fields[i]
		t := f.Table(state)
		data, err := t.MarshalJSON()
		if err != nil {
			return Tracker{}, fmt.Errorf("%s: %w", f.Path, err)
		}
		if converted {
			t.adopt()
		}
		t.tracked = true
		f.table, f.length, f.size = t, t.length, len(data)
		f.matches = slices.Contains(inRows, f.Name) && !converted && !t.hasRespelledKey
	}
	return tr, nil
}

// Allocate gives each map of the state a table, so that a copy of the map refers to the same entries, even while it is empty.
func (tr *Tracker) Allocate() {
	for _, f := range tr.fields {
		if f.Table(tr.state) == nil {
			f.setTable(tr.state, NewTable())
		}
	}
}

// tables returns the tables that the state has now.
func (tr *Tracker) tables() iter.Seq[*Table] {
	return func(yield func(*Table) bool) {
		for _, f := range tr.fields {
			if t := f.Table(tr.state); t != nil && !yield(t) {
				return
			}
		}
	}
}

// A Savepoint is a moment to which the tables of a state can be rolled back.
type Savepoint []tableSavepoint

type tableSavepoint struct {
	field  *Field
	table  *Table
	length int
	open   int // the number of open entries
}

// Savepoint returns the present moment. The caller must be able to restore the state's own memory, and the variable that each
// argument of record points to, together with all that it refers to.
func (tr *Tracker) Savepoint(record func(pointer any)) (p Savepoint) {
	for _, f := range tr.fields {
		t := f.Table(tr.state)
		if t == nil {
			continue
		}
		t.adopt()
		for _, e := range t.open {
			record(&e.value)
		}
		p = append(p, tableSavepoint{field: f.Field, table: t, length: t.length, open: len(t.open)})
	}
	return p
}

// Restore undoes the changes to the entries that have been opened since p, and reports whether that has restored all that they
// refer to. They stay open, because a continuation may still hold them. Like Audit, it also undoes and reports the changes
// that were made to them while they were closed.
func (p Savepoint) Restore() (restored bool, lateChange error) {
	restored = true
	for _, s := range p {
		s.table.length = s.length
		for _, e := range s.table.open[s.open:] {
			e.whenOpened.Restore()
			restored = restored && !e.whenOpened.Partial()
			if s.field.isIntact(e) {
				continue
			}
			_ = e.revert() // the caller finds what remains
			restored = false
			if changedWhileClosed := !e.whenOpened.Partial(); changedWhileClosed {
				lateChange = s.field.lateChangeError(e)
			}
		}
	}
	return restored, lateChange
}

// isIntact reports whether e is as it was last accepted.
func (f *Field) isIntact(e *entry) bool {
	if _, changed, err := f.compare(e); changed || err != nil {
		return false
	}
	return e.value == nil || !f.Values.MayHideChanges() || f.Values.Check(map[string]any{e.key: e.value}) == nil
}

// compare returns the JSON of e, which is nil if it is deleted, and reports whether that differs from what was last accepted.
func (f *Field) compare(e *entry) (data []byte, changed bool, err error) {
	if e.value == nil {
		return nil, e.accepted != nil, nil
	}
	if data, err = stablejson.MarshalWithEmptyMaps(e.value); err != nil {
		return nil, false, fmt.Errorf("%s[%.100s]: %w", f.Path, e.key, err)
	}
	same := bytes.Equal(data, e.accepted) || f.Values.OnlyReordered(e.value, data, e.accepted)
	return data, !same, nil
}
