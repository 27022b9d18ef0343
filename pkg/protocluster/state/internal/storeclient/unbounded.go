package storeclient

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// An unboundedRetry is one store call that is retried until the store answers, however long that takes. An answer is a success or a
// definite rejection, as opposed to a timeout or a broken connection.
//
// An ordinary store call gives up after [Timeout], and the caller of the request then gets an error and can retry. But a one-way
// message or a timer's tick has no caller, and is never sent again. If its save gave up, its changes would be lost. Such a save, and any
// read that it depends on, therefore uses an unboundedRetry, while the activation waits.
//
// Only the activation can make the call give up. Its retry budget is the time for which it can still wait. That is normally unlimited,
// but runs out when the activation must stop, as when its member shuts down.
//
// This file has the attempts, and retrywait.go has the waits between them.
type unboundedRetry struct {
	*Client

	activation  grains.Activation               // the activation that is waiting for the call
	pacing      Pacing                          // how a save waits for a permit; zero for a read
	attemptOnce func(ctx context.Context) error // makes one attempt

	lastErr     atomic.Pointer[error] // the error of the latest attempt without an answer; other goroutines read it for operators
	timeInStore time.Duration         // how long the attempts of the latest call of try have taken together

	// During its attempts, a save has one of the permits with which the member limits such saves in an overload.
	permit    admission.Save
	hasPermit bool
}

// retryUntilAnswered calls f until the store answers, or the activation of ctx gives up. It begins like any other call, with the
// attempts that the initial policy allows. If those get no answer, it continues with one attempt at a time, and waits before each.
//
// It returns nil if an attempt succeeds. Otherwise, if any attempt may have taken effect, it returns the error of the first such
// attempt, because a later failure doesn't prove that the earlier attempt changed nothing. If none may have, it returns the last error.
func (c *Client) retryUntilAnswered(ctx context.Context, pacing Pacing, initial retryPolicy, f func(ctx context.Context) error) error {
	r := &unboundedRetry{Client: c, activation: grains.ActivationOf(ctx), pacing: pacing, attemptOnce: f}
	if c.queues.Breaker.Down() { // the member already knows that the store is down, so quick retries would only add load
		initial = singleAttempt()
	}

	answered, overallErr := r.try(ctx, initial)
	if answered {
		return overallErr
	}

	// Until the call ends, the activation is stalled. Its actor rejects requests, which would only expire in its mailbox, and
	// operators can see the activation and its last error.
	resumeRequests := c.node.System().Internal(hooks.Key{}).Stall(ctx, pacing.Bytes)
	defer resumeRequests()
	endReport := r.activation.Stall(r.lastError)
	defer endReport()

	for {
		r.waitForNextAttempt(ctx)
		if !r.cancelEvictionAndCheckBudget() {
			return overallErr
		}

		oneAttempt := retryPolicy{timeout: min(Timeout, r.activation.RetryBudget())}
		answered, attemptErr := r.try(ctx, oneAttempt)

		// Keep the first error of an attempt that may have taken effect, unless this attempt has succeeded.
		noEarlierEffect := errors.Is(overallErr, actor.ErrNotDelivered)
		if attemptErr == nil || noEarlierEffect {
			overallErr = attemptErr
		}
		if answered {
			c.queues.Breaker.Answered() // lets more of the member's stalled calls try
			return overallErr
		}
	}
}

// try makes the attempts that policy allows, and reports whether the store has answered one of them.
func (r *unboundedRetry) try(ctx context.Context, policy retryPolicy) (answered bool, err error) {
	queue := &r.queues.Reads // counts the calls in progress, from which the member detects an overload
	if r.isSave() {
		queue = &r.queues.Writes
	}

	// A save whose row is locked waits for another transaction, and not for a busy store, so it keeps no permit from other saves.
	if r.isSave() && !r.rowIsLocked() {
		r.permit = r.queues.SaveLimiter.Begin(r.pacing.Ticket)
		r.hasPermit = true
	}
	defer r.releasePermit()

	// Client.call runs this function once for each attempt. Its result may be the error of an earlier attempt, so the function
	// itself notes whether the store has answered.
	r.timeInStore = 0
	err = r.call(ctx, queue, policy, func(ctx context.Context) error {
		began := time.Now()
		err := r.attemptOnce(ctx)
		r.timeInStore += time.Since(began)

		answered = storeResponded(err)
		if answered {
			return err
		}

		r.lastErr.Store(new(err))
		r.activation.CancelEviction() // lookups would otherwise wait for the eviction, which must wait for this call
		if r.rowIsLocked() {
			r.releasePermit()
		}
		return err
	})
	if answered || storeResponded(err) {
		return true, err
	}

	// A call can fail before it makes any attempt, as when the member has yet to check its clock. Operators should see that error too.
	r.lastErr.CompareAndSwap(nil, new(err))
	return false, err
}

// cancelEvictionAndCheckBudget reports whether the activation has any of its retry budget left.
//
// It first cancels any eviction that has begun meanwhile. An eviction can't end before this call does, and lookups of the identity wait
// for an eviction to end, so they would all have to wait for the store.
func (r *unboundedRetry) cancelEvictionAndCheckBudget() bool {
	r.activation.CancelEviction()
	return r.activation.RetryBudget() > 0
}

// releasePermit frees the permit of the save, if it has one.
func (r *unboundedRetry) releasePermit() {
	if r.hasPermit {
		r.hasPermit = false
		r.queues.SaveLimiter.End(r.permit, r.timeInStore)
	}
}

// lastError returns the error of the latest attempt without an answer, or nil.
func (r *unboundedRetry) lastError() error {
	if err := r.lastErr.Load(); err != nil {
		return *err
	}
	return nil
}

// isSave reports whether the call is a save rather than a read. Only a save has a ticket, with which it asks for a permit.
func (r *unboundedRetry) isSave() bool { return r.pacing.Ticket != nil }

// rowIsLocked reports whether the latest attempt has failed because another transaction had locked the identity's row.
func (r *unboundedRetry) rowIsLocked() bool { return errors.Is(r.lastError(), wire.ErrRowLocked) }
