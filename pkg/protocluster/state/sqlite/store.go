package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

// Store is a state.Store in a file.
type Store struct {
	path           string
	writer, reader *statements
	writes         group.Group[*op, op, state.Record]
}

var _ state.Store = (*Store)(nil)

// op is a part of a transaction. If it fails with an ErrStale, it has changed nothing.
type op func(ctx context.Context, tx transaction) (state.Record, error)

// write makes one transaction of many changes.
func (s *Store) write(ctx context.Context, batch []*group.Call[*op, op, state.Record]) error {
	ready := make(map[string]*sql.Stmt)
	for _, query := range [...]string{look, claim, change, create, happen, forget, remind, settle, delay} {
		ready[query] = s.writer.get(ctx, query) // which the transaction would wait for
	}
	tx, err := s.begin(ctx)
	if err != nil {
		return s.undone(err)
	}
	defer tx.Rollback() //nolint:errcheck // after a Commit it does nothing
	unwatched := context.WithoutCancel(ctx)
	for _, c := range batch {
		if ctx.Err() != nil {
			return s.undone(context.Cause(ctx))
		}
		// No statement waits for others now, and each that can be interrupted takes a goroutine.
		if c.Out, c.Err = c.In(unwatched, transaction{tx, ready}); c.Err != nil && !errors.Is(c.Err, state.ErrStale) {
			return s.undone(c.Err)
		}
	}
	if err := tx.Commit(); err != nil {
		return s.committing(err)
	}
	return nil
}

// begin waits until no other process writes, for as long as lockedFor.
func (s *Store) begin(ctx context.Context) (*sql.Tx, error) {
	for deadline := time.Now().Add(lockedFor); ; {
		tx, err := s.writer.db.BeginTx(ctx, nil)
		if code(err) != codeBusy || time.Now().After(deadline) || !background.Sleep(ctx, poll) {
			return tx, err
		}
	}
}

func (s *Store) do(ctx context.Context, o op) (state.Record, error) { return s.writes.Do(ctx, &o, o) }

// Load implements state.Store.
func (s *Store) Load(ctx context.Context, id cluster.Identity, token actor.Token) (state.Record, error) {
	if (token == actor.Token{}) {
		found, err := collect(ctx, s.reader.query, scanEntry, look, id.Kind, id.Identity)
		if err != nil || len(found) == 0 {
			return state.Record{}, s.undone(err)
		}
		return found[0].Record, nil
	}
	return s.do(ctx, func(ctx context.Context, tx transaction) (state.Record, error) {
		found, err := collect(ctx, tx.query, scanEntry, claim, id.Kind, id.Identity, int64(token.Epoch), int64(token.Counter),
			text(time.Now()))
		switch {
		case err != nil:
			return state.Record{}, err
		case len(found) == 0:
			return state.Record{}, fmt.Errorf("%w: its token is later than %v", state.ErrStale, token)
		}
		return found[0].Record, nil
	})
}

// entry is a row of grain_state.
type entry struct {
	state.Record

	token  actor.Token
	writer uint64
}

func scanEntry(rows *sql.Rows, e *entry) error {
	var changed string
	err := rows.Scan(&e.Version, &e.token.Epoch, &e.token.Counter, &e.writer, &e.State.Type, &e.State.JSON, &e.Taken, &changed)
	return errors.Join(err, times(changed, &e.Changed))
}

// Save implements state.Store.
func (s *Store) Save(ctx context.Context, c *state.Change) error {
	_, err := s.do(ctx, func(ctx context.Context, tx transaction) (none state.Record, err error) {
		now := text(time.Now())
		row := []any{c.ID.Kind, c.ID.Identity, int64(c.Version), int64(c.Writer), now, int64(c.Token.Epoch), int64(c.Token.Counter),
			c.Keep, c.State.Type, nullable(c.State.JSON), int64(c.From)}
		changed, err := tx.exec(ctx, change, row...)
		if err != nil {
			return none, err
		} else if changed > 0 {
			return none, note(ctx, tx, c, now)
		}
		found, err := collect(ctx, tx.query, scanEntry, look, c.ID.Kind, c.ID.Identity)
		switch {
		case err != nil:
			return none, err
		case len(found) == 0 && c.From == 0:
			if _, err := tx.exec(ctx, create, row...); err != nil {
				return none, err
			}
			return none, note(ctx, tx, c, now)
		case len(found) == 0:
			return none, fmt.Errorf("%w: nothing is stored, and this was made from version %d", state.ErrStale, c.From)
		}
		switch e := found[0]; {
		case e.Version == c.Version && e.writer == c.Writer:
			return none, nil // it is a copy
		case e.Version != c.From:
			return none, fmt.Errorf("%w: it is at version %d, and this was made from %d", state.ErrStale, e.Version, c.From)
		default:
			return none, fmt.Errorf("%w: its token is %v, and this one's %v", state.ErrStale, e.token, c.Token)
		}
	})
	return err
}

