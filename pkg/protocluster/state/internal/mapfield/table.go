package mapfield

import (
	"fmt"
	"reflect"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// A Table holds the entries of a state.Map. Its keys are in the form that JSON gives them, and its values are pointers, all of one
// type. A nil Table is empty, and can only be read.
//
// A table is tracked once it has been part of an activation's state. Any other is an ordinary container, and opens no entry.
type Table struct {
	typ     reflect.Type      // map[K]*V
	entries map[string]*entry // includes those that are deleted but still open
	length  int               // the number of entries that exist

	additions int // how often Set has added a key since the table became tracked

	unknownFieldErr error // names a field that the values lack, and that Decode has skipped

	isMarker bool   // the table stands for entries that are in rows; see WithMarkers
	isView   bool   // see Field.ShareView
	field    *Field // nil unless the table is tracked or a view
	order    *order // likewise

	// These are zero unless the table is tracked.
	onUnreadable UnreadableFunc
	size         int         // of the accepted JSON, roughly
	mu           sync.Mutex  // lets several goroutines read at once, although that decodes, opens and sorts entries
	open         []openEntry // in the order in which they were opened
	loans        []loan      // oldest first
}

// An UnreadableFunc fails the step that has used an entry which can't be decoded. It reports whether a panic of the calling goroutine
// would be recovered.
type UnreadableFunc func(err error) (mayPanic bool)

// An entry is one key of a Table. In a tracked table, one that is not open exists, and its content is the accepted JSON.
type entry struct {
	content

	key      string
	accepted string // the JSON as of the last accepted step; empty if the entry didn't exist

	viewed   any // the decoded value that views share, or nil
	lastLent any // keeps the value of the entry's latest loan from being collected
	replaced int // how often the value has been replaced or deleted, which ends its loans
	addition int // Table.additions when Set last added the key; a loop that began earlier skips it

	isOpen       bool // it is in Table.open
	isUsed       bool // the running step has got or replaced its value
	isNormalized bool // accepted is what this release encodes, which the stored JSON need not be
}

// content is the part of an entry that a rollback restores. Its fields are exported for package undo.
type content struct {
	Exists bool
	Value  any    // nil unless the entry is decoded
	JSON   string // empty if Value is set
	Copy   any    // the next Value, if decoding would lose its unstored fields; see ValueRules.CopyIfUnstored
}

func encoded(data string) content { return content{Exists: data != "", JSON: data} }

// An openEntry is one that a handler may have changed since the last accepted step.
type openEntry struct {
	*entry

	whenOpened undo.Log // of its content
}

// NewTable returns an empty table with the keys and values of the given map type.
func NewTable(typ reflect.Type) *Table { return &Table{typ: typ, entries: make(map[string]*entry)} }

func (t *Table) isTracked() bool { return t.onUnreadable != nil }

// Len returns the number of entries.
func (t *Table) Len() int {
	if t == nil {
		return 0
	}
	return t.length
}

func (t *Table) has(key string) bool {
	return t != nil && t.entries[key] != nil && t.entries[key].Exists
}

// Get returns the value of key, or nil if there is none. The caller may change what it points to. If the entry can't be decoded, Get
// calls Fail, and returns a zero value that belongs to no entry.
func (t *Table) Get(key string) any {
	if !t.has(key) {
		return nil
	}
	get := t.lend
	if !t.isTracked() {
		get = t.read
	}

	value, err := get(t.entries[key])
	if err != nil {
		t.Fail(key, err)
		return t.newValue()
	}
	return value
}

// Fail reports that the entry of key can't be decoded. It panics, unless that would end the program although a step can fail instead.
func (t *Table) Fail(key string, cause error) {
	err := t.unreadableError(key, cause)
	if !t.isTracked() || t.onUnreadable(err) {
		panic(err) //nolint:forbidigo // the caller must not continue as if the entry were missing or zero
	}
}

func (t *Table) unreadableError(key string, cause error) error {
	path := "state.Map"
	if t.field != nil {
		path = t.field.Path
	}
	return fmt.Errorf("%s[%.100s] can't be decoded: %w; if a newer release wrote it, run that release again; "+
		"otherwise repair or delete the entry, or raise the type's Version and add a Lift function", path, key, cause)
}

// lend opens e, and returns its value.
func (t *Table) lend(e *entry) (value any, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e.Value != nil {
		e.isUsed = true
		return e.Value, nil
	}

	if value = e.Copy; value == nil {
		if value, err = t.decode(e.JSON); err != nil {
			return nil, err
		}
	}
	if !e.isNormalized && e.JSON == e.accepted { // or reading an entry that lacks a new field would count as a change
		if data, err := encode(value); err == nil {
			e.accepted = data
			e.isNormalized = true
		}
	}

	e.content = content{Exists: true, Value: value}
	t.openEntry(e)
	return value, nil
}

// read implements Get for a table that is not tracked.
func (t *Table) read(e *entry) (value any, err error) {
	switch {
	case t.isView && e.Value != nil:
		return t.asLoaded(e.Value), nil
	case t.isView && !e.isOpen:
		if e.viewed == nil {
			e.viewed, err = t.decode(e.JSON)
		}
		return e.viewed, err
	}
	return t.peek(e)
}

// asLoaded returns value as a load would, or value itself if it can't be stored.
func (t *Table) asLoaded(value any) any {
	if t.field.Values.LoadsExactly() {
		return value
	}
	if data, err := encode(value); err == nil {
		if loaded, err := t.decode(data); err == nil {
			return loaded
		}
	}
	return value
}

// Peek is like Get for a caller that doesn't change the value. It opens no entry, and returns nil for one that can't be decoded.
func (t *Table) Peek(key string) (value any) {
	if t.has(key) {
		value, _ = t.peek(t.entries[key])
	}
	return value
}

func (t *Table) peek(e *entry) (any, error) {
	if t.isTracked() {
		t.mu.Lock()
		defer t.mu.Unlock()
	}
	if e.Value != nil {
		return e.Value, nil
	}
	return t.decode(e.JSON)
}

// Decoded returns the values that are in memory, by their keys. The caller must not change them.
func (t *Table) Decoded() map[string]any {
	if t == nil {
		return nil
	}
	values := make(map[string]any)
	for key, e := range t.entries {
		if e.Value != nil {
			values[key] = e.Value
		}
	}
	return values
}

// Set gives key a value, which must not be nil.
func (t *Table) Set(key string, value any) {
	t.mustBeWritable()
	e := t.entries[key]
	if e == nil {
		e = &entry{key: key}
		t.entries[key] = e
		t.order.add(t, key)
	}

	if !e.Exists {
		t.length++
	}
	// Each loop over an untracked table sorts the keys again, so it has no stale keys to skip. Without the count, two such tables with
	// the same entries are deeply equal, which users' tests rely on.
	if !e.Exists && t.isTracked() {
		t.additions++
		e.addition = t.additions
	}
	t.replace(e, content{Exists: true, Value: value})
}

// Delete deletes key, if it has a value.
func (t *Table) Delete(key string) {
	if !t.has(key) {
		return
	}
	t.mustBeWritable()

	t.length--
	t.replace(t.entries[key], content{})
	if !t.isTracked() {
		delete(t.entries, key)
	}
}

func (t *Table) mustBeWritable() {
	if t.isView {
		//nolint:forbidigo // package index recovers, and fails the save
		panic("state: an index's Keys function must not change a state.Map")
	}
}

func (t *Table) replace(e *entry, c content) {
	if t.isTracked() {
		t.openEntry(e)
		e.replaced++
	}
	e.content = c
}

// openEntry records that a handler may change e, which it has not done yet.
func (t *Table) openEntry(e *entry) {
	e.isUsed = true
	if e.isOpen {
		return
	}
	e.isOpen = true
	e.viewed = nil
	t.open = append(t.open, openEntry{entry: e})
	t.open[len(t.open)-1].whenOpened.Add(&e.content)
}

func (t *Table) newValue() any { return reflect.New(t.typ.Elem().Elem()).Interface() }

// decode returns a new value with the JSON data. It refuses unknown fields.
func (t *Table) decode(data string) (any, error) {
	value := t.newValue()
	if data == "null" { // as in Decode
		return value, nil
	}
	if err := stablejson.UnmarshalStrict([]byte(data), value); err != nil {
		return nil, err
	}
	return value, nil
}

func encode(value any) (string, error) {
	data, err := stablejson.MarshalWithEmptyMaps(value)
	return string(data), err
}
