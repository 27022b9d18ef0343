package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

// Store is a [state.Store] backed by PostgreSQL. It is safe for concurrent use.
type Store struct {
	pool      *pgxpool.Pool
	ownsPool  bool
	replica   bool  // the server was a standby when the store was opened
	noEffects error // why the tables of effects.sql are missing
	noGrants  error // the privileges that the role lacks on those tables

	loads   group.Group[cluster.Identity, load, state.Record]
	saves   group.Group[cluster.Identity, save, struct{}]
	finds   group.Group[reminderKey, struct{}, state.Appointment]
	inboxes group.Group[cluster.Identity, inbox, []state.Message]
}

var (
	_ state.Store          = (*Store)(nil)
	_ state.Eraser         = (*Store)(nil)
	_ state.ReminderFinder = (*Store)(nil)
	_ state.EffectStore    = (*Store)(nil)
)

// load is the input of a Load call.
type load struct{ token actor.Token }

const (
	// selectState reads rows without claiming them.
	selectState = `SELECT kind, identity, version, type, state::text, taken, changed, writer
		FROM grain_state JOIN unnest($1::text[], $2::text[]) AS q (kind, identity) USING (kind, identity)`
	// claim reads rows and records the fencing token, so that writes with an older token
	// are rejected. It omits rows that a newer activation has claimed.
	claim = `INSERT INTO grain_state AS s (kind, identity, version, epoch, counter, writer, type, taken)
		SELECT kind, identity, 0, epoch, counter, 0, 0, 0
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[]) AS q (kind, identity, epoch, counter) ORDER BY kind, identity
		ON CONFLICT (kind, identity) DO UPDATE SET epoch = excluded.epoch, counter = excluded.counter
		WHERE (s.epoch, s.counter) <= (excluded.epoch, excluded.counter)
		RETURNING kind, identity, version, type, state::text, taken, changed, writer`
)

// Load implements [state.Store].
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
		row := []any{&id.Kind, &id.Identity, &r.Version, &r.State.Type, &r.State.JSON, &r.Taken, &r.Changed, &r.Writer}
		_, err := pgx.ForEachRow(rows, row, func() error {
			found[id] = r
			r.State.JSON = nil // don't share the buffer with the next row
			return nil
		})
		return err
	}
	p := newPipeline()
	if len(plain) > 0 {
		p.queue(selectState, plain...).Query(read)
	}
	if len(strict) > 0 {
		p.queue(claim, strict...).Query(read)
	}
	if err := s.send(ctx, p); err != nil {
		return err
	}
	for _, c := range batch {
		var ok bool
		if c.Out, ok = found[c.Key]; !ok && c.In.token != (actor.Token{}) {
			c.Err = fmt.Errorf("%w: the stored fencing token is newer than %v", state.ErrStale, c.In.token)
		}
	}
	return nil
}

const (
	// reserve inserts placeholder rows for new identities. They are invisible until the
	// commit.
	reserve = `INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken)
		SELECT kind, identity, 0, 0, 0, 0, 0, 0 FROM unnest($1::text[], $2::text[]) AS q (kind, identity) ORDER BY kind, identity
		ON CONFLICT DO NOTHING`
	// change updates each row that has the expected version and no newer fencing token.
	// It also matches a row that already holds this change, which makes retries
	// idempotent.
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
	// The remaining statements join on the row's version and writer, so they apply only
	// if change matched. record skips the events of a duplicate change; any other
	// conflict is an error.
	record = `INSERT INTO grain_event (kind, identity, version, type, event)
		SELECT s.kind, s.identity, e.version, e.type, e.event::json
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[], $6::integer[], $7::text[])
			WITH ORDINALITY AS e (kind, identity, made, writer, version, type, event, n)
			JOIN grain_state s ON s.kind = e.kind AND s.identity = e.identity AND s.version = e.made AND s.writer = e.writer
		WHERE NOT coalesce(e.event =
			(SELECT event::text FROM grain_event d WHERE d.kind = e.kind AND d.identity = e.identity AND d.version = e.version), false)
		ORDER BY e.n`
	// erase spares the events of the change itself, which exist if this is a retry.
	erase = `WITH a AS (
			SELECT a.* FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[])
				AS a (kind, identity, made, writer, made_from)
			JOIN grain_state s ON s.kind = a.kind AND s.identity = a.identity AND s.version = a.made AND s.writer = a.writer
		), events AS (
			DELETE FROM grain_event e USING a WHERE e.kind = a.kind AND e.identity = a.identity AND e.version <= a.made_from
		)
		DELETE FROM grain_reminder r USING a WHERE r.kind = a.kind AND r.identity = a.identity`
	deleteReminder = `DELETE FROM grain_reminder r
		USING unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::text[]) AS a (kind, identity, made, writer, name)
			JOIN grain_state s ON s.kind = a.kind AND s.identity = a.identity AND s.version = a.made AND s.writer = a.writer
		WHERE r.kind = a.kind AND r.identity = a.identity AND r.name = a.name`
	upsertReminder = `INSERT INTO grain_reminder (kind, identity, name, serial, slot, due, every_ms, each, wake)
		SELECT a.kind, a.identity, a.name, a.serial, a.slot, a.due, a.every_ms, a.each, a.wake
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::text[], $6::bigint[], $7::integer[], $8::timestamptz[],
				$9::bigint[], $10::boolean[], $11::timestamptz[])
			AS a (kind, identity, made, writer, name, serial, slot, due, every_ms, each, wake)
			JOIN grain_state s ON s.kind = a.kind AND s.identity = a.identity AND s.version = a.made AND s.writer = a.writer
		ON CONFLICT (kind, identity, name) DO UPDATE SET serial = excluded.serial, slot = excluded.slot, due = excluded.due,
			every_ms = excluded.every_ms, each = excluded.each, wake = excluded.wake`
)

