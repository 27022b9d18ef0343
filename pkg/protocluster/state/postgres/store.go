package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

// Store is a state.Store in a database of PostgreSQL.
type Store struct {
	pool  *pgxpool.Pool
	loads group.Group[cluster.Identity, load, state.Record]
	saves group.Group[cluster.Identity, *state.Change, struct{}]
}

var _ state.Store = (*Store)(nil)

// All that a transaction needs goes to the server at once, and it needs no answer in
// between: a process that stands still keeps no row locked.

// load is who wants to know.
type load struct{ token actor.Token }

const (
	// look reads rows.
	look = `SELECT kind, identity, version, type, state::text, taken, changed
		FROM grain_state JOIN unnest($1::text[], $2::text[]) AS q (kind, identity) USING (kind, identity)`
	// claim reads rows, and lets nobody with an older token change them from now on. Those
	// that a newer activation has are left out.
	claim = `INSERT INTO grain_state AS s (kind, identity, version, epoch, counter, writer, type, taken)
		SELECT kind, identity, 0, epoch, counter, 0, 0, 0
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[]) AS q (kind, identity, epoch, counter) ORDER BY kind, identity
		ON CONFLICT (kind, identity) DO UPDATE SET epoch = excluded.epoch, counter = excluded.counter
		WHERE (s.epoch, s.counter) <= (excluded.epoch, excluded.counter)
		RETURNING kind, identity, version, type, state::text, taken, changed`
)

// Load implements state.Store.
func (s *Store) Load(ctx context.Context, id cluster.Identity, token actor.Token) (state.Record, error) {
	return s.loads.Do(ctx, id, load{token})
}

func (s *Store) load(ctx context.Context, batch []*group.Call[cluster.Identity, load, state.Record]) error {
	var plain, strict columns
	for _, c := range batch {
		if c.In.token == (actor.Token{}) {
			plain.add(c.Key.Kind, c.Key.Identity)
			continue
		}
		strict.add(c.Key.Kind, c.Key.Identity, int64(c.In.token.Epoch), int64(c.In.token.Counter))
	}
	found := make(map[cluster.Identity]state.Record, len(batch))
	read := func(rows pgx.Rows) error {
		var id cluster.Identity
		var r state.Record
		row := []any{&id.Kind, &id.Identity, &r.Version, &r.State.Type, &r.State.JSON, &r.Taken, &r.Changed}
		_, err := pgx.ForEachRow(rows, row, func() error {
			found[id] = r
			r.State.JSON = nil // the next one has its own
			return nil
		})
		return err
	}
	var b pgx.Batch
	if len(plain) > 0 {
		b.Queue(look, plain...).Query(read)
	}
	if len(strict) > 0 {
		b.Queue(hurry)
		b.Queue(claim, strict...).Query(read)
	}
	if err := classified(s.pool.SendBatch(ctx, &b).Close()); err != nil {
		return err
	}
	for _, c := range batch {
		var ok bool
		if c.Out, ok = found[c.Key]; !ok && c.In.token != (actor.Token{}) {
			c.Err = fmt.Errorf("%w: its token is later than %v", state.ErrStale, c.In.token)
		}
	}
	return nil
}

