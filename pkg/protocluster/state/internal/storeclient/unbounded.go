package storeclient

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file retries a store call until the store answers. That is for messages without a caller, such as a timer's tick, whose changes
// would otherwise be lost. The activation's Hold method says how much longer it may keep trying. The member's limiter limits how many
// such saves run at once, and its probe lets one call test a store that is down while the others wait.

// maxLockPause is the longest pause between two attempts on a locked row. They fail at once, so only this keeps them from loading the
// store.
const maxLockPause = time.Second

type untilAnsweredKey struct{}

// UntilAnswered returns a context for the reads of a message without a caller. Like its save, they are retried until the store answers.
func UntilAnswered(ctx context.Context) context.Context {
	return context.WithValue(ctx, untilAnsweredKey{}, true)
}

// A unboundedRetry is a call that is retried until the store answers it, because no caller would repeat its message. Its first round of
// attempts is like that of any other call. If that fails, it reports its activation as stalled, and it makes single attempts.
type unboundedRetry struct {
	*Client

	activation  grains.Activation
	pacing      Pacing // zero for a read
	attemptOnce func(ctx context.Context) error

	lastErr     atomic.Pointer[error] // of the latest attempt that has failed; operators read it
	timeInStore time.Duration         // in the store during the latest round, as opposed to between its attempts
}

func (c *Client) newUnboundedRetry(ctx context.Context, p Pacing, f func(ctx context.Context) error) *unboundedRetry {
	return &unboundedRetry{Client: c, activation: grains.ActivationOf(ctx), pacing: p, attemptOnce: f}
}

// run makes a first round of attempts, and then retries until the store has answered or the activation gives up.
func (r *unboundedRetry) run(ctx context.Context, first retryPolicy) error {
	if r.queues.Breaker.Down() {
		first = singleAttempt()
	}
	answered, failure := r.tryRound(ctx, first)
	if answered {
		return failure
	}

	system := r.node.System().Internal(hooks.Key{})
	defer system.Stall(ctx, r.pacing.Bytes)()
	defer r.activation.Stall(r.lastError)()
	for r.waitForNextAttempt(ctx) {
		answered, err := r.tryRound(ctx, retryPolicy{timeout: min(Timeout, r.activation.Hold())})
		if err == nil || errors.Is(failure, actor.ErrNotDelivered) { // an unknown outcome stays unknown
			failure = err
		}
		if answered {
			r.queues.Breaker.Answered()
			break
		}
	}
	return failure
}

// tryRound makes the attempts of p, and reports whether the store has answered. A save takes a permit in the member's limiter, except
// while its row is locked.
func (r *unboundedRetry) tryRound(ctx context.Context, p retryPolicy) (answered bool, err error) {
	queue := &r.queues.Reads
	if r.isSave() {
		queue = &r.queues.Writes
	}

	limiter := &r.queues.SaveLimiter
	var permit admission.Save
	hasSlot := r.isSave() && !r.rowIsLocked()
	if hasSlot {
		permit = limiter.Begin(r.pacing.Ticket)
	}
	releaseSlot := func() {
		if hasSlot {
			hasSlot = false
			limiter.End(permit, r.timeInStore)
		}
	}
	defer releaseSlot()

	r.timeInStore = 0
	err = r.call(ctx, queue, p, func(ctx context.Context) error {
		began := time.Now()
		err := r.attemptOnce(ctx)
		r.timeInStore += time.Since(began)
		answered = storeResponded(err)
		if answered { // the error of call may hide the answer behind an earlier unknown outcome
			return err
		}

		r.lastErr.Store(new(err))
		r.activation.Hold() // cancels any eviction at once, because lookups would otherwise wait for it, and so for the store
		if r.rowIsLocked() {
			releaseSlot()
		}
		return err
	})
	if answered || storeResponded(err) {
		return true, err
	}
	r.lastErr.CompareAndSwap(nil, new(err)) // no attempt has returned, as when the member has yet to compare its clock
	return false, err
}

// lastError returns the error of the latest attempt that has failed, or nil.
func (r *unboundedRetry) lastError() error {
	if err := r.lastErr.Load(); err != nil {
		return *err
	}
	return nil
}

func (r *unboundedRetry) isSave() bool { return r.pacing.Ticket != nil }

func (r *unboundedRetry) rowIsLocked() bool { return errors.Is(r.lastError(), wire.ErrRowLocked) }

// waitForNextAttempt waits until the next attempt is due, while another worker runs the other actors. It returns false if the
// activation gives up. Neither a caller's deadline nor a lapse of the lease ends the wait, although ctx is then done. If another
// member takes over, the store rejects the save.
func (r *unboundedRetry) waitForNextAttempt(ctx context.Context) bool {
	ctx = context.WithoutCancel(ctx)
	storeIsOnlyBusy := r.isSave() && r.timeInStore >= AttemptTimeout && r.queues.SaveLimiter.Overloaded()
	switch {
	case r.rowIsLocked(): // that concerns only this row, so the probe has nothing to find out
		r.yieldWhile(ctx, func() { background.Sleep(ctx, min(backoff.Half(maxLockPause), r.activation.Hold())) })
		return r.activation.Hold() > 0
	case !storeIsOnlyBusy:
		pollInterval := func() time.Duration { return min(giveUpCheckEvery, r.activation.Hold()) }
		r.yieldWhile(ctx, func() { r.queues.Breaker.Await(func() bool { return r.ping(ctx) }, pollInterval) })
	}

	if r.isSave() {
		r.awaitPermit(ctx, r.pacing, func() bool { return r.queues.SaveLimiter.Overloaded() && r.activation.Hold() > 0 })
	}
	return r.activation.Hold() > 0
}

func (r *unboundedRetry) yieldWhile(ctx context.Context, wait func()) {
	defer r.node.System().Internal(hooks.Key{}).Yield(ctx)()
	wait()
}

// ping reports whether the store answers a read. Only a failure is recorded, because a store that can't save is still failing.
func (r *unboundedRetry) ping(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, min(pingTimeout, r.activation.Hold()))
	defer cancel()
	err := r.Ping(ctx, r.id.Kind)
	if storeResponded(err) || errors.Is(err, wire.ErrRowLocked) {
		return true
	}
	r.observe(err)
	return false
}
