package storecall

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// lockPause is the longest pause between two attempts on a locked row. They fail at once, so only this keeps them from loading the store.
const lockPause = time.Second

type heldKey struct{}

// Held returns a context for the reads of a message without a caller. Like its save, they are retried until the store answers.
func Held(ctx context.Context) context.Context { return context.WithValue(ctx, heldKey{}, true) }

// A heldCall is a call that is retried until the store answers it, because no caller would repeat its message. Its first round of
// attempts is like that of any other call. If that fails, its activation is stalled, and it makes single attempts.
type heldCall struct {
	*Client

	host        grains.Holder
	pacing      Pacing // zero for a read
	attemptOnce func(ctx context.Context) error

	lastErr     atomic.Pointer[error] // of the latest attempt that has failed; operators read it
	timeInStore time.Duration         // in the store during the latest round, as opposed to between its attempts
}

func (c *Client) newHeldCall(ctx context.Context, p Pacing, f func(ctx context.Context) error) *heldCall {
	return &heldCall{Client: c, host: ctx.Value(grains.ActivationKey{}).(grains.Holder), pacing: p, attemptOnce: f}
}

// run makes a first round of attempts, and then retries until the store has answered or the host gives up.
func (h *heldCall) run(ctx context.Context, first policy) error {
	if h.queues.Probe.Down() {
		first = singleAttempt()
	}
	answered, failure := h.round(ctx, first)
	if answered {
		return failure
	}

	system := h.node.System().Internal(bridge.Key{})
	defer system.Stall(ctx, h.pacing.Bytes)()
	defer h.host.Stall(h.cause)()
	for h.pause(ctx) {
		answered, err := h.round(ctx, policy{timeout: min(Timeout, h.host.Hold())})
		if err == nil || errors.Is(failure, actor.ErrNotDelivered) { // an unknown outcome stays unknown
			failure = err
		}
		if answered {
			h.queues.Probe.Answered()
			break
		}
	}
	return failure
}

// round makes the attempts of p, and reports whether the store has answered. A save takes a place in the member's window, except
// while its row is locked.
func (h *heldCall) round(ctx context.Context, p policy) (answered bool, err error) {
	queue, window := &h.queues.Reads, &h.queues.Window
	var place admission.Save
	hasPlace := h.pacing.Turn != nil && !h.rowIsLocked()
	if h.pacing.Turn != nil {
		queue = &h.queues.Writes
	}
	if hasPlace {
		place = window.Begin(h.pacing.Turn)
	}
	free := func() {
		if hasPlace {
			hasPlace = false
			window.End(place, h.timeInStore)
		}
	}
	defer free()

	h.timeInStore = 0
	err = h.call(ctx, queue, p, func(ctx context.Context) error {
		began := time.Now()
		err := h.attemptOnce(ctx)
		h.timeInStore += time.Since(began)
		answered = isAnswer(err)
		if answered { // the error of call may hide the answer behind an earlier unknown outcome
			return err
		}

		h.lastErr.Store(new(err))
		h.host.Hold() // at once, because lookups would otherwise wait for an eviction, and so for the store
		if h.rowIsLocked() {
			free()
		}
		return err
	})
	if answered || isAnswer(err) {
		return true, err
	}
	h.lastErr.CompareAndSwap(nil, new(err)) // no attempt has returned, as when the member's clock is wrong
	return false, err
}

// cause returns the error of the latest attempt that has failed, or nil.
func (h *heldCall) cause() error {
	if err := h.lastErr.Load(); err != nil {
		return *err
	}
	return nil
}

func (h *heldCall) rowIsLocked() bool { return errors.Is(h.cause(), wire.ErrRowLocked) }

// pause waits until the next attempt is due, while another worker runs the other actors. It returns false if the host gives up.
// Neither a caller's deadline nor a lapse of the lease ends the wait, although ctx is then done. If another member takes over,
// the store rejects the save.
func (h *heldCall) pause(ctx context.Context) bool {
	ctx = context.WithoutCancel(ctx)
	isQueued := h.pacing.Turn != nil && h.timeInStore >= AttemptTimeout && h.queues.Window.Overloaded()
	switch {
	case h.rowIsLocked(): // that concerns only this row, so the probe has nothing to find out
		h.yielding(ctx, func() { background.Sleep(ctx, min(backoff.Half(lockPause), h.host.Hold())) })
		return h.host.Hold() > 0
	case !isQueued:
		patience := func() time.Duration { return min(waitPoll, h.host.Hold()) }
		h.yielding(ctx, func() { h.queues.Probe.Await(func() bool { return h.ping(ctx) }, patience) })
	}

	if h.pacing.Turn != nil {
		h.awaitTurn(ctx, h.pacing, func() bool { return h.queues.Window.Overloaded() && h.host.Hold() > 0 })
	}
	return h.host.Hold() > 0
}

func (h *heldCall) yielding(ctx context.Context, wait func()) {
	defer h.node.System().Internal(bridge.Key{}).Yield(ctx)()
	wait()
}

// ping reports whether the store answers a read. Only a failure is recorded, because a store that can't save is still failing.
func (h *heldCall) ping(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, min(pingTimeout, h.host.Hold()))
	defer cancel()
	err := h.Ping(ctx, h.id.Kind)
	if isAnswer(err) || errors.Is(err, wire.ErrRowLocked) {
		return true
	}
	h.observe(err)
	return false
}
