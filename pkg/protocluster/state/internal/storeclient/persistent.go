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
// would otherwise be lost. The activation's Hold method says how much longer it may keep trying. The member's window limits how many
// such saves run at once, and its probe lets one call test a store that is down while the others wait.

// maxLockPause is the longest pause between two attempts on a locked row. They fail at once, so only this keeps them from loading the
// store.
const maxLockPause = time.Second

type untilAnsweredKey struct{}

// UntilAnswered returns a context for the reads of a message without a caller. Like its save, they are retried until the store answers.
func UntilAnswered(ctx context.Context) context.Context {
	return context.WithValue(ctx, untilAnsweredKey{}, true)
}

// A persistentCall is a call that is retried until the store answers it, because no caller would repeat its message. Its first round of
// attempts is like that of any other call. If that fails, it reports its activation as stalled, and it makes single attempts.
type persistentCall struct {
	*Client

	activation  grains.Activation
	pacing      Pacing // zero for a read
	attemptOnce func(ctx context.Context) error

	lastErr     atomic.Pointer[error] // of the latest attempt that has failed; operators read it
	timeInStore time.Duration         // in the store during the latest round, as opposed to between its attempts
}

func (c *Client) newPersistentCall(ctx context.Context, p Pacing, f func(ctx context.Context) error) *persistentCall {
	return &persistentCall{Client: c, activation: grains.ActivationOf(ctx), pacing: p, attemptOnce: f}
}

// run makes a first round of attempts, and then retries until the store has answered or the activation gives up.
func (pc *persistentCall) run(ctx context.Context, first retryPolicy) error {
	if pc.queues.Probe.Down() {
		first = singleAttempt()
	}
	answered, failure := pc.tryRound(ctx, first)
	if answered {
		return failure
	}

	system := pc.node.System().Internal(hooks.Key{})
	defer system.Stall(ctx, pc.pacing.Bytes)()
	defer pc.activation.Stall(pc.lastError)()
	for pc.waitForNextAttempt(ctx) {
		answered, err := pc.tryRound(ctx, retryPolicy{timeout: min(Timeout, pc.activation.Hold())})
		if err == nil || errors.Is(failure, actor.ErrNotDelivered) { // an unknown outcome stays unknown
			failure = err
		}
		if answered {
			pc.queues.Probe.Answered()
			break
		}
	}
	return failure
}

// tryRound makes the attempts of p, and reports whether the store has answered. A save takes a slot in the member's window, except
// while its row is locked.
func (pc *persistentCall) tryRound(ctx context.Context, p retryPolicy) (answered bool, err error) {
	queue := &pc.queues.Reads
	if pc.isSave() {
		queue = &pc.queues.Writes
	}

	window := &pc.queues.Window
	var slot admission.Save
	hasSlot := pc.isSave() && !pc.rowIsLocked()
	if hasSlot {
		slot = window.Begin(pc.pacing.Turn)
	}
	releaseSlot := func() {
		if hasSlot {
			hasSlot = false
			window.End(slot, pc.timeInStore)
		}
	}
	defer releaseSlot()

	pc.timeInStore = 0
	err = pc.call(ctx, queue, p, func(ctx context.Context) error {
		began := time.Now()
		err := pc.attemptOnce(ctx)
		pc.timeInStore += time.Since(began)
		answered = storeResponded(err)
		if answered { // the error of call may hide the answer behind an earlier unknown outcome
			return err
		}

		pc.lastErr.Store(new(err))
		pc.activation.Hold() // cancels any eviction at once, because lookups would otherwise wait for it, and so for the store
		if pc.rowIsLocked() {
			releaseSlot()
		}
		return err
	})
	if answered || storeResponded(err) {
		return true, err
	}
	pc.lastErr.CompareAndSwap(nil, new(err)) // no attempt has returned, as when the member has yet to compare its clock
	return false, err
}

// lastError returns the error of the latest attempt that has failed, or nil.
func (pc *persistentCall) lastError() error {
	if err := pc.lastErr.Load(); err != nil {
		return *err
	}
	return nil
}

func (pc *persistentCall) isSave() bool { return pc.pacing.Turn != nil }

func (pc *persistentCall) rowIsLocked() bool { return errors.Is(pc.lastError(), wire.ErrRowLocked) }

// waitForNextAttempt waits until the next attempt is due, while another worker runs the other actors. It returns false if the
// activation gives up. Neither a caller's deadline nor a lapse of the lease ends the wait, although ctx is then done. If another
// member takes over, the store rejects the save.
func (pc *persistentCall) waitForNextAttempt(ctx context.Context) bool {
	ctx = context.WithoutCancel(ctx)
	storeIsOnlyBusy := pc.isSave() && pc.timeInStore >= AttemptTimeout && pc.queues.Window.Overloaded()
	switch {
	case pc.rowIsLocked(): // that concerns only this row, so the probe has nothing to find out
		pc.yieldWhile(ctx, func() { background.Sleep(ctx, min(backoff.Half(maxLockPause), pc.activation.Hold())) })
		return pc.activation.Hold() > 0
	case !storeIsOnlyBusy:
		pollInterval := func() time.Duration { return min(giveUpCheckEvery, pc.activation.Hold()) }
		pc.yieldWhile(ctx, func() { pc.queues.Probe.Await(func() bool { return pc.ping(ctx) }, pollInterval) })
	}

	if pc.isSave() {
		pc.awaitTurn(ctx, pc.pacing, func() bool { return pc.queues.Window.Overloaded() && pc.activation.Hold() > 0 })
	}
	return pc.activation.Hold() > 0
}

func (pc *persistentCall) yieldWhile(ctx context.Context, wait func()) {
	defer pc.node.System().Internal(hooks.Key{}).Yield(ctx)()
	wait()
}

// ping reports whether the store answers a read. Only a failure is recorded, because a store that can't save is still failing.
func (pc *persistentCall) ping(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, min(pingTimeout, pc.activation.Hold()))
	defer cancel()
	err := pc.Ping(ctx, pc.id.Kind)
	if storeResponded(err) || errors.Is(err, wire.ErrRowLocked) {
		return true
	}
	pc.observe(err)
	return false
}
