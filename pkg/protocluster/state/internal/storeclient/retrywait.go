package storeclient

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file has the waits between the attempts of an unboundedRetry (unbounded.go). How a call waits depends on why it has failed:
//
//   - If another transaction has locked its row, it pauses.
//   - If the store is down, it waits at the member's circuit breaker, which pings the store on behalf of all such calls.
//   - If the store is overloaded, a save waits for a permit (permit.go).
//
// During each wait, the actor yields its worker, so that the other actors keep running.

// maxLockPause is the longest pause between two attempts on a locked row. Such attempts fail at once, so only the pause keeps them from
// loading the store.
const maxLockPause = time.Second

// waitForNextAttempt waits until the next attempt is due, or the retry budget has run out.
func (r *unboundedRetry) waitForNextAttempt(ctx context.Context) {
	// A caller's deadline or a lapse of the lease cancels ctx, but must not end the wait. Going on without a lease is safe, because
	// the store rejects the save if another member has taken over.
	ctx = context.WithoutCancel(ctx)
	if r.rowIsLocked() {
		r.pause(ctx)
		return
	}

	// If a save has timed out while other saves are succeeding slowly, the store is not down.
	limiter := &r.queues.SaveLimiter
	storeIsOnlyBusy := r.isSave() && r.timeInStore >= AttemptTimeout && limiter.Overloaded()
	if !storeIsOnlyBusy {
		r.awaitRecovery(ctx)
	}

	if r.isSave() {
		r.awaitPermit(ctx, r.pacing, func() bool { return limiter.Overloaded() && r.cancelEvictionAndCheckBudget() })
	}
}

// pause gives the transaction that has locked the row some time to end.
func (r *unboundedRetry) pause(ctx context.Context) {
	defer r.node.System().Internal(hooks.Key{}).Yield(ctx)()
	background.Sleep(ctx, min(backoff.Half(maxLockPause), r.activation.RetryBudget()))
}

// awaitRecovery waits until the circuit breaker allows another attempt, or the retry budget has run out.
func (r *unboundedRetry) awaitRecovery(ctx context.Context) {
	defer r.node.System().Internal(hooks.Key{}).Yield(ctx)()
	ping := func() bool { return r.ping(ctx) }
	untilNextCheck := func() time.Duration { // the breaker calls this again after that time, and stops waiting if it is zero
		r.activation.CancelEviction()
		return min(giveUpCheckEvery, r.activation.RetryBudget())
	}
	r.queues.Breaker.Await(ping, untilNextCheck)
}

// ping reports whether the store answers a read. It records only a failure in the store's health, because a store that answers reads
// may still be unable to save.
func (r *unboundedRetry) ping(ctx context.Context) bool {
	r.activation.CancelEviction()
	ctx, cancel := context.WithTimeout(ctx, min(pingTimeout, r.activation.RetryBudget()))
	defer cancel()

	err := r.Ping(ctx, r.id.Kind)
	if storeResponded(err) || errors.Is(err, wire.ErrRowLocked) {
		return true
	}
	r.observe(err)
	return false
}
