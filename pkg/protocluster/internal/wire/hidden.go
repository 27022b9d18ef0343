package wire

import (
	"fmt"
	"reflect"
	"sync"
)

// Reasons for dropping hidden fields.
const (
	guarded      = "it is guarded by a lock"
	processLocal = "it is meaningful only on its own node"
)

// losses remembers the types whose dropped fields have been reported.
type losses struct {
	mu     sync.Mutex
	logged map[reflect.Type]bool
	report func(text string)
}

// TellLosses arranges for tell to be called, once per type, when a message's hidden
// fields are dropped.
func TellLosses(t *Types, report func(text string)) {
	t.left.mu.Lock()
	defer t.left.mu.Unlock()
	t.left.report = report
}

// reportDropped reports that the hidden fields of type rt are dropped because of field f.
func (t *Types) reportDropped(rt reflect.Type, f field, why string) {
	l := &t.left
	l.mu.Lock()
	report, first := l.report, !l.logged[rt]
	if first && report != nil {
		if l.logged == nil {
			l.logged = map[reflect.Type]bool{}
		}
		l.logged[rt] = true
	}
	l.mu.Unlock()
	if first && report != nil {
		report(fmt.Sprintf("remote: the fields of %v that JSON omits are not sent to other nodes, because of %s: %s; tag "+
			"local fields `remote:\"-\"`, or export the others", rt, f.name, why))
	}
}

// report passes text to the function set by TellLosses.
func (t *Types) report(text string) {
	t.left.mu.Lock()
	report := t.left.report
	t.left.mu.Unlock()
	if report != nil {
		report(text)
	}
}

// hidden returns the nonzero fields of v that JSON omits, or nil if any of them cannot be
// sent.
func (t *Types) hidden(sh *shape, v reflect.Value) (fields []field) {
	for _, f := range sh.fields {
		switch {
		case !f.hidden:
		case sh.locked: // reading the field could be a data race
			t.reportDropped(v.Type(), f, guarded)
			return nil
		case v.Field(f.index).IsZero():
		case f.bound:
			t.reportDropped(v.Type(), f, processLocal)
			return nil
		default:
			fields = append(fields, f)
		}
	}
	return fields
}
