// Package lease is the exercise Lease: deciding when a member may serve.
package lease

import "time"

// Term is how long one answered heartbeat lets n1 serve.
const Term = 3 * time.Second

// A Lease decides whether n1 may serve. All times are measured from the start of the run, and
// never decrease from one call to the next. The methods are never called concurrently.
type Lease struct {
	// Replace these fields, which are those of design 4.
	latest   int // the number of the latest heartbeat
	deadline time.Duration
}

// New returns the lease of a member whose heartbeat was sent and answered at time 0.
func New() *Lease {
	// Replace this line if your fields need it.
	return &Lease{deadline: Term}
}

// Sent is called when n1 sends a heartbeat. Heartbeats are numbered 1, 2, 3 and so on.
func (l *Lease) Sent(number int, now time.Duration) {
	// Replace design 4 with your own.
	l.latest = number
}

// Answered is called when n1 handles the ok for a heartbeat. An ok can be late, arrive out of
// order, or never arrive.
func (l *Lease) Answered(number int, now time.Duration) {
	// Replace design 4 with your own.
	if number == l.latest {
		l.deadline = now + Term
	}
}

// Serves is called before every request, and reports whether n1 may serve it.
func (l *Lease) Serves(now time.Duration) bool {
	// Replace this line if your design needs it.
	return now < l.deadline
}