const (
	// reserve makes rows for those who have none; others do not see them before the commit.
	reserve = `INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken)
		SELECT kind, identity, 0, 0, 0, 0, 0, 0 FROM unnest($1::text[], $2::text[]) AS q (kind, identity) ORDER BY kind, identity
		ON CONFLICT DO NOTHING`
	// change changes the rows that are at the version and have no later token, or have this
	// very change.
	change = `UPDATE grain_state s SET version = c.version, writer = c.writer, changed = now(),
			epoch   = greatest(s.epoch, c.epoch),
			counter = CASE WHEN (s.epoch, s.counter) > (c.epoch, c.counter) THEN s.counter ELSE c.counter END,
			type  = CASE WHEN c.keep THEN s.type  ELSE c.type END,
			state = CASE WHEN c.keep THEN s.state ELSE c.state::json END,
			taken = CASE WHEN c.keep THEN s.taken ELSE c.version END
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[], $6::bigint[], $7::bigint[], $8::boolean[],
				$9::integer[], $10::text[])
			AS c (kind, identity, made_from, version, epoch, counter, writer, keep, type, state)
		WHERE s.kind = c.kind AND s.identity = c.identity
			AND (s.version = c.made_from AND (c.epoch = 0 AND c.counter = 0 OR (s.epoch, s.counter) <= (c.epoch, c.counter))
				OR s.version = c.version AND s.writer = c.writer)
		RETURNING s.kind, s.identity`
	// What comes with a change goes by the row, which has its version and writer if the
	// change was made.
	record = `INSERT INTO grain_event (kind, identity, version, type, event)
		SELECT s.kind, s.identity, e.version, e.type, e.event::json
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[], $6::integer[], $7::text[])
			WITH ORDINALITY AS e (kind, identity, made, writer, version, type, event, n)
			JOIN grain_state s ON s.kind = e.kind AND s.identity = e.identity AND s.version = e.made AND s.writer = e.writer
		ORDER BY e.n
		ON CONFLICT DO NOTHING`
	forget = `DELETE FROM grain_reminder r
		USING unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::text[]) AS a (kind, identity, made, writer, name)
			JOIN grain_state s ON s.kind = a.kind AND s.identity = a.identity AND s.version = a.made AND s.writer = a.writer
		WHERE r.kind = a.kind AND r.identity = a.identity AND r.name = a.name`
	remind = `INSERT INTO grain_reminder (kind, identity, name, serial, slot, due, every_ms, each, wake)
		SELECT a.kind, a.identity, a.name, a.serial, a.slot, a.due, a.every_ms, a.each, a.wake
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::text[], $6::bigint[], $7::integer[], $8::timestamptz[],
				$9::bigint[], $10::boolean[], $11::timestamptz[])
			AS a (kind, identity, made, writer, name, serial, slot, due, every_ms, each, wake)
			JOIN grain_state s ON s.kind = a.kind AND s.identity = a.identity AND s.version = a.made AND s.writer = a.writer
		ON CONFLICT (kind, identity, name) DO UPDATE SET serial = excluded.serial, slot = excluded.slot, due = excluded.due,
			every_ms = excluded.every_ms, each = excluded.each, wake = excluded.wake`
)

// Save implements state.Store.
func (s *Store) Save(ctx context.Context, c *state.Change) error {
	_, err := s.saves.Do(ctx, c.ID, c)
	return err
}

func (s *Store) save(ctx context.Context, batch []*group.Call[cluster.Identity, *state.Change, struct{}]) error {
	var first, changes, events, gone, planned columns
	for _, call := range batch {
		c := call.In
		if c.From == 0 {
			first.add(c.ID.Kind, c.ID.Identity)
		}
		changes.add(c.ID.Kind, c.ID.Identity, int64(c.From), int64(c.Version), int64(c.Token.Epoch), int64(c.Token.Counter),
			int64(c.Writer), c.Keep, int32(c.State.Type), text(c.State.JSON))
		for i, e := range c.Events {
			events.add(c.ID.Kind, c.ID.Identity, int64(c.Version), int64(c.Writer), int64(c.From)+int64(i)+1, int32(e.Type), text(e.JSON))
		}
		for _, a := range c.Appointments {
			if a.At.IsZero() {
				gone.add(c.ID.Kind, c.ID.Identity, int64(c.Version), int64(c.Writer), a.Name)
				continue
			}
			planned.add(c.ID.Kind, c.ID.Identity, int64(c.Version), int64(c.Writer), a.Name, int64(a.Serial), int32(a.Slot), a.At,
				a.Every.Milliseconds(), a.Each, a.Wake)
		}
	}
	var b pgx.Batch
	if len(events) > 0 {
		b.Queue("SELECT pg_advisory_xact_lock_shared($1)", int64(lockEvents)) // see Feed
	}
	b.Queue(hurry)
	if len(first) > 0 {
		b.Queue(reserve, first...)
	}
	made := make(map[cluster.Identity]bool, len(batch))
	b.Queue(change, changes...).Query(func(rows pgx.Rows) error {
		var id cluster.Identity
		_, err := pgx.ForEachRow(rows, []any{&id.Kind, &id.Identity}, func() error {
			made[id] = true
			return nil
		})
		return err
	})
	for query, with := range map[string]columns{record: events, forget: gone, remind: planned} {
		if len(with) > 0 {
			b.Queue(query, with...)
		}
	}
	if err := classified(s.pool.SendBatch(ctx, &b).Close()); err != nil {
		return err
	}
	for _, c := range batch {
		if !made[c.Key] {
			c.Err = fmt.Errorf("%w: it is no longer at version %d, or its token is later than %v", state.ErrStale, c.In.From, c.In.Token)
		}
	}
	return nil
}

