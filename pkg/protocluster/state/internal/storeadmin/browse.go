package storeadmin

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/storerow"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file completes the results of a store's tables.

// Stored implements inspect.Database.
func (d Database) Stored(ctx context.Context, id inspect.Identity, events int) (inspect.Stored, error) {
	began := time.Now()
	r, err := d.store.Load(ctx, cluster.Identity(id), actor.Token{})
	s := inspect.Stored{Version: r.Version, Changed: r.Changed, Taken: r.Taken, Type: r.State.Type, State: r.State.JSON}
	s.Took = time.Since(began)
	if err != nil || events == 0 || r.Version == 0 {
		return s, err
	}
	last, err := journal.Last(ctx, d.store, cluster.Identity(id), r.Version, events)
	for _, e := range last {
		s.Events = append(s.Events, inspect.Event{Version: e.Version, At: e.At, JSON: e.JSON})
	}
	return s, err
}

// Identities implements inspect.Database.
func (d Database) Identities(ctx context.Context, kind, prefix, after string, limit int) (found []string, reached string, err error) {
	const page, maxPages = 1000, 10

	// Many rows may have no data. After maxPages, return the identity that has been reached, from which the caller can continue.
	for range maxPages {
		rows, err := d.Rows(ctx, kind, prefix, after, page)
		if errors.Is(err, inspect.ErrUnsupported) {
			found, err = d.store.Identities(ctx, kind, prefix, after, limit)
			return found, "", err
		}
		for _, r := range rows {
			after = r.Identity
			if r.HasData && len(found) < limit {
				found = append(found, r.Identity)
			}
		}
		if len(found) == limit || len(rows) < page {
			return found, "", err
		}
	}
	return found, after, nil
}

// Messages implements inspect.Tables.
func (d Database) Messages(ctx context.Context, q inspect.Query) ([]inspect.Entry, error) {
	found, err := d.Tables.Messages(ctx, q)
	if err != nil || len(found) == 0 {
		return nil, err
	}

	pauses, err := d.Pauses(ctx)
	if err != nil {
		return nil, err
	}

	holds, err := holdsOf(ctx, d, found)
	for i := range found {
		e := &found[i]
		e.Decode(holds[e.ID])
		e.Paused = pauses.Include(e.To.Kind, e.Method)
	}
	return found, err
}

// holdsOf returns the holds of entries, by ID. A hold says since when a message is queued for a limit, and how often it has
// crashed a member. Only a postponed message can have one.
func holdsOf(ctx context.Context, t inspect.Tables, entries []inspect.Entry) (map[string]inspect.Hold, error) {
	var postponed []string
	for i := range entries {
		if e := &entries[i]; e.Wake.After(scan.Immediately()) {
			postponed = append(postponed, e.ID)
		}
	}
	byID := make(map[string]inspect.Hold)
	if len(postponed) == 0 {
		return byID, nil
	}
	holds, err := t.Holds(ctx, postponed)
	for _, h := range holds {
		byID[h.ID] = h
	}
	return byID, err
}

// RemindersOf implements inspect.Tables.
func (d Database) RemindersOf(ctx context.Context, id inspect.Identity, limit int) ([]inspect.Reminder, error) {
	found, err := d.Tables.RemindersOf(ctx, id, limit)
	for i := range found {
		found[i].Key = found[i].Name
		found[i].Name = reminder.Label(found[i].Name)
	}
	return found, err
}

// Kinds implements inspect.Tables.
func (d Database) Kinds(ctx context.Context, table inspect.Table) ([]string, error) {
	kinds, err := d.Tables.Kinds(ctx, table)
	libraryKinds := []string{limiter.RecordKind, journal.RegisterKind, storeclient.IndexRecordKind, subscriptions.RecordKind, storerow.Kind}
	return slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(libraryKinds, kind) }), err
}

// Projections implements inspect.Database.
func (d Database) Projections(ctx context.Context) ([]inspect.Projection, error) {
	return journal.Projections(ctx, d.store)
}

// Unregister implements inspect.Database.
func (d Database) Unregister(ctx context.Context, kind string) (bool, error) {
	return journal.Unregister(ctx, d.store, kind)
}

// DropSubscriptions implements inspect.Database.
func (d Database) DropSubscriptions(ctx context.Context, kind string, dryRun bool) (int, error) {
	return subscriptions.DropKind(ctx, d.store, kind, dryRun)
}
