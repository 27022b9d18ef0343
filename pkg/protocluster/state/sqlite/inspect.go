package sqlite

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

const (
	selectEntry = `SELECT id, position, from_kind, from_identity, kind, identity, method, type, due, delayed, wake, attempts, error,
		coalesce(CASE WHEN NOT delayed AND wake IS NOT NULL THEN (SELECT id FROM grain_outbox b
			WHERE b.attempts > 0 AND b.kind = m.kind AND b.identity = m.identity AND b.from_kind = m.from_kind
				AND b.from_identity = m.from_identity AND b.position < m.position AND NOT b.delayed
			ORDER BY b.position LIMIT 1) END, '')
		FROM grain_outbox m `
	byReceiver = selectEntry + `INDEXED BY grain_outbox_inbox WHERE kind = $3 AND `
	entriesTo  = byReceiver + `identity = $4 AND position > $2 ORDER BY position LIMIT $1`
	// entriesAfter reads the receivers of a kind that follow $4. With a row value, SQLite would read
	// all messages of that receiver again.
	entriesAfter = byReceiver + `identity > $4 AND $2 >= 0 ORDER BY identity, position LIMIT $1`
	entriesFrom  = selectEntry + `WHERE from_kind || '/' || from_identity = $3 AND position > $2 ORDER BY position LIMIT $1`
	// entriesFromAfter reads the senders between $3 and $4.
	entriesFromAfter = selectEntry + `WHERE $2 >= 0 AND from_kind || '/' || from_identity > $3 AND from_kind || '/' || from_identity < $4
		ORDER BY from_kind || '/' || from_identity, position LIMIT $1`
	entriesParked = selectEntry + `INDEXED BY grain_outbox_wake WHERE wake IS NULL AND position > $2 ORDER BY position LIMIT $1`

	// kindsIn skips from each kind of a table to the next.
	kindsIn = `WITH RECURSIVE kinds (kind) AS (
			SELECT (SELECT kind FROM %[1]s ORDER BY kind LIMIT 1)
			UNION ALL
			SELECT (SELECT kind FROM %[1]s WHERE kind >= k.kind || char(1) ORDER BY kind LIMIT 1) FROM kinds k WHERE kind IS NOT NULL
		) SELECT kind FROM kinds WHERE kind IS NOT NULL LIMIT ?`
)

// Inspect gives package state access to queries that programs do not need. Its first argument can be
// named only inside the library.
func (s *Store) Inspect(_ bridge.Key, store any) inspect.Tables {
	if store != any(s) {
		return nil
	}
	return tables{s}
}

type tables struct{ s *Store }

// Messages implements inspect.Tables.
func (t tables) Messages(ctx context.Context, q inspect.Query) ([]inspect.Entry, error) {
	after := q.After.Position
	switch {
	case q.IDs != [2]string{}:
		return t.entries(ctx, selectEntry+`WHERE id >= $2 AND id < $3 ORDER BY id LIMIT $1`, q.Limit, q.IDs[0], q.IDs[1])
	case q.Postponed:
		return t.entries(ctx, selectEntry+`INDEXED BY grain_outbox_wake WHERE wake > `+immediately+` ORDER BY wake LIMIT $1`, q.Limit)
	case q.Failing != "":
		return t.entries(ctx, selectEntry+`WHERE `+schema.FailingTo, q.Limit, q.Failing)
	case q.ID != "":
		return t.entries(ctx, selectEntry+`WHERE id = $1 AND +position > $2`, q.ID, after)
	case q.To.Identity != "":
		return t.entries(ctx, entriesTo, q.Limit, after, q.To.Kind, q.To.Identity)
	case q.To.Kind != "":
		first, err := t.entries(ctx, entriesTo, q.Limit, after, q.To.Kind, q.After.Identity)
		if err != nil {
			return nil, err
		}
		rest, err := t.entries(ctx, entriesAfter, q.Limit-len(first), after, q.To.Kind, q.After.Identity)
		return append(first, rest...), err
	case q.From.Identity != "":
		return t.entries(ctx, entriesFrom, q.Limit, after, q.From.String())
	case q.From.Kind != "":
		sender := q.From.Kind + "/" + q.After.Identity
		first, err := t.entries(ctx, entriesFrom, q.Limit, after, sender)
		if err != nil {
			return nil, err
		}
		rest, err := t.entries(ctx, entriesFromAfter, q.Limit-len(first), after, sender, q.From.Kind+"0") // '0' follows '/'
		return append(first, rest...), err
	}
	return t.entries(ctx, entriesParked, q.Limit, after)
}

func (t tables) entries(ctx context.Context, query string, args ...any) ([]inspect.Entry, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, e *inspect.Entry) error {
		var due string
		var wake sql.NullString
		err := rows.Scan(&e.ID, &e.Position, &e.From.Kind, &e.From.Identity, &e.To.Kind, &e.To.Identity, &e.Method, &e.Type, &due,
			&e.Delayed, &wake, &e.Attempts, &e.Error, &e.Behind)
		if err == nil && wake.Valid {
			err = parseTime(wake.String, &e.Wake)
		}
		return errors.Join(err, parseTime(due, &e.Due))
	}, query, args...)
	return found, t.s.notApplied(err)
}

// Payload implements inspect.Tables.
func (t tables) Payload(ctx context.Context, id string) ([]byte, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, data *[]byte) error { return rows.Scan(data) },
		`SELECT payload FROM grain_outbox WHERE id = ?`, id)
	return slices.Concat(found...), t.s.notApplied(err)
}

