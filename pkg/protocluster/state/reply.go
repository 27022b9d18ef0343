package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
)

// A replyBuffer holds replies while a handler is running or its changes are being saved. It is
// safe for concurrent use, because a handler may reply from another goroutine.
type replyBuffer struct {
	mu      sync.Mutex
	holding bool
	held    []heldReply
}

// A heldReply is a reply that is waiting for the state to be saved.
type heldReply struct {
	caller    *actor.PID
	send      func()
	message   any
	forwarded bool // message is the request, and another actor will reply to it
}

// repliesTo reports whether held includes a reply to caller.
func repliesTo(held []heldReply, caller *actor.PID) bool {
	return slices.ContainsFunc(held, func(r heldReply) bool { return r.caller.Equal(caller) })
}

// An outputGate is an actor with output other than replies, such as the streams of a typed
// grain. That output must also wait for the save.
type outputGate interface {
	HoldOutput()
	ReleaseOutput(saved bool)
}

// hold starts buffering replies.
func (b *replyBuffer) hold() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.holding = true
}

func (b *replyBuffer) isHolding() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.holding
}

// add buffers r if replies are being held, and reports whether it did.
func (b *replyBuffer) add(r heldReply) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.holding {
		b.held = append(b.held, r)
	}
	return b.holding
}

// heldError returns the first error that is being held as a reply to caller, if any.
func (b *replyBuffer) heldError(caller *actor.PID) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.held {
		if err, ok := r.message.(error); ok && r.caller.Equal(caller) {
			return err
		}
	}
	return nil
}

// release stops buffering replies and returns the buffered ones.
func (b *replyBuffer) release() []heldReply {
	b.mu.Lock()
	defer b.mu.Unlock()
	held := b.held
	b.holding, b.held = false, nil
	return held
}

// reply sends r as soon as any state that it might reveal has been saved.
func (a *activation) reply(from actor.Context, r heldReply) {
	switch {
	case a.calls.intercept(from, r):
		// Check only after recording the answer. If a batch is open now, its commit will find it.
		if !a.replies.isHolding() {
			from.System().Send(from.Self(), lateReply{})
		}
	case a.replies.add(r):
	case from.System().Internal(bridge.Key{}).Caller() == from.Self() && a.failure != nil: // r may reveal unsaved state
		from.Stop(from.Self())
		step{a.currentRequest(), from}.report(a.client.id, a.failure)
	default: // sent by a goroutine, which cannot see the state, or while stopping or restarting
		r.send()
	}
}

// report sends the error of a failed save to the caller of s, or logs it if no caller is
// waiting.
func (s step) report(id cluster.Identity, err error) {
	ctx, r := s.ctx, s.request
	if ctx.Sender() == nil || r.answered {
		ctx.System().Logger().Warn("state: failed to save changes; they may be lost", "identity", id.String(),
			"message", fmt.Sprintf("%T", ctx.Message()), "error", err)
		return
	}
	r.answered = true
	var reply error
	switch {
	case errors.Is(err, ErrRefused): // a retry would fail too, so send it as the actor's own error
		reply = &saveError{err}
	case errors.Is(err, actor.ErrNotDelivered) && !r.saved && ctx.Value(noSideEffectsKey{}) != nil:
		reply = &actor.RejectedError{Reason: err}
	default:
		reply = &actor.RejectedError{Reason: fmt.Errorf("%w: the handler ran, but saving failed: %w",
			actor.ErrUnknownOutcome, &saveError{err})}
	}
	ctx.System().Send(ctx.Sender(), reply) // ctx.Respond would come back here
}

// A saveError wraps an error from saving a handler's changes and hides that it is an
// actor.ErrNotDelivered. That is true of the write, but not of the caller's request.
type saveError struct{ err error }

func (e *saveError) Error() string {
	return strings.ReplaceAll(e.err.Error(), actor.ErrNotDelivered.Error()+": ", "")
}

func (e *saveError) Is(target error) bool {
	return target != actor.ErrNotDelivered && errors.Is(e.err, target)
}

func (e *saveError) As(target any) bool { return errors.As(e.err, target) }
