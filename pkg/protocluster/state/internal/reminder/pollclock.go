package reminder

import (
	"sync/atomic"
	"time"
)

// A pollClock gives the schedulers of a delivery kind common times for their polls, so that a store can serve them in one round trip.
// The zero value is ready for concurrent use.
type pollClock struct {
	origin atomic.Pointer[time.Time] // when the first scheduler polled, which differs between members
}

// untilNext returns the time until the next poll, which is positive and at most pollEvery.
func (r *pollClock) untilNext() time.Duration {
	now := time.Now()
	r.origin.CompareAndSwap(nil, &now)
	sinceLast := (now.Sub(*r.origin.Load())%pollEvery + pollEvery) % pollEvery // another goroutine may have set a later origin
	return pollEvery - sinceLast
}
