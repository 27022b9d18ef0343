package persistence

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal/gapcount"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/subscriber"
)

// This file implements the functions of package state that a handler calls with its context; that package documents them. Most
// add to the pending changes.

// State implements state.Of. It returns nil if the actor has no state.
func State(ctx context.Context) any {
	if a := activationOf(ctx); a != nil {
		return a.workingCopy.value
	}
	return nil
}

// Save implements state.Save.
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

// Raise implements state.Raise.
func Raise(ctx context.Context, event any) {
	if a := lockPendingChanges(ctx, "Raise"); a != nil {
		defer a.pendingMu.Unlock()
		if err := a.workingCopy.raise(event); err != nil {
			a.runner.invalidateStep(err)
		}
	}
}

// Erase implements state.Erase.
func Erase(ctx context.Context) {
	a := lockPendingChanges(ctx, "Erase")
	if a == nil {
		return
	}
	defer a.pendingMu.Unlock()
	a.workingCopy.eraseAll()
}

// Subscribed implements grains.Persistence.
func (*Kind) Subscribed(ctx context.Context, kind, identity, topic string) {
	a := activationOf(ctx)
	if a == nil || a.client.ID() != (cluster.Identity{Kind: kind, Identity: identity}) || !a.replier.calledFromHandler(ctx) {
		return
	}
	a.pendingMu.Lock()
	defer a.pendingMu.Unlock()
	if pending := &a.workingCopy.pending; pending.erase {
		pending.resubscribed = append(pending.resubscribed, topic)
	}
}

// Driver implements subscriptions.Stored.
func (k *Kind) Driver() driver.Store { return k.backend.Store }

// EraseStored implements state.EraseStored.
func EraseStored(ctx context.Context, store driver.Store, id cluster.Identity) error {
	for {
		r, err := store.Load(ctx, id, actor.Token{})
		if err == nil {
			writer := gapcount.Count{}.Writer(r.Version + 1)
			c := &driver.Change{ID: id, Writer: writer, From: r.Version, Version: r.Version + 1,
				State: driver.Value{Type: subscriber.ErasedType}}
			err = subscriptions.Erase(ctx, nil, store, c, nil, func() error { return store.Erase(ctx, c) })
		}
		if err == nil {
			return nil
		}
		if !errors.Is(err, driver.ErrStale) {
			return fmt.Errorf("state: erase %s: %w", id, wire.StoreError(err))
		}
	}
}

// Stash implements grains.Persistence. It returns the message to stash. A posted message or reminder is stashed as it
// arrived rather than as the handler saw it, so that even a restarted actor can recognize it when it returns.
func (k *Kind) Stash(ctx context.Context) any {
	handler, _ := actor.FromContext(ctx)
	if s := currentStep(ctx); s != nil && s.sender == handler.Sender() {
		s.calledStash = true
		if s.arrival.IsPostedOrReminder() {
			return s.trackedMessage.ctx.Message()
		}
	}
	return handler.Message()
}

// currentStep returns the step that the actor of ctx is running, or nil.
func currentStep(ctx context.Context) *step {
	if a := activationOf(ctx); a != nil {
		return a.runner.currentStep()
	}
	return nil
}

// lockPendingChanges returns the activation of ctx with pendingMu locked, for a function such as Post that adds to the pending changes.
// If ctx doesn't belong to a running handler with state, lockPendingChanges logs why, fails the request of ctx and returns nil.
// If ctx belongs to no message, it panics, since nothing else would keep a handler that has passed the wrong context from succeeding.
func lockPendingChanges(ctx context.Context, function string) *activation {
	if a := activationOf(ctx); a != nil && a.replier.calledFromHandler(ctx) {
		a.pendingMu.Lock()
		return a
	}

	var err error
	switch id, virtual := cluster.IdentityOf(ctx); {
	case grains.PersistenceOf(ctx) != nil || !virtual:
		err = errOutsideHandler(function)
	case function == "Raise":
		err = fmt.Errorf("state: kind %q cannot use state.Raise; add the option state.Durable with a state.Journal", id.Kind)
	default:
		err = fmt.Errorf("state: kind %q cannot use state.%s; add the option state.Durable", id.Kind, function)
	}

	handler, ok := actor.FromContext(ctx)
	if !ok {
		panic(err) //nolint:forbidigo // the context identifies no step, so only a panic prevents a save that lacks this change
	}

	handler.Logger().Error(err.Error())
	if isFuture(handler.Sender()) {
		handler.Respond(err) // a future keeps its first reply
	}
	return nil
}

func errOutsideHandler(function string) error {
	return fmt.Errorf("state: %s had no effect; call it from a handler or continuation of a virtual actor with state, and pass its context",
		function)
}

// activationOf returns the activation that ctx belongs to, or nil if it has no persistent state.
func activationOf(ctx context.Context) *activation {
	k, _ := ctx.Value(grains.StateKey{}).(*Kind)
	if k == nil {
		return nil
	}
	return k.activationByHandle(handleOf(ctx))
}
