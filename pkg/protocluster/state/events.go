package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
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
	if isNil(store) {
		return page, errors.New("the store is nil; pass the one that the kind is stored in")
	}
	c, err := t.codec()
	limit, limitErr := p.limit()
	cursor, cursorErr := p.version()
	if err := cmp.Or(err, limitErr, cursorErr, id.Validate(), checkIdentity(id)); err != nil {
		return page, err
	}
	events, err := runQuery(ctx, func() ([]Event, error) { // one extra event shows that there is another page
		if p.Descending {
			return eventsBefore(ctx, store, id, cursor, limit+1)
		}
		return store.Journal(ctx, id, cursor, limit+1)
	})
	if err != nil {
		return page, err
	}
	if len(events) > limit {
		events = events[:limit]
		page.Next = p.direction() + strconv.FormatUint(events[limit-1].Version, 10)
	}
	for _, e := range events {
		event, err := c.Read(e.Type, e.JSON)
		if err != nil {
			return page, fmt.Errorf("%w: event %d: %w", errUnreadable, e.Version, err)
		}
		page.Items = append(page.Items, HistoryItem[E]{Version: e.Version, At: e.At, Variant: c.Variant(event), Event: event.(*E)})
	}
	return page, nil
}

// version returns the version that the cursor of a history holds, or 0 for the first page.
func (p Paging) version() (uint64, error) {
	if p.After == "" {
		return 0, nil
	}
	digits, ok := strings.CutPrefix(p.After, p.direction())
	version, err := strconv.ParseUint(digits, 10, 63)
	if !ok || err != nil {
		return 0, errForeignCursor
	}
	return version, nil
}

// eventsBefore returns the last n events of id before the given version, newest first. Zero stands for the end.
func eventsBefore(ctx context.Context, store Store, id cluster.Identity, before uint64, n int) ([]Event, error) {
	if before == 0 {
		r, err := store.Load(ctx, id, actor.Token{})
		if err != nil {
			return nil, err
		}
		before = r.Version + 1
	}
	events, err := lastEvents(ctx, store, id, before-1, n)
	slices.Reverse(events)
	return events, err
}

// lastEvents returns the last n events of an identity up to the given version. A store reads a journal only
// forward, and a save without events also takes a version, so this searches for the version at which they begin.
func lastEvents(ctx context.Context, store Store, id cluster.Identity, version uint64, n int) (last []Event, err error) {
	low, high, step := uint64(0), version, uint64(n) // the version is at least low, and below high
	for probes := 0; low < high; probes++ {
		after := max((low+high)/2, high-min(high, step))
		switch probes {
		case 0: // every save has had events
			after = high - min(high, step)
		case 1: // few saves have
			after = low
		}
		page, err := store.Journal(ctx, id, after, n+1)
		page = slices.DeleteFunc(page, func(e Event) bool { return e.Version > version })
		switch {
		case err != nil:
			return nil, err
		case len(page) > n:
			low, last = page[0].Version, page[1:]
		case len(page) == n || after == 0:
			return page, nil
		default:
			high, step = after, min(4*step, version)
		}
	}
	return last, nil
}
