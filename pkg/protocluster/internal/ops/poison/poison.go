// Package poison tells which posted calls may have crashed a member, and when to attempt them again.
//
// A crash leaves no record of the calls that were running. All that a member knows is that it has just started, or that
// another has just failed. A call that was already waiting by then is a suspect, so its attempt is counted in the store before
// it begins. A random backoff that grows with that count then separates the suspects: the innocent ones finish between two
// crashes, and only the guilty one reaches the limit. No call ever waits for another.
package poison

import (
	"math/rand/v2"
	"sync"
	"time"
)

const (
	// Limit is the count at which a call is parked, which takes about an hour and a half. An innocent call that runs for five
	// minutes on the same member as a guilty one gets that far less than once in 10,000 times; see TestBackoff_SeparatesSuspects.
	Limit = 10
	// The longest backoff quadruples from minBackoff to maxBackoff.
	minBackoff, maxBackoff = 4 * time.Second, 30 * time.Minute
	// suspectFor is how long after a crash its calls are expected to be attempted again. If one takes longer, it causes
	// another crash, and is then at the front of its backlog.
	suspectFor = time.Minute
)

// Backoff returns the time from the beginning of an attempt with the given count, which is at least 1, until the next.
func Backoff(count int) time.Duration {
	longest := min(minBackoff<<(2*(min(count, Limit)-1)), maxBackoff)
	return longest/8 + rand.N(longest-longest/8)
}

// A Watch is one member's knowledge of crashes. The zero value is that of a member that is starting. It is safe for
// concurrent use.
type Watch struct {
	mu      sync.Mutex
	noticed time.Time // when the member started, or last saw another fail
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
