package state

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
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
	for i := range found {
		e := &found[i]
		f := inspect.ParseFailure(e.Error)
		e.Error = f.Cause
		e.RetriedUntil = f.Until
		e.Unfinished = strings.HasPrefix(e.Type, markPrefix)
	}
	return found, err
}

// RemindersOf implements inspect.Tables.
func (d database) RemindersOf(ctx context.Context, id inspect.Identity, limit int) ([]inspect.Reminder, error) {
	t, err := d.tables()
	if err != nil {
		return nil, err
	}
	found, err := t.RemindersOf(ctx, id, limit)
	for i := range found {
		found[i].Name = label(found[i].Name) // the name of a scheduled call contains its request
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

// RetryAll implements inspect.Tables.
func (d database) RetryAll(ctx context.Context, ids []string) (int, error) {
	if t, err := d.tables(); err == nil && len(ids) > 0 {
		return t.RetryAll(ctx, ids)
	}
	n := 0
	for _, id := range ids {
		if found, err := d.Retry(ctx, id); err != nil {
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
