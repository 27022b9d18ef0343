package group

import (
	"context"
	"runtime"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// A transaction costs a database as much as several calls, and each member has only its share of the calls. A small batch
// therefore lets others join before it starts. It waits for them only while the store is congested: always waiting would save
// the database's CPU, but give a few callers much less throughput.
const (
	ampleBatch = 32               // a batch of this size has little to gain
	fewCallers = 4                // with no more than these, hardly any would join
	gatherFor  = time.Millisecond // how long a smaller one waits while the store is congested
	slowYield  = 5 * time.Millisecond
)

// congestion estimates whether batches have to queue at the store. Its fields are moving averages over about 16 batches.
type congestion struct {
	delayed float64 // the share of batches that took much longer than the fastest
	callers float64 // the calls in a batch and behind it
}

func (c *congestion) observe(callers int, took, fastest time.Duration) {
	const weight = 1.0 / 16
	c.delayed -= c.delayed * weight
	if took > fastest+max(fastest, gatherFor) {
		c.delayed += weight
	}
	c.callers += (float64(min(callers, ampleBatch)) - c.callers) * weight
}

// worthWaiting reports whether a batch of n calls should wait for more.
func (c *congestion) worthWaiting(n int) bool {
	congested := c.delayed > 0.3
	return congested && n < min(int(2*c.callers), ampleBatch)
}

// gather lets more calls join the next batch. The caller holds g.mu, which gather releases meanwhile.
func (g *Group[K, In, Out]) gather(ctx context.Context) {
	if g.congestion.callers <= fewCallers {
		return
	}
	g.yield()
	if len(g.waiting) > 0 && g.congestion.worthWaiting(len(g.waiting)) {
		g.mu.Unlock()
		background.Sleep(ctx, gatherFor)
		g.mu.Lock()
	}
}

// yield lets the callers that are ready join the queue. A new goroutine runs before them, so its batch would have only one call.
// The caller holds g.mu, which yield releases meanwhile.
func (g *Group[K, In, Out]) yield() {
	began := time.Now()
	if began.Before(g.yieldFrom) {
		return
	}
	for seen := 0; seen < len(g.waiting) && len(g.waiting) < ampleBatch; {
		seen = len(g.waiting)
		g.mu.Unlock()
		runtime.Gosched()
		g.mu.Lock()
		if took := time.Since(began); took > slowYield { // behind CPU-bound goroutines, spend only a twentieth of the time on this
			g.yieldFrom = began.Add(20 * took)
			return
		}
	}
}
