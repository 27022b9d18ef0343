// Package lease is the exercise Lease: deciding when a member may serve.
package lease

import "time"

// Term is how long one answered heartbeat lets n1 serve.
const Term = 3 * time.Second

// A Lease decides whether n1 may serve. All times are measured from the start of the run, and
// never decrease from one call to the next. The methods are never called concurrently.
type Lease struct {
	sent     []time.Duration // indexed by number
	answered int             // the highest number that was answered
}

// New returns the lease of a member whose heartbeat was sent and answered at time 0.
func New() *Lease {
	return &Lease{sent: []time.Duration{0}}
}

// Sent is called when n1 sends a heartbeat. Heartbeats are numbered 1, 2, 3 and so on.
func (l *Lease) Sent(number int, now time.Duration) {
	l.sent = append(l.sent, now)
}

// Answered is called when n1 handles the ok for a heartbeat. An ok can be late, arrive out of
// order, or never arrive.
func (l *Lease) Answered(number int, now time.Duration) {
	l.answered = max(l.answered, number)
}

// Serves is called before every request, and reports whether n1 may serve it.
func (l *Lease) Serves(now time.Duration) bool {
	return now-l.sent[l.answered] <= Term
}
