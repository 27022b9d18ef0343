// Package lease is the naive stand-in for Lease. A member serves until it hears that it has been replaced.
package lease

import "time"

// Term is ignored.
const Term = 3 * time.Second

// A Lease never expires.
type Lease struct{}

// New returns a lease.
func New() *Lease { return &Lease{} }

// Sent ignores a heartbeat.
func (*Lease) Sent(int, time.Duration) {}

// Answered ignores its answer.
func (*Lease) Answered(int, time.Duration) {}

// Serves returns true.
func (*Lease) Serves(time.Duration) bool { return true }
