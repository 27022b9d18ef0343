// Package backoff computes exponential backoff and jitter for retries.
package backoff

import (
	"math/rand/v2"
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
