package memory

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// An eventLog contains the events of all journals.
type eventLog struct {
	lastPosition uint64

	byIdentity sortedSet[*driver.Event] // and then by version
	byKind     sortedSet[*driver.Event] // and then by position
}

func newEventLog() (l eventLog) {
	l.byIdentity.compare = func(a, b *driver.Event) int {
		return cmp.Or(compareIdentities(a.ID, b.ID), cmp.Compare(a.Version, b.Version))
	}
	l.byKind.compare = func(a, b *driver.Event) int {
		return cmp.Or(cmp.Compare(a.ID.Kind, b.ID.Kind), cmp.Compare(a.Position, b.Position))
	}
	return l
}

// apply stores the events of c. If erase is set, it first deletes the earlier events of c.ID.
func (l *eventLog) apply(c *driver.Change, erase bool) {
	if erase {
		for _, e := range slices.Collect(l.journal(c.ID, 0)) {
			l.byIdentity.remove(e)
			l.byKind.remove(e)
		}
	}
	for i, v := range c.Events {
		l.lastPosition++
		e := &driver.Event{ID: c.ID, Version: c.From + uint64(i) + 1, Position: l.lastPosition, At: time.Now(),
			Type: v.Type, JSON: bytes.Clone(v.JSON)}
		l.byIdentity.put(e)
		l.byKind.put(e)
	}
}

// journal yields the events of id whose version is greater than after.
func (l *eventLog) journal(id cluster.Identity, after uint64) iter.Seq[*driver.Event] {
	all := l.byIdentity.ascend(&driver.Event{ID: id, Version: after}, func(e *driver.Event) bool { return e.ID == id })
	return where(all, func(e *driver.Event) bool { return e.Version > after })
}

// has reports whether id has any events.
func (l *eventLog) has(id cluster.Identity) bool {
	_, ok := first(l.journal(id, 0))
	return ok
}

// Journal implements [driver.Store].
func (s *Store) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]driver.Event, error) {
	return s.readEvents(ctx, s.events.journal(id, after), limit)
}

// Feed implements [driver.Store].
func (s *Store) Feed(ctx context.Context, kind string, after uint64, limit int) ([]driver.Event, error) {
	pivot := &driver.Event{ID: cluster.Identity{Kind: kind}, Position: after}
	all := s.events.byKind.ascend(pivot, func(e *driver.Event) bool { return e.ID.Kind == kind })
	return s.readEvents(ctx, where(all, func(e *driver.Event) bool { return e.Position > after }), limit)
}

// readEvents returns copies of the first events, up to limit. It holds the store's lock while it iterates.
func (s *Store) readEvents(ctx context.Context, events iter.Seq[*driver.Event], limit int) (found []driver.Event, err error) {
	err = s.withFaults(ctx, func() error {
		for _, stored := range take(events, limit) {
			e := *stored
			e.JSON = bytes.Clone(e.JSON)
			found = append(found, e)
		}
		return nil
	})
	return found, err
}
