package persistence

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file connects a handler's context to its activation. A function such as state.Of or state.Save gets nothing but that context. It
// calls its counterpart in this package, which finds the activation, and checks that a handler is running. Functions such as Post and
// Remind are in the files of their features, and use the same helpers.

// State returns a pointer to the state of ctx's grain, or nil if the actor has no state. It implements state.Of.
func State(ctx context.Context) any {
	if a := activationOf(ctx); a != nil {
		return a.workingCopy.value
	}
	return nil
}

// Save saves the changes that the running handler has made so far. It implements state.Save.
func Save(ctx context.Context) error {
	a := activationOf(ctx)
	if a == nil || !a.workingCopy.loaded() {
		return errors.New("state: actor has no persistent state; add the option state.Durable to its kind")
	}
	if !a.replier.calledFromHandler(ctx) {
		return errOutsideHandler("Save")
	}
	return a.runner.saveNow(ctx)
}

// Raise applies an event to a journal's state, and saves the event with the running step. It implements state.Raise.
func Raise(ctx context.Context, event any) {
	if a := lockPendingChanges(ctx, "Raise"); a != nil {
		defer a.pendingMu.Unlock()
		if err := a.workingCopy.raise(event); err != nil {
			a.runner.invalidateStep(err) // state.Raise returns no error, so the step fails when it ends
		}
	}
}

// Stash is called when a handler stashes its message, and returns the value to stash. The handler sees a posted message or a reminder
// in a decoded form, but the library's original message is stashed, so that even a restarted actor recognizes it when it returns. Stash
// implements grains.Persistence.
func (*Kind) Stash(ctx context.Context) any {
	handlerCtx, _ := actor.FromContext(ctx)
	step := currentStep(ctx)
	if step != nil && step.sender == handlerCtx.Sender() { // ctx is about the running step's message, and not about an earlier one
		step.calledStash = true
		if step.arrival.IsPostedOrReminder() {
			return step.arrivalCtx.Message()
		}
	}
	return handlerCtx.Message()
}

// InStep reports whether ctx belongs to a running handler with state. It implements grains.Persistence.
func (*Kind) InStep(ctx context.Context) bool { return activationOfHandler(ctx) != nil }

// activationOf returns the activation that ctx belongs to, or nil if it has no persistent state.
func activationOf(ctx context.Context) *activation {
	k, _ := ctx.Value(grains.StateKey{}).(*Kind) // Install has put it there
	if k == nil {
		return nil
	}
	return k.activationByHandle(handleOf(ctx))
}

// activationOfHandler is like activationOf, but also returns nil if the calling goroutine may not change the state.
func activationOfHandler(ctx context.Context) *activation {
	if a := activationOf(ctx); a != nil && a.replier.calledFromHandler(ctx) {
		return a
	}
	return nil
}

// calledFromHandler reports whether the calling goroutine may change the state. The actor may, and so may a goroutine whose ctx
// belongs to the running handler, since that handler could be waiting for it.
func (rp *replier) calledFromHandler(ctx context.Context) bool {
	if rp.onActorGoroutine() {
		return true
	}

	handlerCtx, _ := actor.FromContext(ctx)
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.currentStep != nil && sameMessage(rp.currentStep.ctx, handlerCtx)
}

// currentStep returns the step that the actor of ctx is running, or nil.
func currentStep(ctx context.Context) *step {
	if a := activationOf(ctx); a != nil {
		return a.runner.currentStep()
	}
	return nil
}

// lockPendingChanges returns the activation of ctx with its pendingMu locked, which the caller must unlock. It serves the functions of
// package state that add to the pending changes. The argument function is the name of such a function, like "Raise".
//
// Those functions return no error. If ctx doesn't belong to a running handler with state, lockPendingChanges therefore reports the mistake
// itself: it logs the reason, fails the request of ctx, and returns nil. If ctx belongs to no message at all, it panics.
func lockPendingChanges(ctx context.Context, function string) *activation {
	if a := activationOfHandler(ctx); a != nil {
		a.pendingMu.Lock()
		return a
	}

	err := errNoPendingChanges(ctx, function)
	handlerCtx, ok := actor.FromContext(ctx)
	if !ok {
		panic(err) //nolint:forbidigo // the context identifies no step, so only a panic prevents a save that lacks this change
	}

	handlerCtx.Logger().Error(err.Error())
	if isFuture(handlerCtx.Sender()) { // a caller is waiting
		handlerCtx.Respond(err) // a future keeps its first reply, so the handler's own reply can't hide the error
	}
	return nil
}

// errNoPendingChanges explains why the named function of package state can't add to any pending changes through ctx.
func errNoPendingChanges(ctx context.Context, function string) error {
	id, isVirtual := cluster.IdentityOf(ctx)
	kindLacksState := isVirtual && grains.PersistenceOf(ctx) == nil
	switch {
	case !kindLacksState:
		return errOutsideHandler(function)
	case function == "Raise":
		return fmt.Errorf("state: kind %q cannot use state.Raise; add the option state.Durable with a state.Journal", id.Kind)
	default:
		return fmt.Errorf("state: kind %q cannot use state.%s; add the option state.Durable", id.Kind, function)
	}
}

func errOutsideHandler(function string) error {
	return fmt.Errorf("state: %s had no effect; call it from a handler or continuation of a virtual actor with state, and pass its context",
		function)
}
