// Package backoff computes exponential backoff and jitter for retries, and limits their rate.
package backoff

import (
	"math/rand/v2"
	"sync"
	"time"
)

// Delay returns first after one failure and doubles it for each further failure, up to
// last. If first is 0, the delay is always 0.
func Delay(failures int, first, last time.Duration) time.Duration {
	d := min(first, last)
	for ; failures > 1 && 0 < d && d < last; failures-- {
		d += min(d, last-d) // cannot overflow
	}
	return d
}

// Half returns a random duration between d/2 and d, so that callers that failed together
// do not retry together.
func Half(d time.Duration) time.Duration { return d/2 + rand.N(d/2+1) }

// A Budget is a token bucket that keeps retries from adding to an overload. The zero value
// is a full bucket, and it is safe for concurrent use.
type Budget struct {
	mu   sync.Mutex
	full time.Time // when the bucket will be full again
}

// Take spends a token, and reports whether there was one. The bucket holds burst tokens and
// gains one per interval.
func (b *Budget) Take(burst int, interval time.Duration) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	debt := max(time.Until(b.full), 0) + interval
	if debt > time.Duration(burst)*interval {
		return false
	}
	b.full = time.Now().Add(debt)
	return true
}
