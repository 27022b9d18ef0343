package state

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// followInterval is how often Follow polls for new events.
const followInterval = 200 * time.Millisecond

// Follow calls handle for each event of an event-sourced kind, across all identities,
// starting with the first event whose position is greater than after. Pass 0 to start at
// the beginning. Events arrive one at a time and always in the same order, which preserves
// the order within each identity.
//
// Follow waits for new events, and for an unavailable store, until ctx is done. It then
// returns nil. It returns early with an error if handle fails, an event cannot be decoded,
// or the store returns [ErrRefused].
//
// To maintain a read model, store Event.Position with it and resume from that position
// after a restart. Update both in one transaction if no event may be applied twice. A
// [Projection] stores the position for you. Use a 64-bit column: after a restore or a failover,
// the SQL stores skip far ahead, so that new events don't reuse the positions of lost ones.
func Follow[E any](ctx context.Context, store Store, kind string, t Type[E], after uint64, handle func(e Event, event *E) error) error {
	c, err := t.codec()
	if err != nil {
		return fmt.Errorf("state: follow %q: %w", kind, err)
	}
	var warned logs.Throttle
	for ctx.Err() == nil {
		events, err := store.Feed(ctx, kind, after, pageSize)
		if errors.Is(err, ErrRefused) {
			return fmt.Errorf("state: follow %q: %w", kind, err)
		} else if err != nil && ctx.Err() == nil && warned.Allow(warnEvery) {
			slog.WarnContext(ctx, "state: events are delayed because the store is failing", "kind", kind, "error", err)
		}
		for _, e := range events {
			if err := handleEvent(c, e, handle); err != nil || ctx.Err() != nil {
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

// handleEvent decodes e and passes it to handle.
func handleEvent[E any](c *codec.Codec, e Event, handle func(e Event, event *E) error) error {
	event, err := c.Read(e.Type, e.JSON)
	if err != nil {
		return fmt.Errorf("state: event %d of %s, at position %d: %w", e.Version, e.ID, e.Position, err)
	}
	return handle(e, event.(*E))
}
