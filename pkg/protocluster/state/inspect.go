package state

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file makes a database an inspect.Browser.

var _ inspect.Browser = database{}

// An inspectable is one of the library's own stores.
type inspectable interface {
	// Inspect returns nil unless store is the receiver itself, because a type that embeds a store may
	// change what its methods do.
	Inspect(key bridge.Key, store any) inspect.Tables
}

// Database implements inspect.Keeper.
func (k *keeper) Database() inspect.Database { return database{k.store} }

// Unreadable implements inspect.Keeper.
func (k *keeper) Unreadable(ctx context.Context, id inspect.Identity) (why string, err error) {
	r, err := k.store.Load(ctx, cluster.Identity(id), actor.Token{})
	if err == nil {
		_, err = layout{codec: k.codec, journal: k.journal}.read(ctx, k.store, cluster.Identity(id), &r)
	}
	if errors.Is(err, errUnreadable) {
		return err.Error(), nil
	}
	return "", err
}

func (d database) tables() (inspect.Tables, error) {
	if s, ok := d.store.(inspectable); ok {
		if t := s.Inspect(bridge.Key{}, d.store); t != nil {
			return t, nil
		}
	}
	return nil, inspect.ErrUnsupported
}

// Stored implements inspect.Browser.
func (d database) Stored(ctx context.Context, id inspect.Identity, events int) (inspect.Stored, error) {
	began := time.Now()
	r, err := d.store.Load(ctx, cluster.Identity(id), actor.Token{})
	s := inspect.Stored{Version: r.Version, Changed: r.Changed, Taken: r.Taken, Type: r.State.Type, State: r.State.JSON}
	s.Took = time.Since(began)
	if err != nil || events == 0 || r.Version == 0 {
		return s, err
	}
	last, err := lastEvents(ctx, d.store, cluster.Identity(id), r.Version, events)
	for _, e := range last {
		s.Events = append(s.Events, inspect.Event{Version: e.Version, At: e.At, JSON: e.JSON})
	}
	return s, err
}

// Identities implements inspect.Browser.
func (d database) Identities(ctx context.Context, kind, prefix, after string, limit int) (found []string, reached string, err error) {
	const page, maxPages = 1000, 10
	t, err := d.tables()
	if err != nil {
		if l, ok := d.store.(Lister); ok {
			found, err = l.Identities(ctx, kind, prefix, after, limit)
		}
		return found, "", err
	}
	for range maxPages {
		rows, err := t.Rows(ctx, kind, prefix, after, page)
		for _, r := range rows {
			if after = r.Identity; r.HasData && len(found) < limit {
				found = append(found, r.Identity)
			}
		}
		if len(found) == limit || len(rows) < page {
			return found, "", err
		}
	}
	return found, after, nil
}

// Rows implements inspect.Tables.
func (d database) Rows(ctx context.Context, kind, prefix, after string, limit int) ([]inspect.Row, error) {
	t, err := d.tables()
	if err != nil {
		return nil, err
	}
	return t.Rows(ctx, kind, prefix, after, limit)
}

// Messages implements inspect.Tables.
func (d database) Messages(ctx context.Context, q inspect.Query) ([]inspect.Entry, error) {
	t, err := d.tables()
	if err != nil || d.outbox() == nil {
		return nil, err
	}
	found, err := t.Messages(ctx, q)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	pauses, err := d.Pauses(ctx)
	if err != nil {
		return nil, err
	}
	for i := range found {
		e := &found[i]
		f := inspect.ParseFailure(e.Error)
		e.Error = f.Cause
		e.RetriedUntil = f.Until
		e.Unfinished = strings.HasPrefix(e.Type, markPrefix)
		m := Message{ID: e.ID, From: cluster.Identity(e.From), To: cluster.Identity(e.To), Delayed: e.Delayed}
		e.Scheduled = m.scheduled()
		e.Paused = pauses.Include(e.To.Kind, e.Method)
	}
	return found, d.addHolds(ctx, found)
}

