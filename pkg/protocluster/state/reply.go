package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
)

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

// hold starts buffering replies and other output.
func (a *activation) hold(ctx actor.Context) {
	if gate, ok := ctx.Actor().(outputGate); ok {
		gate.HoldOutput()
	}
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
	case from.System().Internal(bridge.Key{}).Caller() == from.Self() && a.failure != nil: // r may reveal unsaved state
		from.Stop(from.Self())
		a.report(step{a.currentRequest(), from}, a.failure)
	default: // sent by a goroutine, which cannot see the state, or while stopping or restarting
		r.send()
	}
}

// report sends the error of a failed save to the caller of s, or logs it if no caller is
// waiting.
func (a *activation) report(s step, err error) {
	ctx, r := s.ctx, s.request
	if ctx.Sender() == nil || r.answered {
		ctx.System().Logger().Warn("state: failed to save changes; they may be lost", "identity", a.client.id.String(),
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
