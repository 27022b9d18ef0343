package logs

import (
	"sync/atomic"
	"time"
)

// A Throttle limits how often a recurring problem is logged. The zero value is ready to
// use, and it is safe for concurrent use.
type Throttle struct{ next atomic.Int64 }

// Allow reports whether the problem may be logged now. If so, it returns false for the
// next interval.
func (t *Throttle) Allow(interval time.Duration) bool {
	now, next := time.Now(), t.next.Load()
	return now.UnixNano() >= next && t.next.CompareAndSwap(next, now.Add(interval).UnixNano())
}
