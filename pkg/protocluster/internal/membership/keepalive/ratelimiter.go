package keepalive

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

const (
	// minInterval is the minimum interval between attempts, in case a store or proxy
	// answers blocking requests immediately.
	minInterval = 10 * time.Millisecond
	// Retries back off from firstRetry to lastRetry, with jitter. The limit is low
	// because members must agree on a view within two seconds of the store's return.
	firstRetry = 100 * time.Millisecond
	lastRetry  = time.Second
)

// A RateLimiter rate-limits a loop and backs off after failures. The zero value is ready to use.
// It is safe for concurrent use.
type RateLimiter struct {
	mu       sync.Mutex
	failures int       // consecutive failures
	next     time.Time // earliest start of the next attempt
}

// Begin waits until the next attempt may start. It returns ctx's error if ctx is done.
func (p *RateLimiter) Begin(ctx context.Context) error {
	p.mu.Lock()
	pause := max(0, time.Until(p.next))
	p.next = time.Now().Add(pause + minInterval)
	p.mu.Unlock()
	background.Sleep(ctx, pause)
	return ctx.Err()
}

// End records the result of an attempt. Each consecutive failure lengthens the next
// pause.
func (p *RateLimiter) End(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		p.failures = 0
		return
	}
	p.failures++
	p.next = time.Now().Add(pause(p.failures, firstRetry, lastRetry))
}

// pause returns the backoff after the given number of consecutive failures.
func pause(failures int, first, last time.Duration) time.Duration {
	return backoff.Half(backoff.Delay(failures, first, last))
}
