package mapfield

import "slices"

// This file closes the entries that no handler can hold any longer. A closed entry's value shares no memory with anything else, so
// only a pointer that Get has returned for it can change it.

// A Holder identifies a message, whose handler and continuations may pass pointers to each other. It must be comparable.
type Holder any

// An entrySet has the entries that one Holder has asked for.
type entrySet map[*entry]struct{}

// Hold keeps the entries that the last step has asked for open, because its message has a pending continuation.
func (tr *Tracker) Hold(h Holder) {
	tr.takeUsed(func(e *entry) {
		if tr.held == nil {
			tr.held = make(map[Holder]entrySet)
		}
		if tr.held[h] == nil {
			tr.held[h] = make(entrySet)
		}
		tr.held[h][e] = struct{}{}
	})
}

// Release records that the last step was the last of its message.
func (tr *Tracker) Release(h Holder) {
	tr.takeUsed(func(*entry) {})
	delete(tr.held, h)
}

// ReleaseAll records that no continuation is pending, which covers those that were dropped without a step.
func (tr *Tracker) ReleaseAll() { tr.held = nil }

// takeUsed calls f with each entry that has been asked for since the last call.
func (tr *Tracker) takeUsed(f func(*entry)) {
	for t := range tr.tables() {
		for _, e := range t.used {
			e.isUsed = false
			f(e)
		}
		clear(t.used)
		t.used = t.used[:0]
	}
}

// CloseReleased closes the open entries that no message holds, and that have no changes left to accept. Call it between two steps. It
// does nothing unless Compare has been called since, so that a read that has skipped the comparison doesn't pay for it here.
//
// The function findShared reports which of the given values have memory in common with another, or with the rest of the state.
func (tr *Tracker) CloseReleased(findShared func(values []any) (isShared func(value any) bool)) {
	if !tr.hasCompared {
		return
	}
	tr.hasCompared = false

	var values []any
	for t := range tr.tables() {
		for _, e := range t.open {
			if e.value != nil {
				values = append(values, e.value)
			}
		}
	}
	isShared := findShared(values)
	held := make(entrySet)
	for _, entries := range tr.held {
		for e := range entries {
			held[e] = struct{}{}
		}
	}

	for _, f := range tr.fields {
		t := f.table
		t.open = slices.DeleteFunc(t.open, func(e *entry) bool {
			if _, isHeld := held[e]; isHeld || !f.isIntact(e) {
				return false
			}
			f.separate(e, isShared)
			t.closeEntry(e)
			return true
		})
	}
}

// separate gives the value of e memory of its own. A pointer from Set may belong to a message or a constant, so a copy replaces it.
// The audit must still see any pointer that Get has returned, unless other parts of the state have it too.
func (f *Field) separate(e *entry, isShared func(value any) bool) {
	switch {
	case e.value == nil:
	case e.value == e.opened && !isShared(e.value):
		f.Values.CopyContents(e.value)
	default:
		if e.value == e.returned && !isShared(e.value) {
			e.former = &entry{key: e.key, value: e.value, accepted: e.accepted}
		}
		e.value = f.Values.Copy(e.value)
	}
}