// Rows implements inspect.Tables.
func (t tables) Rows(ctx context.Context, kind, prefix, after string, limit int) ([]inspect.Row, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, r *inspect.Row) error { return rows.Scan(&r.Identity, &r.HasData) },
		`SELECT identity, `+schema.HasData+` FROM grain_state s
		WHERE kind = ? AND identity >= ? AND identity <> ? AND identity < ? ORDER BY identity LIMIT ?`,
		kind, max(prefix, after), after, schema.PrefixEnd(prefix), limit)
	return found, t.s.notApplied(err)
}

// RemindersOf implements inspect.Tables.
func (t tables) RemindersOf(ctx context.Context, id inspect.Identity, limit int) ([]inspect.Reminder, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, r *inspect.Reminder) error {
		var a driver.Reminder
		err := scanReminder(rows, &a)
		*r = inspect.Reminder{Actor: id.String(), Name: a.Name, Due: a.At, Every: a.Every, Wake: a.Wake, Serial: a.Serial}
		return err
	}, `SELECT kind, identity, name, serial, slot, due, every_ms, each, wake FROM grain_reminder
		WHERE kind = ? AND identity = ? ORDER BY name LIMIT ?`, id.Kind, id.Identity, limit)
	return found, t.s.notApplied(err)
}

// Kinds implements inspect.Tables.
func (t tables) Kinds(ctx context.Context, table inspect.Table) ([]string, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, kind *string) error { return rows.Scan(kind) },
		fmt.Sprintf(kindsIn, table), inspect.MaxKinds)
	return found, t.s.notApplied(err)
}

// UnbuiltIndexes implements inspect.Tables.
func (t tables) UnbuiltIndexes(ctx context.Context) ([]inspect.Index, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, ix *inspect.Index) error {
		return rows.Scan(&ix.Kind, &ix.Name, &ix.Scanned)
	}, schema.UnbuiltIndexes)
	return found, t.s.notApplied(err)
}

// RetryAll implements inspect.Tables.
func (t tables) RetryAll(ctx context.Context, ids []string, scope inspect.Scope) (int, error) {
	return t.s.exec(ctx, `UPDATE grain_outbox SET attempts = 0, wake = iif(delayed, ?, `+immediately+`) WHERE `+listedInScope,
		text(scan.Immediately().Add(time.Second)), jsonList(ids), bool(scope))
}

// DropAll implements inspect.Tables.
func (t tables) DropAll(ctx context.Context, ids []string, scope inspect.Scope) (int, error) {
	return t.s.exec(ctx, `DELETE FROM grain_outbox WHERE `+listedInScope, jsonList(ids), bool(scope))
}

// listedInScope is a condition whose arguments are a jsonList of IDs and an inspect.Scope.
const listedInScope = `id IN (SELECT value FROM json_each(?)) AND (? OR +wake IS NULL)`

func jsonList(ids []string) string {
	list, _ := json.Marshal(ids) // strings cannot fail
	return string(list)
}

// Existing implements inspect.Tables.
func (t tables) Existing(ctx context.Context, ids []string) ([]string, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, id *string) error { return rows.Scan(id) },
		`SELECT id FROM grain_outbox WHERE id IN (SELECT value FROM json_each(?))`, jsonList(ids))
	return found, t.s.notApplied(err)
}

// DropTo implements inspect.Tables.
func (t tables) DropTo(ctx context.Context, kind string, limit int) (int, error) {
	return t.s.exec(ctx, `DELETE FROM grain_outbox
		WHERE position IN (SELECT position FROM grain_outbox INDEXED BY grain_outbox_inbox WHERE kind = ? LIMIT ?)`, kind, limit)
}

// View implements inspect.Views.
func (t tables) View(ctx context.Context, cluster string) ([]byte, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, data *[]byte) error { return rows.Scan(data) },
		`SELECT data FROM grain_view WHERE cluster = ?`, cluster)
	if len(found) == 0 {
		return nil, t.s.notApplied(err)
	}
	return found[0], nil
}

// Holds implements inspect.WorkTables.
func (t tables) Holds(ctx context.Context, ids []string) ([]inspect.Hold, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, h *inspect.Hold) error {
		var wake, queued sql.NullString
		err := rows.Scan(&h.ID, &wake, &queued, &h.Crashes)
		return errors.Join(err, parseNullTime(wake, &h.Wake), parseNullTime(queued, &h.Queued))
	}, `SELECT id, wake, queued, crashes FROM grain_hold WHERE id IN (SELECT value FROM json_each(?))`, jsonList(ids))
	return found, t.s.notApplied(err)
}

// Schedules implements inspect.WorkTables.
func (t tables) Schedules(ctx context.Context, id inspect.Identity, limit int) ([]inspect.Schedule, error) {
	found, err := collect(ctx, t.s.reader.query, func(rows *sql.Rows, s *inspect.Schedule) error {
		return rows.Scan(&s.Key, &s.Cron, &s.Zone, &s.Serial, &s.Call)
	}, `SELECT name, cron, zone, serial, `+schema.StoredCall+` FROM grain_schedule s
		WHERE kind = ? AND identity = ? AND (cron <> '' OR call <> '') ORDER BY name LIMIT ?`, id.Kind, id.Identity, limit)
	return found, t.s.notApplied(err)
}
