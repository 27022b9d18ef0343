package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

const (
	event = `SELECT kind, identity, version, position, recorded, type, event::text FROM grain_event e `
	// eventsAfter reads the events of an identity q that follow the version after. A limit must follow it.
	eventsAfter    = event + `WHERE e.kind = q.kind AND e.identity = q.identity AND e.version > after ORDER BY e.version LIMIT `
	selectJournals = `SELECT e.* FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[]) AS q (kind, identity, after, most),
		LATERAL (` + eventsAfter + `most) e`
	// feed reads the events of the kind $1 that follow the position $2. A limit must follow it.
	feed = event + `WHERE (kind, position) > ($1, $2) AND kind <= $1 ORDER BY kind, position LIMIT `
)

func scanEvent(row pgx.CollectableRow) (e driver.Event, err error) {
	err = row.Scan(&e.ID.Kind, &e.ID.Identity, &e.Version, &e.Position, &e.At, &e.Type, &e.JSON)
	return e, err
}

// journalQuery is the input of a Journal call.
type journalQuery struct {
	after uint64
	limit int
}

// Journal implements [driver.Store].
func (s *Store) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]driver.Event, error) {
	if ahead := readAheadOf(ctx, s, id); ahead != nil && ahead.hasEvents && ahead.after == after {
		return ahead.events[:min(limit, len(ahead.events))], nil
	}
	return s.journals.Do(ctx, id, journalQuery{after, limit})
}

func (s *Store) readJournals(ctx context.Context, batch []*group.Call[cluster.Identity, journalQuery, []driver.Event]) error {
	var rows columns
	for _, c := range batch {
		rows.add(c.Key.Kind, c.Key.Identity, int64(c.In.after), int64(c.In.limit))
	}
	events, err := queryDurable(ctx, s, scanEvent, selectJournals, rows...)
	found := make(map[cluster.Identity][]driver.Event, len(batch))
	for _, e := range events {
		found[e.ID] = append(found[e.ID], e)
	}
	for _, c := range batch {
		c.Out = found[c.Key]
	}
	return err
}

// Positions are assigned before commit, so a higher position can become visible
// before a lower one. Writers therefore keep lockEvents in shared mode until
// they commit. A reader that briefly takes it exclusively knows that every
// position up to the highest is either committed or will never be used.
//
// Writers queue behind a waiting reader, so the reader gives up first.
const (
	shareEvents = `SELECT set_config('lock_timeout', '1500ms', true), pg_advisory_xact_lock_shared($1),
		set_config('lock_timeout', '500ms', true)`
	awaitEvents = `SELECT set_config('lock_timeout', '1s', true), pg_advisory_xact_lock($1)`
)

// Feed implements [driver.Store]. If the store was opened on a read replica,
// Feed returns an error that wraps [driver.ErrRefused], because only the primary
// can tell whether an event with a lower position is still to be committed.
func (s *Store) Feed(ctx context.Context, kind string, after uint64, limit int) ([]driver.Event, error) {
	s.warnOfReuse(ctx)
	var pending bool
	p := newPipeline()
	p.queue(`SELECT count(*) > 0 FROM (`+feed+`1) e`, kind, int64(after)).
		QueryRow(func(row pgx.Row) error { return row.Scan(&pending) })
	if err := s.sendToPrimary(ctx, p); err != nil || !pending {
		return nil, err
	}

	var highest int64
	p = newPipeline()
	p.queue(awaitEvents, int64(lockEvents))
	p.queue("SELECT coalesce(max(position), 0) FROM grain_event").QueryRow(func(row pgx.Row) error { return row.Scan(&highest) })
	if err := s.sendToPrimary(ctx, p); err != nil {
		return nil, err
	}

	var events []driver.Event
	p = newPipeline()
	queueRows(p, &events, scanEvent, `SELECT * FROM (`+feed+`$4) e WHERE position <= $3`, kind, int64(after), highest, limit)
	s.queueAwait(p)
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
