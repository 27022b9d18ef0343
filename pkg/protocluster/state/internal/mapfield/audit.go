package mapfield

import (
	"fmt"
	"slices"
)

// Audit looks for changes to closed entries, which a program can make only through a pointer that it has kept for too long. It undoes
// them, and returns an error for the first, after which the state should be loaded again.
// It also returns the length of the JSON that it has compared.
func (tr *Tracker) Audit() (compared int, err error) {
	for _, f := range tr.fields {
		t := f.table
		t.closed = slices.DeleteFunc(t.closed, (*entry).isGone)
		for _, e := range t.closed {
			compared += len(e.accepted)
			if changed := f.undoLateChange(e); changed && err == nil {
				err = fmt.Errorf("%s[%.100s] was changed through a pointer from an earlier call, and that change is discarded; "+
					"keep the key instead of the pointer, and call Get again", f.Path, e.key)
			}
		}
	}
	return compared, err
}

// undoLateChange reports whether e has been changed while it was closed, and undoes that as far as it can.
func (f *Field) undoLateChange(e *entry) (changed bool) {
	if e.former != nil && !f.isIntact(e.former) {
		e.former = nil
		changed = true
	}
	if !e.isOpen && !f.isIntact(e) {
		_ = f.revert(e) // the caller of Audit replaces the activation
		changed = true
	}
	return changed
}

// isGone reports whether e has been removed from its table.
func (e *entry) isGone() bool { return e.value == nil && !e.isOpen }
