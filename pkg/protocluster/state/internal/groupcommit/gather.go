package groupcommit

import (
	"context"
	"runtime"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// This file decides whether a small batch waits for more calls before it starts.

// A transaction costs a database as much as several calls, and each member has only its share of the calls. A small batch
// therefore lets others join before it starts. It waits for them only while the store is congested: always waiting would save
// the database's CPU, but give a few callers much less throughput.
const (
	ampleBatch     = 32                   // a batch of this size has little to gain
	fewCallers     = 4                    // with no more than these, hardly any would join
	gatherFor      = time.Millisecond     // how long a smaller one waits while the store is congested
	slowYield      = 5 * time.Millisecond // a yield that takes longer shows that CPU-bound goroutines are running
	yieldPeriod    = 20                   // after such a yield, there is none for this many times as long
	congestedShare = 0.3                  // the store is congested if a larger share of the batches is delayed
)

// congestion estimates whether batches have to queue at the store. Its fields are moving averages over about 16 batches.
type congestion struct {
	delayedShare float64 // the share of batches that took much longer than the fastest
	meanCallers  float64 // the calls in a batch and behind it
}

// observe records a batch that has taken the given time, with that many calls in it or waiting.
func (c *congestion) observe(callers int, took, fastest time.Duration) {
	const weight = 1.0 / 16
	c.delayedShare -= c.delayedShare * weight
	if wasDelayed := took > fastest+max(fastest, gatherFor); wasDelayed {
		c.delayedShare += weight
	}
	c.meanCallers += (float64(min(callers, ampleBatch)) - c.meanCallers) * weight
}

// worthWaiting reports whether a batch of n calls should wait for more.
func (c *congestion) worthWaiting(n int) bool {
	congested := c.delayedShare > congestedShare
	attainable := min(int(2*c.meanCallers), ampleBatch)
	return congested && n < attainable
}

// gather lets more calls join the next batch. The caller holds b.mu, which gather releases meanwhile.
func (b *batcher) gather(ctx context.Context) {
	if b.congestion.meanCallers <= fewCallers {
		return
	}
	b.yield()
	if len(b.waiting) > 0 && b.congestion.worthWaiting(len(b.waiting)) {
		b.mu.Unlock()
		background.Sleep(ctx, gatherFor)
		b.mu.Lock()
	}
}

// yield lets the callers that are ready join the queue. A new goroutine runs before them, so its batch would have only one call.
// The caller holds b.mu, which yield releases meanwhile.
func (b *batcher) yield() {
	began := time.Now()
	if began.Before(b.noYieldBefore) {
		return
	}

	// Yield for as long as that makes the queue grow.
	for seen := 0; seen < len(b.waiting) && len(b.waiting) < ampleBatch; {
		seen = len(b.waiting)
		b.mu.Unlock()
		runtime.Gosched()
		b.mu.Lock()
		if took := time.Since(began); took > slowYield {
			b.noYieldBefore = began.Add(yieldPeriod * took)
			return
		}
	}
}
