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

// losses reports the fields that are dropped from messages, once per type.
type losses struct {
	mu     sync.Mutex
	logged map[reflect.Type]bool
	report func(text string)
}

// TellLosses arranges for tell to be called, once per type, when a message's hidden
// fields are dropped.
func TellLosses(t *Types, report func(text string)) {
	t.losses.mu.Lock()
	defer t.losses.mu.Unlock()
	t.losses.report = report
}

// dropped reports that the hidden fields of type rt are dropped because of field f.
func (l *losses) dropped(rt reflect.Type, f field, why string) {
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

// warn passes text to the function set by TellLosses.
func (l *losses) warn(text string) {
	l.mu.Lock()
	report := l.report
	l.mu.Unlock()
	if report != nil {
		report(text)
	}
}

// hidden returns the nonzero fields of v that JSON omits, or nil if any of them cannot be
// sent, in which case it reports the loss.
func (l *losses) hidden(sh *shape, v reflect.Value) (fields []field) {
	for _, f := range sh.fields {
		switch {
		case !f.hidden:
		case sh.locked: // reading the field could be a data race
			l.dropped(v.Type(), f, guarded)
			return nil
		case v.Field(f.index).IsZero():
		case f.bound:
			l.dropped(v.Type(), f, processLocal)
			return nil
		default:
			fields = append(fields, f)
		}
	}
	return fields
}
