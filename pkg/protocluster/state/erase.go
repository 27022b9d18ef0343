package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// Erase deletes the state, events and reminders of the current virtual actor. The state
// is reset to its zero value immediately. The stored data is deleted in one transaction
// before the reply is sent, even if the kind sets Type.Manual. Changes that the handler
// makes after calling Erase are kept, and so are those of pending continuations.
//
// Erase also deletes the actor's stored replies, the messages that it has posted to itself, and
// the delayed messages addressed to it. Other messages are still delivered.
//
// The store keeps the identity's name, version and fencing token, so that an earlier
// activation cannot write the erased data back. With [Edition2026], it deletes those too, a day
// or two later. If the store is not an [Eraser], the request fails and nothing is deleted.
func Erase(ctx context.Context) {
	a := modifying(ctx, "Erase")
	if a == nil {
		return
	}
	defer a.drafting.Unlock()
	if _, ok := a.store.(Eraser); !ok {
		a.steps.reject(errNoEraser)
		return
	}
	a.state.eraseAll()
}

// EraseStored deletes the same data as [Erase], directly from store. It is
// meant for administrative tools, and works even if the actor cannot start because its
// data is unreadable.
//
// An activation that is running at the time cannot write the erased data back, but it
// answers from memory until it stops or tries to save. Use [Erase] to avoid that.
func EraseStored(ctx context.Context, store Store, id cluster.Identity) error {
	eraser, ok := store.(Eraser)
	if !ok {
		return fmt.Errorf("state: erase %s: %w", id, errNoEraser)
	}
	for {
		r, err := store.Load(ctx, id, actor.Token{})
		if err == nil {
			writer := tally{counted: true}.stamp(r.Version + 1)
			err = eraser.Erase(ctx, &Change{ID: id, Writer: writer, From: r.Version, Version: r.Version + 1})
		}
		if err == nil {
			return nil
		}
		if !errors.Is(err, ErrStale) {
			return fmt.Errorf("state: erase %s: %w", id, wire.StoreError(err))
		}
	}
}

var errNoEraser = errors.New("the store does not implement state.Eraser")