// note writes what else is in a change.
func note(ctx context.Context, tx transaction, c *state.Change, now string) error {
	for i, v := range c.Events {
		if _, err := tx.exec(ctx, happen, c.ID.Kind, c.ID.Identity, int64(c.From)+int64(i)+1, v.Type,
			string(v.JSON), now); err != nil {
			return err
		}
	}
	for _, a := range c.Appointments {
		var err error
		if a.At.IsZero() {
			_, err = tx.exec(ctx, forget, c.ID.Kind, c.ID.Identity, a.Name)
		} else {
			_, err = tx.exec(ctx, remind, c.ID.Kind, c.ID.Identity, a.Name, int64(a.Serial), a.Slot, text(a.At), a.Every.Milliseconds(),
				a.Each, text(a.Wake))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Journal implements state.Store.
func (s *Store) Journal(ctx context.Context, id cluster.Identity, after uint64, most int) ([]state.Event, error) {
	return s.events(ctx, `SELECT kind, identity, version, position, recorded, type, event FROM grain_event
		WHERE kind = ? AND identity = ? AND version > ? ORDER BY version LIMIT ?`, id.Kind, id.Identity, int64(after), most)
}

// Feed implements state.Store.
func (s *Store) Feed(ctx context.Context, kind string, after uint64, most int) ([]state.Event, error) {
	return s.events(ctx, `SELECT kind, identity, version, position, recorded, type, event FROM grain_event
		WHERE kind = ? AND position > ? ORDER BY position LIMIT ?`, kind, int64(after), most)
}

func (s *Store) events(ctx context.Context, query string, args ...any) ([]state.Event, error) {
	found, err := collect(ctx, s.reader.query, func(rows *sql.Rows, e *state.Event) error {
		var at string
		if err := rows.Scan(&e.ID.Kind, &e.ID.Identity, &e.Version, &e.Position, &at, &e.Type, &e.JSON); err != nil {
			return err
		}
		return times(at, &e.At)
	}, query, args...)
	return found, s.undone(err)
}

// collect returns what scan makes of each row that query returns.
func collect[T any](ctx context.Context, query func(context.Context, string, ...any) (*sql.Rows, error), scan func(*sql.Rows, *T) error,
	text string, args ...any) ([]T, error) {
	rows, err := query(ctx, text, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var all []T
	for rows.Next() {
		var t T
		if err := scan(rows, &t); err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, rows.Err()
}

// Due implements state.Store.
func (s *Store) Due(ctx context.Context, slot int, until time.Time, most int) ([]state.Appointment, error) {
	found, err := collect(ctx, s.reader.query, func(rows *sql.Rows, a *state.Appointment) error {
		var due, wake string
		var every int64
		if err := rows.Scan(&a.ID.Kind, &a.ID.Identity, &a.Name, &a.Serial, &a.Slot, &due, &every, &a.Each, &wake); err != nil {
			return err
		}
		a.Every = time.Duration(every) * time.Millisecond
		return errors.Join(times(due, &a.At), times(wake, &a.Wake))
	}, due, slot, text(until), most)
	return found, s.undone(err)
}

// Settle implements state.Store.
func (s *Store) Settle(ctx context.Context, those []state.Appointment) error {
	_, err := s.do(ctx, func(ctx context.Context, tx transaction) (none state.Record, err error) {
		for _, a := range those {
			if a.At.IsZero() {
				_, err = tx.exec(ctx, settle, a.ID.Kind, a.ID.Identity, a.Name, int64(a.Serial))
			} else {
				_, err = tx.exec(ctx, delay, text(a.At), text(a.Wake), a.ID.Kind, a.ID.Identity, a.Name, int64(a.Serial))
			}
			if err != nil {
				return none, err
			}
		}
		return none, nil
	})
	return err
}

// layout has times sort as text.
const layout = "2006-01-02 15:04:05.000"

func text(t time.Time) string { return t.UTC().Format(layout) }

// times reads what text has written, or somebody by hand, as with datetime('now').
func times(s string, t *time.Time) (err error) {
	for _, layout := range [...]string{time.DateTime, "2006-01-02 15:04", time.DateOnly} { // the first takes fractions too
		if *t, err = time.Parse(layout, s); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%q is no time; write it like %s", s, layout)
}

func nullable(json []byte) any {
	if json == nil {
		return nil
	}
	return string(json)
}
