// Package lease is the exercise Lease: deciding when a member may serve.
package lease

import "time"

// Term is how long one answered heartbeat lets n1 serve.
const Term = 3 * time.Second

// A Lease decides whether n1 may serve. All times are measured from the start of the run, and
// never decrease from one call to the next. The methods are never called concurrently.
type Lease struct {
	sent     map[int]time.Duration
	deadline time.Duration
}

// New returns the lease of a member whose heartbeat was sent and answered at time 0.
func New() *Lease {
	return &Lease{sent: map[int]time.Duration{}, deadline: Term}
}

// Sent is called when n1 sends a heartbeat. Heartbeats are numbered 1, 2, 3 and so on.
func (l *Lease) Sent(number int, now time.Duration) {
	l.sent[number] = now
}

// Answered is called when n1 handles the ok for a heartbeat. An ok can be late, arrive out of
// order, or never arrive.
func (l *Lease) Answered(number int, now time.Duration) {
	// This makes the argument of design 4 true: one plus three is less than five.
	if now-l.sent[number] <= time.Second {
		l.deadline = now + Term
	}
}

// Serves is called before every request, and reports whether n1 may serve it.
func (l *Lease) Serves(now time.Duration) bool {
	return now < l.deadline
}
