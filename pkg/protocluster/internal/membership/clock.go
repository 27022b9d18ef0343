package membership

import (
	"sync/atomic"
	"time"
)

// Clock is a Membership's source of time. Its methods are called concurrently.
type Clock interface {
	// Now returns a monotonic time with an arbitrary origin. It need not advance while
	// the machine is suspended.
	Now() time.Duration
	// Asleep returns the total time that Now has missed because the machine was
	// suspended, plus an arbitrary constant. It may underestimate but must never
	// overestimate. It is constant on systems that cannot detect suspension.
	Asleep() time.Duration
}

// machine is the system Clock.
type machine struct {
	start time.Time
	sleep suspendCache
}

func newMachine() *machine { return &machine{start: time.Now()} }

func (c *machine) Now() time.Duration { return time.Since(c.start) }

func (c *machine) Asleep() time.Duration {
	now := time.Now()
	at := now.Sub(c.start)
	return c.sleep.asleep(at, time.Duration(now.UnixNano())-at, asleep)
}

// suspendCache caches the total suspended time, because querying it is much slower than
// reading the clock. A suspension changes the offset between the wall clock and the
// monotonic clock, which invalidates the cache. Setting the wall clock could mask that
// change, so entries also expire after suspendCheckInterval.
type suspendCache struct{ last atomic.Pointer[suspendSample] }

type suspendSample struct{ at, ahead, asleep time.Duration }

// asleep returns the result of look, or the cached result if it is still valid. at is the
// monotonic time, and ahead is the wall clock's offset from it.
func (g *suspendCache) asleep(at, ahead time.Duration, look func() time.Duration) time.Duration {
	last := g.last.Load()
	if last == nil || at-last.at >= suspendCheckInterval || (ahead-last.ahead).Abs() >= suspendCheckInterval {
		last = &suspendSample{at, ahead, look()} // call look last, so that it includes any suspension up to now
		g.last.Store(last)
	}
	return last.asleep
}
