package state

import (
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A heldReply is a reply that is waiting for the state to be saved.
type heldReply struct {
	caller *actor.PID
	send   func()
}

// An outputGate is an actor with output other than replies, such as the streams of a typed
// grain. That output must also wait for the save.
type outputGate interface {
	HoldOutput()
	ReleaseOutput(saved bool)
}

// hold starts buffering replies.
func (a *activation) hold() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.holding = true
}

// release stops buffering replies and returns the buffered ones.
func (a *activation) release() []heldReply {
	a.mu.Lock()
	defer a.mu.Unlock()
	held := a.held
	a.holding, a.held = false, nil
	return held
}

// reply sends r as soon as any state that it might reveal has been saved.
func (a *activation) reply(from actor.Context, r heldReply) {
	a.mu.Lock()
	holding := a.holding
	if holding {
		a.held = append(a.held, r)
	}
	a.mu.Unlock()
	switch {
	case holding:
	case from.System().Caller() == from.Self() && a.failure != nil: // r may reveal unsaved state
		a.fail(from, a.failure)
	default: // sent by a goroutine, which cannot see the state, or while stopping or restarting
		r.send()
	}
}

// fail stops the activation after a failed save. It reports err to the caller, or logs it
// if no caller is waiting.
func (a *activation) fail(ctx actor.Context, err error) {
	ctx.Stop(ctx.Self())
	r := a.currentRequest()
	if ctx.Sender() == nil || r.answered {
		ctx.System().Logger().Warn("state: failed to save changes; they may be lost", "identity", a.id.String(),
			"message", fmt.Sprintf("%T", ctx.Message()), "error", err)
		return
	}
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
