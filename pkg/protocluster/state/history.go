package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A HistoryPage holds some of the events of one identity.
type HistoryPage[E any] struct {
	Items []HistoryItem[E]
	// Next is the cursor of the next page, or empty if this is the last. It is safe to use in a URL.
	Next string
}

// A HistoryItem is a stored event.
type HistoryItem[E any] struct {
	Version uint64 // of the identity after the event; versions can have gaps
	At      time.Time
	Variant string // its name in Type.Variants, if the journal has any
	Event   *E
}

// History returns a page of the saved events of an event-sourced identity, oldest first, or newest first if
// p.Descending is set. It reads them from store and activates nothing. The journal is the one that the kind is stored
// with, so older events are upgraded by its Lift function.
func History[T, E any](ctx context.Context, store Store, id cluster.Identity, j Journal[T, E], p Paging) (HistoryPage[E], error) {
	page, err := readHistory(ctx, store, id, j.Event, p)
	if err != nil {
		return HistoryPage[E]{}, fmt.Errorf("state: read the history of %.100q: %w", id, err)
	}
	return page, nil
}

func readHistory[E any](ctx context.Context, store Store, id cluster.Identity, t Type[E], p Paging) (page HistoryPage[E], err error) {
	if storeclient.IsNil(store) {
		return page, errors.New("the store is nil; pass the one that the kind is stored in")
	}

	c, err := t.codec()
	limit, limitErr := p.limit()
	cursor, cursorErr := p.cursorVersion()
	if err := cmp.Or(err, limitErr, cursorErr, id.Validate(), storeclient.CheckIdentity(id)); err != nil {
		return page, err
	}

	events, err := storeclient.Query(ctx, func() ([]Event, error) { // one extra event shows that there is another page
		if p.Descending {
			return journal.Before(ctx, store, id, cursor, limit+1)
		}
		return store.Journal(ctx, id, cursor, limit+1)
	})
	if err != nil {
		return page, err
	}
	if len(events) > limit {
		events = events[:limit]
		page.Next = p.cursorPrefix() + strconv.FormatUint(events[limit-1].Version, 10)
	}

	for _, e := range events {
		event, err := c.Read(e.Type, e.JSON)
		if err != nil {
			return page, fmt.Errorf("%w: event %d: %w", wire.ErrUnreadable, e.Version, err)
		}
		page.Items = append(page.Items, HistoryItem[E]{Version: e.Version, At: e.At, Variant: c.Variant(event), Event: event.(*E)})
	}
	return page, nil
}

// cursorVersion returns the version that the cursor of a history holds, or 0 for the first page.
func (p Paging) cursorVersion() (uint64, error) {
	if p.After == "" {
		return 0, nil
	}
	digits, ok := strings.CutPrefix(p.After, p.cursorPrefix())
	version, err := strconv.ParseUint(digits, 10, 63)
	if !ok || err != nil {
		return 0, errForeignCursor
	}
	return version, nil
}