// Save implements [state.Store].
func (s *Store) Save(ctx context.Context, c *state.Change) error {
	_, err := s.saves.Do(ctx, c.ID, save{c, false})
	return err
}

// Erase implements [state.Eraser].
func (s *Store) Erase(ctx context.Context, c *state.Change) error {
	_, err := s.saves.Do(ctx, c.ID, save{c, true})
	return err
}

// save is the input of a Save or Erase call.
type save struct {
	*state.Change

	erase bool
}

func (s *Store) save(ctx context.Context, batch []*group.Call[cluster.Identity, save, struct{}]) error {
	var first, changes, erased, events, gone, planned columns
	for _, call := range batch {
		c := call.In
		if c.From == 0 {
			first.add(c.ID.Kind, c.ID.Identity)
		}
		changes.add(c.ID.Kind, c.ID.Identity, int64(c.From), int64(c.Version), int64(c.Token.Epoch), int64(c.Token.Counter),
			int64(c.Writer), c.Keep, int32(c.State.Type), text(c.State.JSON))
		if c.erase {
			erased.add(c.ID.Kind, c.ID.Identity, int64(c.Version), int64(c.Writer), int64(c.From))
		}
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
	p := newPipeline()
	if len(events) > 0 {
		p.queue(shareEvents, int64(lockEvents))
	}
	if len(first) > 0 {
		p.queue(reserve, first...)
	}
	s.queueEffects(p, batch)
	made := make(map[cluster.Identity]bool, len(batch))
	queueIdentities(p, made, change, changes...)
	if len(erased) > 0 {
		p.queue(erase, erased...)
	}
	for query, with := range map[string]columns{record: events, deleteReminder: gone, upsertReminder: planned} {
		if len(with) > 0 {
			p.queue(query, with...)
		}
	}
	if err := s.send(ctx, p); err != nil {
		return err
	}
	for _, c := range batch {
		if !made[c.Key] {
			c.Err = fmt.Errorf("%w: the stored version is no longer %d, or "+
				"the stored fencing token is newer than %v", state.ErrStale, c.In.From, c.In.Token)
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

func scanEvent(row pgx.CollectableRow) (e state.Event, err error) {
	err = row.Scan(&e.ID.Kind, &e.ID.Identity, &e.Version, &e.Position, &e.At, &e.Type, &e.JSON)
	return e, err
}

// Journal implements [state.Store].
func (s *Store) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]state.Event, error) {
	return query(ctx, s, scanEvent, event+`WHERE kind = $1 AND identity = $2 AND version > $3 ORDER BY version LIMIT $4`,
		id.Kind, id.Identity, int64(after), limit)
}

// Positions are assigned before commit, so a higher position can become visible
// before a lower one. Writers therefore hold lockEvents in shared mode until
// they commit. A reader that briefly holds it exclusively knows that every
// position up to the highest is either committed or will never be used.
//
// Writers queue behind a waiting reader, so the reader gives up first.
const (
	shareEvents = `SELECT set_config('lock_timeout', '1500ms', true), pg_advisory_xact_lock_shared($1),
		set_config('lock_timeout', '500ms', true)`
	awaitEvents = `SELECT set_config('lock_timeout', '1s', true), pg_advisory_xact_lock($1)`
)

// Feed implements [state.Store]. If the store was opened on a read replica,
// Feed returns an error that wraps [state.ErrRefused], because only the primary
// can tell whether an event with a lower position is still to be committed.
func (s *Store) Feed(ctx context.Context, kind string, after uint64, limit int) ([]state.Event, error) {
	var pending bool
	p := newPipeline()
	p.queue(`SELECT coalesce(max(position), 0) > $2 FROM grain_event WHERE kind = $1`, kind, int64(after)).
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
	var events []state.Event
	p = newPipeline()
	queueRows(p, &events, scanEvent, event+`WHERE kind = $1 AND position > $2 AND position <= $3 ORDER BY position LIMIT $4`,
		kind, int64(after), highest, limit)
	if err := s.sendToPrimary(ctx, p); err != nil {
		return nil, err
	}
	return events, nil
}

// sendToPrimary is like send, but fails even if the store was opened on a replica.
func (s *Store) sendToPrimary(ctx context.Context, p *pipeline) error {
	err := s.send(ctx, p)
	if err == nil && p.standby {
		return fmt.Errorf("%w: following a read replica would skip events; connect to the primary", state.ErrRefused)
	}
	return err
}
