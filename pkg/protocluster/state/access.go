package state

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// Of returns the state of the current virtual actor. The context must be a handler's
// context, or derived from one.
//
// The state is the zero value of T if nothing is stored. With a [Type], modify it in place;
// resetting it to the zero value deletes it from the store. With a [Journal], it is
// read-only. Do not use the state from other goroutines, and copy any maps, slices or
// pointers in it before sending them in a message.
//
// Of returns nil outside a virtual actor. If the kind has no state of type T, Of logs an
// error and returns nil.
func Of[T any](ctx context.Context) *T {
	if a := of(ctx); a != nil {
		if t, ok := a.state.value.(*T); ok {
			return t
		}
	}
	if c := cluster.FromContext(ctx); c != nil {
		id, _ := cluster.IdentityOf(ctx)
		c.System().Logger().Error(fmt.Sprintf("state: kind %q has no state of type %v; "+
			"add the option state.Edition2026.Durable(store, state.Type[%[2]v]{})", id.Kind, reflect.TypeFor[T]()))
	}
	return nil
}

// Save saves the current virtual actor's changes and waits until they are durable. Kinds
// that set Type.Manual must call it. Other kinds can call it before they notify anyone
// other than the caller.
//
// If Save fails, the caller receives an error regardless of the handler's reply, and the
// handler's later changes are discarded.
func Save(ctx context.Context) error {
	a := of(ctx)
	if a == nil || a.state.value == nil {
		return errors.New("state: actor has no persistent state; add the option state.Edition2026.Durable to its kind")
	}
	if !a.replies.handling(ctx) {
		return errOutsideHandler("Save")
	}
	return a.steps.pause(ctx)
}

// currentStep returns the step that the actor of ctx is running, or nil.
func currentStep(ctx context.Context) *step {
	if a := of(ctx); a != nil {
		return a.steps.current()
	}
	return nil
}

// modifying returns the activation whose changes the named function may add to. The caller must unlock
// its drafting. If there is none, modifying logs why, fails the current request and returns nil.
func modifying(ctx context.Context, function string) *activation {
	if a := of(ctx); a != nil && a.replies.handling(ctx) {
		a.drafting.Lock()
		return a
	}
	var err error
	switch id, virtual := cluster.IdentityOf(ctx); {
	case ctx.Value(grains.StateKey{}) != nil || !virtual:
		err = errOutsideHandler(function)
	case function == "Raise":
		err = fmt.Errorf("state: kind %q cannot use state.Raise; add the option state.Edition2026.Durable with a state.Journal", id.Kind)
	default:
		err = fmt.Errorf("state: kind %q cannot use state.%s; add the option state.Edition2026.Durable", id.Kind, function)
	}
	handler, ok := actor.FromContext(ctx)
	if !ok {
		slog.ErrorContext(ctx, err.Error())
		return nil
	}
	handler.Logger().Error(err.Error())
	if handler.Sender().IsFuture() {
		handler.Respond(err) // a future keeps its first reply
	}
	return nil
}

func errOutsideHandler(function string) error {
	return fmt.Errorf("state: %s had no effect; call it from a handler or continuation of a virtual actor with state, and pass its context",
		function)
}

// of returns the activation that ctx belongs to, or nil if it has no persistent state.
func of(ctx context.Context) *activation {
	k, _ := ctx.Value(grains.StateKey{}).(*keeper)
	if k == nil {
		return nil
	}
	return k.at(hostOf(ctx))
}
