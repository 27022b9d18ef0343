package state

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// Of returns the state of the current virtual actor. The context must be a handler's
// context, or derived from one.
//
// The state is the zero value of T if nothing is stored. With [Keep], modify it in place;
// resetting it to the zero value deletes it from the store. With [KeepJournal], it is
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
	logMisuse(ctx, fmt.Sprintf("has no state of type %v; add the option state.Keep(store, state.Type[%[1]v]{})", reflect.TypeFor[T]()))
	return nil
}

// Save saves the current virtual actor's changes and waits until they are durable. Kinds
// that set Type.Manual must call it. Other kinds can call it before they notify anyone
// other than the caller.
//
// If Save fails, the activation stops when the handler returns, and the caller receives an
// error regardless of the handler's reply.
func Save(ctx context.Context) error {
	a := of(ctx)
	if a == nil || a.state.value == nil {
		return errors.New("state: actor has no persistent state; add the option state.Keep to its kind")
	}
	a.state.touched = true
	return a.save(ctx, a.request)
}

// logMisuse logs a problem with the configuration of the current actor's kind.
func logMisuse(ctx context.Context, problem string) {
	if c := cluster.FromContext(ctx); c != nil {
		id, _ := cluster.IdentityOf(ctx)
		c.System().Logger().Error(fmt.Sprintf("state: kind %q %s", id.Kind, problem))
	}
}

// of returns the activation that ctx belongs to, or nil if it has no persistent state.
func of(ctx context.Context) *activation {
	k, _ := ctx.Value(grains.StateKey{}).(*keeper)
	if k == nil {
		return nil
	}
	id, _ := cluster.IdentityOf(ctx)
	return k.at(place{cluster.FromContext(ctx), id})
}
