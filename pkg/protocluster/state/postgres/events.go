package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
)

// This file reads events: the journal of one identity in the order of its versions, and the feed of a whole kind in the order of
// their positions. A position is a number from a sequence that all events share.

const (
	eventColumns = `version, position, recorded, type, event`
	// eventsAfter reads the events of an identity q that follow the version after. A limit must follow it.
	eventsAfter = `SELECT ` + eventColumns + ` FROM grain_event e
		WHERE e.kind = q.kind AND e.identity = q.identity AND e.version > after ORDER BY e.version LIMIT `
	selectJournals = `SELECT q.n, e.* FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[])
		WITH ORDINALITY AS q (kind, identity, after, most, n), LATERAL (` + eventsAfter + `most) e`
	// selectFeed reads the events of the kind $1 that follow the position $2. A limit must follow it.
	selectFeed = `SELECT identity, ` + eventColumns + ` FROM grain_event
		WHERE (kind, position) > ($1, $2) AND kind <= $1 ORDER BY kind, position LIMIT `
)

// queueEvents is like queueRows for a query whose rows have a column of type Owner, followed by eventColumns. The function idOf
// returns the identity that the first column stands for.
func queueEvents[Owner any](p *pipeline, into *[]driver.Event, idOf func(Owner) cluster.Identity, query string, args ...any) {
	p.queue(query, args...).Query(func(rows pgx.Rows) error {
		*into = nil

		// pgx scans into these types without reflection.
		var owner Owner
		var version, position int64
		var typeVersion int32
		var recorded pgtype.Timestamptz
		var data []byte
		_, err := pgx.ForEachRow(rows, []any{&owner, &version, &position, &recorded, &typeVersion, &data}, func() error {
			value := driver.Value{Type: int(typeVersion), JSON: data}
			e := driver.Event{ID: idOf(owner), Version: uint64(version), Position: uint64(position), At: recorded.Time, Value: value}
			*into = append(*into, e)
			return nil
		})
		return err
	})
}

// journalQuery is the input of a Journal call.
type journalQuery struct {
	after uint64
	limit int
}

// Journal implements [driver.Store].
func (s *Store) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]driver.Event, error) {
	if ahead := readAheadOf(ctx, s, id); ahead != nil && ahead.hasEvents && ahead.after == after { // Load has already read them
		return ahead.events[:min(limit, len(ahead.events))], nil
	}
	return s.journals.Do(ctx, id, journalQuery{after, limit})
}

func (s *Store) journalBatch(ctx context.Context, batch []*groupcommit.Call[cluster.Identity, journalQuery, []driver.Event]) error {
	var rows columns
	for _, c := range batch {
		rows.add(c.Key.Kind, c.Key.Identity, int64(c.In.after), int64(c.In.limit))
	}

	var events []driver.Event
	p := newPipeline()
	queueEvents(p, &events, func(n int64) cluster.Identity { return batch[n-1].Key }, selectJournals, rows...)
	if err := s.sendDurable(ctx, p); err != nil {
		return err
	}
	if len(batch) == 1 { // as in a long replay
		batch[0].Out = events
		return nil
	}

	found := make(map[cluster.Identity][]driver.Event, len(batch))
	for _, e := range events {
		found[e.ID] = append(found[e.ID], e)
	}
	for _, c := range batch {
		c.Out = found[c.Key]
	}
	return nil
}

// Positions are assigned before commit, so a higher position can become visible
// before a lower one. Writers therefore keep the advisory lock lockEvents in shared mode until
// they commit. A reader that briefly takes it exclusively knows that every
// position up to the highest is either committed or will never be used.
//
// Writers queue behind a waiting reader, so the reader gives up first.
const (
	lockEventsShared = `SELECT set_config('lock_timeout', '1500ms', true), pg_advisory_xact_lock_shared($1),
		set_config('lock_timeout', '500ms', true)`
	lockEventsExclusive = `SELECT set_config('lock_timeout', '1s', true), pg_advisory_xact_lock($1)`
)

// Feed implements [driver.Store]. If the store was opened on a read replica,
// Feed returns an error that wraps [driver.ErrRefused], because only the primary
// can tell whether an event with a lower position is still to be committed.
func (s *Store) Feed(ctx context.Context, kind string, after uint64, limit int) ([]driver.Event, error) {
	s.warnOfReuse(ctx)

	// Take the lock only if there is something to read.
	var hasNew bool
	p := newPipeline()
	p.queue(`SELECT count(*) > 0 FROM (`+selectFeed+`1) e`, kind, int64(after)).
		QueryRow(func(row pgx.Row) error { return row.Scan(&hasNew) })
	if err := s.sendToPrimary(ctx, p); err != nil || !hasNew {
		return nil, err
	}

	// Wait for the writers in progress. No event can then appear at or before the highest position.
	var highest int64
	p = newPipeline()
	p.queue(lockEventsExclusive, int64(lockEvents))
	p.queue("SELECT coalesce(max(position), 0) FROM grain_event").QueryRow(func(row pgx.Row) error { return row.Scan(&highest) })
	if err := s.sendToPrimary(ctx, p); err != nil {
		return nil, err
	}

	var events []driver.Event
	p = newPipeline()
	idOf := func(identity string) cluster.Identity { return cluster.Identity{Kind: kind, Identity: identity} }
	queueEvents(p, &events, idOf, `SELECT * FROM (`+selectFeed+`$4) e WHERE position <= $3`, kind, int64(after), highest, limit)
	s.queueAwaitStandby(p)
	if err := s.sendToPrimary(ctx, p); err != nil {
		return nil, err
	}
	return events, nil
}

// sendToPrimary is like send, but fails even if the store was opened on a replica.
func (s *Store) sendToPrimary(ctx context.Context, p *pipeline) error {
	err := s.send(ctx, p)
	switch {
	case err != nil:
		return err
	case p.Access.Standby:
		return fmt.Errorf("%w: following a read replica would skip events; connect to the primary", driver.ErrRefused)
	}
	s.conns.NeedPrimary()
	return nil
}
