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
	// Limit is the count at which a call is parked. A call that merely ran beside it stops short of that, because
	// from the count alone on, it meets only the guilty call's first two attempts.
	Limit = 5
	// From the count few on, at most fewAtOnce such calls run on a member. From alone on, a call runs beside no other that has a count.
	few, alone = 2, 3
	fewAtOnce  = 16
	// suspectFor is how long after a crash its calls are expected to be attempted again. If one takes longer, it causes
	// another crash, and is then at the front of its backlog.
	suspectFor = time.Minute
)

// A Watch is one member's knowledge of crashes. The zero value is that of a member that is starting. It is safe for
// concurrent use.
type Watch struct {
	mu      sync.Mutex
	noticed time.Time      // when the member started, or last saw another fail
	running [alone + 1]int // attempts in progress, by their count up to alone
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
func (w *Watch) Enter(count int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	count = min(count, alone)
	switch {
	case count == 0:
	case w.running[alone] > 0, count == few && w.running[few] == fewAtOnce:
		return false
	case count == alone && w.running[1]+w.running[few] > 0:
		return false
	}
	w.running[count]++
	return true
}

// Leave undoes Enter.
func (w *Watch) Leave(count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running[min(count, alone)]--
}