// workTables returns nil if the store cannot be searched, or has no tables for schedules and holds.
func (d database) workTables() inspect.WorkTables {
	t, _ := d.tables()
	if w, ok := t.(inspect.WorkTables); ok && d.CheckWork() == nil {
		return w
	}
	return nil
}

// addHolds sets the fields of entries that come from their holds.
func (d database) addHolds(ctx context.Context, entries []inspect.Entry) error {
	postponed := make(map[string]*inspect.Entry)
	for i := range entries {
		if e := &entries[i]; e.Wake.After(scan.Immediately()) {
			postponed[e.ID] = e
		}
	}
	t := d.workTables()
	if t == nil || len(postponed) == 0 {
		return nil
	}
	holds, err := t.Holds(ctx, slices.Collect(maps.Keys(postponed)))
	for _, h := range holds {
		if e := postponed[h.ID]; e.Wake.Equal(h.Wake) {
			e.Queued, e.Crashes = h.Queued, h.Crashes
		}
	}
	return err
}

// RemindersOf implements inspect.Tables.
func (d database) RemindersOf(ctx context.Context, id inspect.Identity, limit int) ([]inspect.Reminder, error) {
	t, err := d.tables()
	if err != nil {
		return nil, err
	}
	found, err := t.RemindersOf(ctx, id, limit)
	for i := range found {
		found[i].Key, found[i].Name = found[i].Name, label(found[i].Name)
	}
	return found, err
}

// Kinds implements inspect.Tables.
func (d database) Kinds(ctx context.Context, table inspect.Table) ([]string, error) {
	t, err := d.tables()
	missing := table == inspect.Outbox && d.outbox() == nil
	if err != nil || missing {
		return nil, err
	}
	return t.Kinds(ctx, table)
}

// RetryAll implements inspect.Tables. In a store that cannot be searched, it retries only parked messages.
func (d database) RetryAll(ctx context.Context, ids []string, scope inspect.Scope) (int, error) {
	if t, err := d.tables(); err == nil && len(ids) > 0 {
		return t.RetryAll(ctx, ids, scope)
	}
	return countFound(ctx, ids, d.Retry)
}

// DropAll implements inspect.Tables. In a store that cannot be searched, it drops only parked messages.
func (d database) DropAll(ctx context.Context, ids []string, scope inspect.Scope) (int, error) {
	if t, err := d.tables(); err == nil && len(ids) > 0 {
		return t.DropAll(ctx, ids, scope)
	}
	return countFound(ctx, ids, d.Drop)
}

// countFound applies change to each message, and returns the number that it has found.
func countFound(ctx context.Context, ids []string, change func(context.Context, string) (bool, error)) (n int, err error) {
	for _, id := range ids {
		if found, err := change(ctx, id); err != nil {
			return n, err
		} else if found {
			n++
		}
	}
	return n, nil
}

// DropTo implements inspect.Tables.
func (d database) DropTo(ctx context.Context, kind string, limit int) (int, error) {
	t, err := d.tables()
	if err != nil || d.outbox() == nil {
		return 0, err
	}
	return t.DropTo(ctx, kind, limit)
}

// Schedules implements inspect.Work.
func (d database) Schedules(ctx context.Context, id inspect.Identity, limit int) ([]inspect.Schedule, error) {
	if t := d.workTables(); t != nil {
		return t.Schedules(ctx, id, limit)
	}
	return nil, nil
}

// CheckWork implements inspect.Work.
func (d database) CheckWork() error {
	_, err := workOf(d.store)
	return err
}

// Pauses implements inspect.Work.
func (d database) Pauses(ctx context.Context) (all inspect.Pauses, err error) {
	var found []Pause
	if w, _ := workOf(d.store); w != nil {
		found, err = w.Pauses(ctx)
	}
	for _, p := range found {
		all = append(all, inspect.Pause(p))
	}
	return all, err
}

// SetPause implements inspect.Work.
func (d database) SetPause(ctx context.Context, p inspect.Pause) error {
	w, err := workOf(d.store)
	if err != nil {
		return err
	}
	return w.SetPause(ctx, Pause(p))
}