func text(json []byte) *string {
	if json == nil {
		return nil
	}
	s := string(json)
	return &s
}

const event = `SELECT kind, identity, version, position, recorded, type, event::text FROM grain_event `

// Journal implements state.Store.
func (s *Store) Journal(ctx context.Context, id cluster.Identity, after uint64, most int) ([]state.Event, error) {
	return s.events(ctx, event+`WHERE kind = $1 AND identity = $2 AND version > $3 ORDER BY version LIMIT $4`,
		id.Kind, id.Identity, int64(after), most)
}

// Feed implements state.Store.
//
// Positions are given before the commit, so a higher one may be seen first. Who writes
// events shares a lock until the commit; who has it alone for an instant knows that all
// positions up to the highest are there, or never will be.
func (s *Store) Feed(ctx context.Context, kind string, after uint64, most int) ([]state.Event, error) {
	events, err := s.events(ctx, event+`WHERE kind = $1 AND position > $2 ORDER BY position LIMIT 1`, kind, int64(after))
	if err != nil || len(events) == 0 {
		return nil, err // as mostly
	}
	var highest int64
	var b pgx.Batch
	b.Queue("SELECT pg_advisory_xact_lock($1)", int64(lockEvents))
	b.Queue("SELECT max(position) FROM grain_event").QueryRow(func(row pgx.Row) error { return row.Scan(&highest) })
	if err := classified(s.pool.SendBatch(ctx, &b).Close()); err != nil {
		return nil, err
	}
	return s.events(ctx, event+`WHERE kind = $1 AND position > $2 AND position <= $3 ORDER BY position LIMIT $4`,
		kind, int64(after), highest, most)
}

func (s *Store) events(ctx context.Context, query string, args ...any) ([]state.Event, error) {
	rows, _ := s.pool.Query(ctx, query, args...) // rows have the error
	events, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (e state.Event, err error) {
		err = row.Scan(&e.ID.Kind, &e.ID.Identity, &e.Version, &e.Position, &e.At, &e.Type, &e.JSON)
		return e, err
	})
	return events, classified(err)
}

// Due implements state.Store.
func (s *Store) Due(ctx context.Context, slot int, until time.Time, most int) ([]state.Appointment, error) {
	rows, _ := s.pool.Query(ctx, `SELECT kind, identity, name, serial, slot, due, every_ms, each, wake FROM grain_reminder
		WHERE slot = $1 AND wake <= $2 ORDER BY wake LIMIT $3`, slot, until, most)
	due, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (a state.Appointment, err error) {
		var every int64
		err = row.Scan(&a.ID.Kind, &a.ID.Identity, &a.Name, &a.Serial, &a.Slot, &a.At, &every, &a.Each, &a.Wake)
		a.Every = time.Duration(every) * time.Millisecond
		return a, err
	})
	return due, classified(err)
}

// Settle implements state.Store.
func (s *Store) Settle(ctx context.Context, those []state.Appointment) error {
	var done, later columns
	for _, a := range those {
		if a.At.IsZero() {
			done.add(a.ID.Kind, a.ID.Identity, a.Name, int64(a.Serial))
		} else {
			later.add(a.ID.Kind, a.ID.Identity, a.Name, int64(a.Serial), a.At, a.Wake)
		}
	}
	var b pgx.Batch
	if len(done) > 0 {
		b.Queue(`DELETE FROM grain_reminder r
			USING unnest($1::text[], $2::text[], $3::text[], $4::bigint[]) AS a (kind, identity, name, serial)
			WHERE r.kind = a.kind AND r.identity = a.identity AND r.name = a.name AND r.serial = a.serial`, done...)
	}
	if len(later) > 0 {
		b.Queue(`UPDATE grain_reminder r SET due = a.due, wake = a.wake
			FROM unnest($1::text[], $2::text[], $3::text[], $4::bigint[], $5::timestamptz[], $6::timestamptz[])
				AS a (kind, identity, name, serial, due, wake)
			WHERE r.kind = a.kind AND r.identity = a.identity AND r.name = a.name AND r.serial = a.serial`, later...)
	}
	return classified(s.pool.SendBatch(ctx, &b).Close())
}
