package mapfield

import (
	"errors"
	"fmt"
	"slices"
)

// Audit looks for changes to closed entries, which a program can make only through a pointer that it has kept for too long. It undoes
// them, and returns an error for the first, after which the state should be loaded again. It also returns the length of the JSON that it
// has compared.
func (tr *Tracker) Audit() (compared int, err error) {
	for _, f := range tr.fields {
		t := f.table
		t.closed = slices.DeleteFunc(t.closed, (*entry).isGone)
		for _, e := range t.closed {
			compared += len(e.accepted)
			if e.isOpen || f.isIntact(e) {
				continue
			}
			if revertErr := e.revert(); err == nil {
				err = errors.Join(f.lateChangeError(e), revertErr)
			}
		}
	}
	return compared, err
}

func (f *Field) lateChangeError(e *entry) error {
	return fmt.Errorf("%s[%.100s] was changed through a pointer from an earlier call, and that change is discarded; "+
		"keep the key instead of the pointer, and call Get again", f.Path, e.key)
}

// revert gives the value of e its accepted contents, as a load would.
func (e *entry) revert() error {
	accepted, err := reloaded(e.value, e.accepted)
	if err == nil {
		e.value = accepted
	}
	return err
}

// isGone reports whether e has been removed from its table.
func (e *entry) isGone() bool { return e.value == nil && !e.isOpen }
