package mapfield

import (
	"fmt"
	"iter"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A Tracker follows the maps in the state of one activation. Only the actor may use it. The zero value has no maps.
type Tracker struct {
	state        any
	fields       []*trackedField
	onUnreadable UnreadableFunc
	// inRows names the maps that have rows once the accepted steps are saved. After a load, the type may lack some of them.
	inRows   []string
	rowCount int // of those maps, roughly
	// staysInline is set if saves store the whole state in its own row, as they do while its type has a Lower function.
	staysInline bool
}

// A trackedField describes a map as of the load or the last accepted step.
type trackedField struct {
	*Field

	table   *Table // not nil
	length  int
	matches bool // its rows are its entries, so a save need only write those that have changed
	// differingRows is the JSON object of its rows, if those have been loaded and may not match. The first save compares them.
	differingRows []byte
}

// A Load describes how an activation has loaded its state.
type Load struct {
	Record  driver.Record
	Objects map[string][]byte // the JSON of its maps, as Split has returned it

	IsLazy      bool // the state has been decoded without Objects; otherwise a Lift function may have changed any entry
	StaysInline bool // see Tracker
}

// Track returns the tracker of a state that has just been loaded.
func (fs Fields) Track(state any, l Load, onUnreadable UnreadableFunc) (Tracker, error) {
	const shortEntry = 10 // bytes of JSON
	tr := Tracker{state: state, onUnreadable: onUnreadable, staysInline: l.StaysInline,
		inRows: l.Record.Maps, rowCount: len(l.Record.State.JSON) / shortEntry}
	for i := range fs {
		f := &trackedField{Field: &fs[i], table: NewTable(fs[i].Type)}
		tr.fields = append(tr.fields, f)
		tr.adopt(f.Field, f.table)

		for key, value := range f.Table(state).Decoded() {
			data, err := encode(value)
			if err != nil {
				return Tracker{}, fmt.Errorf("%s[%.100s]: %w", f.Path, key, err)
			}
			f.table.addAccepted(key, data)
			f.table.entries[key].Copy = f.Values.CopyIfUnstored(value)
		}
		asStored := l.IsLazy && f.table.addStored(l.Objects[f.Name])

		f.setTable(state, f.table)
		f.length = f.table.length
		if slices.Contains(tr.inRows, f.Name) {
			f.matches = asStored
			if !asStored {
				f.differingRows = l.Objects[f.Name]
			}
		}
	}
	return tr, nil
}

// addStored adds the entries of a JSON object without decoding them. It reports whether each key keeps its stored spelling.
func (t *Table) addStored(object []byte) (sameKeys bool) {
	sameKeys = true
	text := string(object)
	forEachMember(object, func(stored string, start, end int) {
		key, err := respell(t.typ.Key(), stored)
		if err != nil {
			key = stored // only a loop that reaches it fails
		}
		sameKeys = sameKeys && key == stored
		t.addAccepted(key, text[start:end])
	})
	return sameKeys
}

func (t *Table) addAccepted(key, data string) {
	t.entries[key] = &entry{key: key, content: encoded(data), accepted: data}
	t.length = len(t.entries)
	t.size += sizeOf(key, data)
}

// Allocate gives each map of the state a table, so that a copy of the map refers to the same entries, even while it is empty.
func (tr *Tracker) Allocate() {
	for _, f := range tr.fields {
		if f.Table(tr.state) == nil {
			f.setTable(tr.state, NewTable(f.Type))
		}
	}
}

// tables returns the tables that the state has now, and tracks any that a handler has put there.
func (tr *Tracker) tables() iter.Seq2[*Field, *Table] {
	return func(yield func(*Field, *Table) bool) {
		for _, f := range tr.fields {
			t := f.Table(tr.state)
			if t == nil {
				continue
			}
			tr.adopt(f.Field, t)
			if !yield(f.Field, t) {
				return
			}
		}
	}
}

// adopt makes t the tracked table of f. If it was not tracked, all of its entries are new.
func (tr *Tracker) adopt(f *Field, t *Table) {
	t.field = f
	if t.isTracked() {
		return
	}
	t.onUnreadable, t.order = tr.onUnreadable, new(order)
	for _, e := range t.entries {
		t.openEntry(e)
	}
}

// A Savepoint is a moment to which the tables of a state can be rolled back.
type Savepoint []tableSavepoint

type tableSavepoint struct {
	table  *Table
	length int
	open   int // the number of open entries
}

// Savepoint returns the present moment. The caller must be able to restore the state's own memory, and the variable that each
// argument of record points to, together with all that it refers to.
func (tr *Tracker) Savepoint(record func(pointer any)) (p Savepoint) {
	for _, t := range tr.tables() {
		for _, e := range t.open {
			record(&e.content)
		}
		p = append(p, tableSavepoint{table: t, length: t.length, open: len(t.open)})
	}
	return p
}

// Restore undoes the changes to the entries that have been opened since p, and reports whether that includes all of their unstored
// fields. Where it can, it restores a value in place, because a continuation may still hold it.
func (p Savepoint) Restore() (fullyRestored bool) {
	fullyRestored = true
	for _, s := range p {
		s.table.length = s.length
		for _, e := range s.table.open[s.open:] {
			e.whenOpened.Restore()
			if e.whenOpened.Partial() {
				e.content = encoded(e.accepted)
				fullyRestored = false
			}
		}
	}
	return fullyRestored
}
