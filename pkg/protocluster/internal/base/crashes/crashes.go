// Package crashes tells which posted calls may have crashed a member, and keeps them apart from each other.
//
// A crash leaves no record of the calls that were running. All that a member knows is that it has just started, or that
// another has just failed. A call that was already waiting by then is a suspect, so its attempt is counted in the store before
// it begins. The higher its count, the fewer such calls run together, until the guilty one runs alone.
package crashes

import (
	"sync"
	"time"
)

const (
	// Limit is the count at which a call is parked. A call that merely ran beside it stops short of that: it can be one
	// ahead, and shares no attempt from the count alone on.
	Limit = 5
	// From these counts on, at most fewAtOnce such calls run on a member, and then one.
	few, alone = 2, 3
	fewAtOnce  = 16
	// suspectFor is how long after a crash its calls are expected to be attempted again. If one takes longer, it causes
	// another crash, and is then at the front of its backlog.
	suspectFor = time.Minute
)

// A Watch is one member's knowledge of crashes. The zero value is that of a member that is starting. It is safe for
// concurrent use.
type Watch struct {
	mu          sync.Mutex
	noticed     time.Time // when the member started, or last saw another fail
	few, single int       // attempts in progress
}

// Notice records that the member has started, or that another has failed.
func (w *Watch) Notice() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noticed = time.Now()
}

// Predates reports whether t is before the last crash that there may have been.
func (w *Watch) Predates(t time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.noticed.IsZero() || t.Before(w.noticed)
}

// Recent reports whether the calls that were running during that crash may not have been attempted again yet.
func (w *Watch) Recent() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.noticed.IsZero() || time.Since(w.noticed) < suspectFor
}

// Enter reports whether a call with the given count may begin. If so, Leave must be called with that count when it ends.
func (w *Watch) Enter(count int) bool { return w.add(count, 1) }

// Leave undoes Enter.
func (w *Watch) Leave(count int) { w.add(count, -1) }

func (w *Watch) add(count, n int) bool {
	if count < few {
		return true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	running, most := &w.few, fewAtOnce
	if count >= alone {
		running, most = &w.single, 1
	}
	if *running+n > most {
		return false
	}
	*running += n
	return true
}
