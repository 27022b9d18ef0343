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

// This file retries a store call until the store answers. That is for messages without a caller, such as a timer's tick. They are never
// sent again, so their changes would otherwise be lost. Before the next attempt, a call waits in a way that depends on its failure:
//
//   - If its row is locked, it pauses.
//   - If the store is down, it waits at the member's circuit breaker, which pings the store on behalf of all such calls.
//   - If the store is overloaded, a save waits for a permit (permit.go).

// maxLockPause is the longest pause between two attempts on a locked row. They fail at once, so only this keeps them from loading the
// store.
const maxLockPause = time.Second

type untilAnsweredKey struct{}

// UntilAnswered returns a context for the reads of a message without a caller. Like its save, they are retried until the store answers.
func UntilAnswered(ctx context.Context) context.Context {
	return context.WithValue(ctx, untilAnsweredKey{}, true)
}

// An unboundedRetry is one call that is retried until the store answers, or its activation's retry budget has run out. It is
// unbounded only in that neither a deadline nor a number of attempts limits it. A rejection is an answer too.
// [Client.WriteUntilAnswered] makes one for a save, and [Client.Read] for a context from [UntilAnswered].
type unboundedRetry struct {
	*Client

	activation  grains.Activation
	pacing      Pacing // zero for a read
	attemptOnce func(ctx context.Context) error

	lastErr     atomic.Pointer[error] // of the latest attempt that has failed; operators read it
	timeInStore time.Duration         // the total duration of the attempts in the latest call of try
}

func (c *Client) newUnboundedRetry(ctx context.Context, p Pacing, f func(ctx context.Context) error) *unboundedRetry {
	return &unboundedRetry{Client: c, activation: grains.ActivationOf(ctx), pacing: p, attemptOnce: f}
}

// run begins like any other call, with the attempts of the policy first. If the store answers none, run reports the activation as
// stalled, and continues with one attempt at a time.
//
// It returns nil if an attempt succeeds. Otherwise it returns the first error after which the call may have taken effect, because a
// later failure doesn't disprove that. If there is no such error, it returns the last one.
func (r *unboundedRetry) run(ctx context.Context, first retryPolicy) error {
	if r.queues.Breaker.Down() {
		first = singleAttempt()
	}
	answered, overallErr := r.try(ctx, first)
	if answered {
		return overallErr
	}

	endActorStall := r.node.System().Internal(hooks.Key{}).Stall(ctx, r.pacing.Bytes)
	defer endActorStall()
	endActivationStall := r.activation.Stall(r.lastError)
	defer endActivationStall()

	for {
		r.waitForNextAttempt(ctx)
		if !r.cancelEvictionAndCheckBudget() {
			return overallErr
		}

		answered, attemptErr := r.try(ctx, retryPolicy{timeout: min(Timeout, r.activation.RetryBudget())})
		mayHaveTakenEffect := !errors.Is(overallErr, actor.ErrNotDelivered)
		if attemptErr == nil || !mayHaveTakenEffect { // only a success resolves an unknown outcome
			overallErr = attemptErr
		}
		if answered {
			r.queues.Breaker.Answered()
			return overallErr
		}
	}
}

// try makes the attempts of p, and reports whether the store has answered one.
func (r *unboundedRetry) try(ctx context.Context, p retryPolicy) (answered bool, err error) {
	queue := &r.queues.Reads
	if r.isSave() {
		queue = &r.queues.Writes
	}
	permit := r.usePermit()
	defer r.release(&permit)

	r.timeInStore = 0
	err = r.call(ctx, queue, p, func(ctx context.Context) error {
		began := time.Now()
		err := r.attemptOnce(ctx)
		r.timeInStore += time.Since(began)
		answered = storeResponded(err) // the error of call may hide the answer behind an earlier unknown outcome
		if answered {
			return err
		}

		r.lastErr.Store(new(err))
		r.activation.CancelEviction() // lookups would otherwise wait for the eviction, and so for the store
		if r.rowIsLocked() {
			r.release(&permit)
		}
		return err
	})
	if answered || storeResponded(err) {
		return true, err
	}

	r.lastErr.CompareAndSwap(nil, new(err)) // no attempt may have returned, as when the member has yet to compare its clock
	return false, err
}

// A usedPermit is the permit of a save in progress. The zero value is no permit.
type usedPermit struct {
	save  admission.Save
	inUse bool
}

// usePermit counts the call in the member's limit on saves. A read needs no permit, and neither does a save whose row is locked.
func (r *unboundedRetry) usePermit() usedPermit {
	if !r.isSave() || r.rowIsLocked() {
		return usedPermit{}
	}
	return usedPermit{save: r.queues.SaveLimiter.Begin(r.pacing.Ticket), inUse: true}
}

// release frees p, if it is still in use.
func (r *unboundedRetry) release(p *usedPermit) {
	if p.inUse {
		p.inUse = false
		r.queues.SaveLimiter.End(p.save, r.timeInStore)
	}
}

// waitForNextAttempt waits until the next attempt is due or the retry budget has run out, while another worker runs the other actors.
// Neither a caller's deadline nor a lapse of the lease ends the wait, although ctx is then done. If another member takes over, the
// store rejects the save.
func (r *unboundedRetry) waitForNextAttempt(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	if r.rowIsLocked() {
		r.pause(ctx)
		return
	}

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

// awaitRecovery waits until the circuit breaker allows another attempt.
func (r *unboundedRetry) awaitRecovery(ctx context.Context) {
	defer r.node.System().Internal(hooks.Key{}).Yield(ctx)()
	ping := func() bool { return r.ping(ctx) }
	untilNextCheck := func() time.Duration {
		r.activation.CancelEviction()
		return min(giveUpCheckEvery, r.activation.RetryBudget())
	}
	r.queues.Breaker.Await(ping, untilNextCheck)
}

// ping reports whether the store answers a read. Only a failure is recorded, because a store that can't save is still failing.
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

// cancelEvictionAndCheckBudget cancels any eviction that has begun during a wait, and reports whether some of the retry budget is left.
func (r *unboundedRetry) cancelEvictionAndCheckBudget() bool {
	r.activation.CancelEviction()
	return r.activation.RetryBudget() > 0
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
