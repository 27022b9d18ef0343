package mapfield

import (
	"iter"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A Table holds the entries of a state.Map. Its keys are in the form that JSON gives them, and its values are pointers, all of one
// type. A nil Table is empty, and can only be read.
type Table struct {
	entries map[string]*entry // includes those that are deleted but still open
	length  int               // the number of entries that have a value

	// A table is tracked once it has been part of an activation's state. Any other is an ordinary container, and opens no entry.
	tracked bool
	mu      sync.Mutex // lets several goroutines read at once, although that opens entries
	open    []*entry   // in the order in which they were opened
	closed  []*entry   // those that have been open, for the audit; some may be open again, or gone

	byAddress map[uintptr]*entry // see close.go

	// These describe the JSON that the table was decoded from.
	unknownFieldErr error // names a field that the values lack
	hasRespelledKey bool  // a key had another spelling than it has now

	isMarker bool                // the table stands for entries that are in rows; see WithMarkers
	asLoaded func(value any) any // not nil if the table is a view; see Field.ShareView
}

// An entry is one key of a Table.
type entry struct {
	key   string
	value any // nil if the entry is deleted

	// accepted is the value's JSON as of the last accepted step, or nil if it had none. It is first computed when the entry is opened.
	accepted   []byte
	whenOpened undo.Log  // of value; empty while the entry is closed
	addresses  []uintptr // its keys in Table.byAddress, as of when it was last closed

	isOpen   bool // it is in Table.open
	isListed bool // it is in Table.closed
}

// NewTable returns an empty table.
func NewTable() *Table { return &Table{entries: make(map[string]*entry)} }

// Len returns the number of entries.
func (t *Table) Len() int {
	if t == nil {
		return 0
	}
	return t.length
}

// Get returns the value of key, or nil if there is none. The caller may change what it points to.
func (t *Table) Get(key string) any {
	if t == nil {
		return nil
	}
	e := t.entries[key]
	switch {
	case e == nil || e.value == nil:
		return nil
	case t.asLoaded != nil:
		return t.asLoaded(e.value)
	}
	t.openEntry(e)
	return e.value
}

// Set gives key a value, which must not be nil.
func (t *Table) Set(key string, value any) {
	t.mustBeWritable()
	e := t.entries[key]
	if e == nil {
		e = &entry{key: key}
		t.entries[key] = e
	}

	t.openEntry(e)
	if e.value == nil {
		t.length++
	}
	e.value = value
}

// Delete deletes key, if it has a value.
func (t *Table) Delete(key string) {
	if t == nil {
		return
	}
	t.mustBeWritable()
	e := t.entries[key]
	if e == nil || e.value == nil {
		return
	}

	t.openEntry(e)
	e.value = nil
	t.length--
	if !t.tracked {
		delete(t.entries, key)
	}
}

func (t *Table) mustBeWritable() {
	if t.asLoaded != nil {
		//nolint:forbidigo // package index recovers, and fails the save
		panic("state: an index's Keys function must not change a state.Map")
	}
}

// Keys returns the keys in no particular order. It opens no entry.
func (t *Table) Keys() iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range t.Values() {
			if !yield(key) {
				return
			}
		}
	}
}

// Values is like Keys, but also returns the values, which the caller must not change.
func (t *Table) Values() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		if t == nil {
			return
		}
		for key, e := range t.entries {
			if e.value != nil && !yield(key, e.value) {
				return
			}
		}
	}
}

// Peek is like Get for a caller that doesn't change the value.
func (t *Table) Peek(key string) any {
	if t == nil || t.entries[key] == nil {
		return nil
	}
	return t.entries[key].value
}

// openEntry records that a handler may change e, which it has not done yet.
func (t *Table) openEntry(e *entry) {
	if !t.tracked {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if e.isOpen {
		return
	}

	if e.accepted == nil && e.value != nil {
		e.accepted, _ = stablejson.MarshalWithEmptyMaps(e.value) // the end of the step encodes it again, and reports the error
	}
	e.isOpen = true
	e.whenOpened.Add(&e.value)
	t.open = append(t.open, e)
}

// adopt makes t tracked, if a handler or a Lift function has put it into the state. Any of its values may be held or shared.
func (t *Table) adopt() {
	if t == nil || t.tracked {
		return
	}
	t.tracked = true
	for _, e := range t.entries {
		t.openEntry(e)
	}
}
