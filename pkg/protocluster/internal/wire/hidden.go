package wire

import (
	"fmt"
	"reflect"
	"sync"
)

// Reasons for dropping hidden fields.
const (
	guarded = "it is guarded by a lock"
	ownNode = "it is meaningful only on its own node"
)

// losses remembers the types whose dropped fields have been reported.
type losses struct {
	mu   sync.Mutex
	told map[reflect.Type]bool
	tell func(text string)
}

// TellLosses arranges for tell to be called, once per type, when a message's hidden
// fields are dropped.
func TellLosses(t *Types, tell func(text string)) {
	t.left.mu.Lock()
	defer t.left.mu.Unlock()
	t.left.tell = tell
}

// leave reports that the hidden fields of type rt are dropped because of field f.
func (t *Types) leave(rt reflect.Type, f field, why string) {
	l := &t.left
	l.mu.Lock()
	tell, first := l.tell, !l.told[rt]
	if first && tell != nil {
		if l.told == nil {
			l.told = map[reflect.Type]bool{}
		}
		l.told[rt] = true
	}
	l.mu.Unlock()
	if first && tell != nil {
		tell(fmt.Sprintf("remote: the fields of %v that JSON omits are not sent to other nodes, because of %s: %s; tag "+
			"local fields `remote:\"-\"`, or export the others", rt, f.name, why))
	}
}

// tell passes text to the function set by TellLosses.
func (t *Types) tell(text string) {
	t.left.mu.Lock()
	tell := t.left.tell
	t.left.mu.Unlock()
	if tell != nil {
		tell(text)
	}
}

// hidden returns the nonzero fields of v that JSON omits, or nil if any of them cannot be
// sent.
func (t *Types) hidden(sh *shape, v reflect.Value) (fields []field) {
	for _, f := range sh.fields {
		switch {
		case !f.hidden:
		case sh.locked: // reading the field could be a data race
			t.leave(v.Type(), f, guarded)
			return nil
		case v.Field(f.index).IsZero():
		case f.bound:
			t.leave(v.Type(), f, ownNode)
			return nil
		default:
			fields = append(fields, f)
		}
	}
	return fields
}
