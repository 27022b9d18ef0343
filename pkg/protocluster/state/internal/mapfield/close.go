package mapfield

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

// This file closes entries, which only happens while no handler or continuation can hold one.
//
// The references of a state to the same memory become copies at that moment, but package codec can only look at the open entries.
// Two calls may still store one outside value, such as a default list, in two entries. A table therefore remembers the addresses that
// its closed entries refer to, and opens an entry again when another part of the state turns up with one of them.

// An AddressFunc returns the first and the last address of all memory that pointer leads to, directly or not.
type AddressFunc func(pointer any) []uintptr

// OpenValues returns the variables that hold the values of the open entries. It first opens the closed entries that share memory
// with one of those, or with the rest of the state. The caller may replace a value with an equal one.
func (tr *Tracker) OpenValues(addressesOf AddressFunc) (values []*any) {
	if len(tr.fields) == 0 {
		return nil
	}
	addresses := addressesOf(tr.state)
	for _, value := range tr.openValues() {
		addresses = append(addresses, addressesOf(*value)...)
	}

	for t := range tr.tables() {
		for _, address := range addresses {
			if e := t.byAddress[address]; e != nil {
				t.openEntry(e)
			}
		}
	}
	return tr.openValues()
}

func (tr *Tracker) openValues() (values []*any) {
	for t := range tr.tables() {
		for _, e := range t.open {
			if e.value != nil {
				values = append(values, &e.value)
			}
		}
	}
	return values
}

// CloseUnchanged closes the open entries that have no changes left to accept. They must share no memory.
func (tr *Tracker) CloseUnchanged(addressesOf AddressFunc) {
	for _, f := range tr.fields {
		t := f.table
		t.open = slices.DeleteFunc(t.open, func(e *entry) bool {
			if e.value == nil || !f.isIntact(e) {
				return false
			}
			t.setAddresses(e, addressesOf(e.value))
			e.isOpen, e.whenOpened = false, undo.Log{}
			if !e.isListed {
				e.isListed = true
				t.closed = append(t.closed, e)
			}
			return true
		})
	}
}

// forgetDeleted removes the deleted entries from t, whose changes have just been accepted. No pointer can change those.
func (t *Table) forgetDeleted() {
	t.open = slices.DeleteFunc(t.open, func(e *entry) bool {
		if e.value != nil {
			return false
		}
		t.setAddresses(e, nil)
		e.isOpen, e.whenOpened = false, undo.Log{}
		delete(t.entries, e.key)
		return true
	})
}

// setAddresses replaces the addresses under which t.byAddress lists e.
func (t *Table) setAddresses(e *entry, addresses []uintptr) {
	for _, address := range e.addresses {
		if t.byAddress[address] == e {
			delete(t.byAddress, address)
		}
	}

	e.addresses = addresses
	if t.byAddress == nil {
		t.byAddress = make(map[uintptr]*entry)
	}
	for _, address := range addresses {
		t.byAddress[address] = e
	}
}
