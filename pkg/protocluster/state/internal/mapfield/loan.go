package mapfield

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"weak"
)

// A loan is a value that an entry has had while it was open. The program may still point to it, but must no longer change it.
//
// Each call that uses an entry gets a new value, so the pointer is weak: a value that the program has dropped needs no check.
type loan struct {
	entry    *entry
	replaced int // as in entry; a value that has been replaced since is the program's own
	value    weak.Pointer[byte]
	json     string // of value, when it was last checked
}

// After every step, Audit checks the latest recentLoans loans of each map, or fewer once it has compared recentBytes.
const recentLoans, recentBytes = 4, 4 << 10

// HasOpenEntries reports whether CloseExcept has anything to do.
func (tr *Tracker) HasOpenEntries() bool {
	for _, t := range tr.tables() {
		if len(t.open) > 0 {
			return true
		}
	}
	return false
}

// OpenValues returns the variables that hold the values of the open entries. The caller may replace a value with an equal one.
func (tr *Tracker) OpenValues() (values []*any) {
	for _, t := range tr.tables() {
		for _, e := range t.open {
			if e.Value != nil {
				values = append(values, &e.Value)
			}
		}
	}
	return values
}

// ValuesByUse divides the result of OpenValues into the values that have been used since the last CloseExcept, and the others.
func (tr *Tracker) ValuesByUse() (used, others []*any) {
	for _, t := range tr.tables() {
		for _, e := range t.open {
			switch {
			case e.Value == nil:
			case e.isUsed:
				used = append(used, &e.Value)
			default:
				others = append(others, &e.Value)
			}
		}
	}
	return used, others
}

// CloseExcept turns the values of the open entries into JSON, except for those that a continuation may use, according to isHeld, and those
// that can't be stored. It then closes the entries that have neither a value nor changes left to accept, and marks every entry as unused.
// Call it between two steps, after the references in the state have been separated as far as they can be.
func (tr *Tracker) CloseExcept(isHeld func(value any) bool) {
	for f, t := range tr.tables() {
		t.open = slices.DeleteFunc(t.open, func(e openEntry) bool {
			if e.Value != nil && !isHeld(e.Value) {
				f.takeBack(t, e.entry)
			}
			e.isUsed = false
			e.isOpen = e.Value != nil || e.JSON != e.accepted
			if !e.isOpen && !e.Exists {
				delete(t.entries, e.key)
				t.order.noteChange()
			}
			return !e.isOpen
		})
	}
}

// takeBack replaces the value of e with its JSON, and records the loan.
func (f *Field) takeBack(t *Table, e *entry) {
	data, changed, err := f.compare(e)
	if err == nil && (changed || f.Values.MayHideChanges()) {
		err = f.Values.Check(map[string]any{e.key: e.Value})
	}
	if err != nil {
		return // the next save reports it
	}

	value := reflect.ValueOf(e.Value)
	e.lastLent = e.Value
	e.content = content{Exists: true, JSON: data, Copy: f.Values.CopyIfUnstored(e.Value)}
	if value.Type().Elem().Size() == 0 {
		return // it can't change, and is never collected
	}
	if len(t.loans) == cap(t.loans) {
		t.dropEndedLoans()
		t.loans = slices.Grow(t.loans, len(t.loans))
	}
	t.loans = append(t.loans, loan{entry: e, replaced: e.replaced, value: weak.Make((*byte)(value.UnsafePointer())), json: data})
}

func (t *Table) dropEndedLoans() {
	t.loans = slices.DeleteFunc(t.loans, func(l loan) bool { return t.valueOf(&l) == nil })
}

// valueOf returns the value of l, or nil if it needs no more checks.
func (t *Table) valueOf(l *loan) any {
	pointer := l.value.Value()
	if pointer == nil || l.replaced != l.entry.replaced {
		return nil
	}
	return reflect.NewAt(t.typ.Elem().Elem(), reflect.ValueOf(pointer).UnsafePointer()).Interface()
}

// Audit returns an error if the program has changed a value that its entry no longer has. Unless all is set, it checks only the latest
// ones. It excuses a value that isInState reports to share memory with the state again, because the change was then made to that.
// It also returns the length of the JSON that it has compared.
func (tr *Tracker) Audit(all bool, isInState func(value any) bool) (compared int, err error) {
	for f, t := range tr.tables() {
		if all {
			t.dropEndedLoans()
		}

		bytes := 0
		for i := range slices.Backward(t.loans) {
			if isOld := len(t.loans)-i > recentLoans || bytes > recentBytes; isOld && !all {
				break
			}
			l := &t.loans[i]
			bytes += len(l.json)
			if value := t.valueOf(l); value != nil && f.recheck(l, value) && !isInState(value) {
				err = cmp.Or(err, fmt.Errorf("%s[%.100s] was changed through a pointer from an earlier call, and that change is "+
					"discarded; keep the key instead of the pointer, and call Get again; "+
					"if the value is your own, as in a catalog, pass Set a deep copy", f.Path, l.entry.key))
			}
		}
		compared += bytes
	}
	return compared, err
}

// recheck reports whether value, that of l, has changed since its last check.
func (f *Field) recheck(l *loan, value any) (changed bool) {
	data, _ := encode(value) // a value that no longer encodes has changed too
	if f.sameJSON(value, data, l.json) {
		return false
	}
	l.json = data
	return true
}
