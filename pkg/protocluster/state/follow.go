package state

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// followInterval is how soon Follow sees an event that has been saved.
const followInterval = 200 * time.Millisecond

// Follow calls handle with the events of all identities of a kind that keeps a Journal,
// one after another, from the first after a position on; 0 is before all. Their order is
// the same each time, and that of each identity is its own. It waits for more until ctx
// ends, and returns nil then. It also waits for a store that is down.
//
// Whoever makes a read model of them keeps the Event's Position with it, in one
// transaction if nothing may count twice, and goes on from there after a restart.
//
// If handle returns an error, Follow returns it; so it does if an event cannot be read, or
// the store refuses to tell.
func Follow[E any](ctx context.Context, store Store, kind string, t Type[E], after uint64, handle func(e Event, what *E) error) error {
	codec, err := t.codec()
	if err != nil {
		return fmt.Errorf("state: follow %q: %w", kind, err)
	}
	for ctx.Err() == nil {
		events, err := store.Feed(ctx, kind, after, pageSize)
		if errors.Is(err, ErrRefused) {
			return fmt.Errorf("state: follow %q: %w", kind, err)
		}
		for _, e := range events {
			what, err := codec.read(e.Value)
			if err != nil {
				return fmt.Errorf("state: event %d of %s, at position %d: %w", e.Version, e.ID, e.Position, err)
			}
			if err := handle(e, what.(*E)); err != nil || ctx.Err() != nil {
				return err
			}
			after = e.Position
		}
		if len(events) < pageSize {
			background.Sleep(ctx, followInterval)
		}
	}
	return nil
}
