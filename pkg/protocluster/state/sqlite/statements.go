package sqlite

import (
	"context"
	"database/sql"
	"sync"
)

const (
	selectState = `SELECT version, epoch, counter, writer, type, state, taken, changed FROM grain_state WHERE kind = ? AND identity = ?`
	// claim reads or creates a row and records the fencing token, so that writes with an
	// older token are rejected. It returns no row if a newer activation has claimed the
	// identity.
	claim = `INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken, changed)
		VALUES (?, ?, 0, ?, ?, 0, 0, 0, ?)
		ON CONFLICT DO UPDATE SET epoch = excluded.epoch, counter = excluded.counter
			WHERE (epoch, counter) <= (excluded.epoch, excluded.counter)
		RETURNING version, epoch, counter, writer, type, state, taken, changed`
	// change updates a row whose version is ?11 and whose fencing token is not newer than
	// (?6, ?7). If ?12 is true, it must not be older either.
	change = `UPDATE grain_state SET version = ?3, writer = ?4, changed = ?5,
			epoch   = CASE WHEN ?6 = 0 AND ?7 = 0 THEN epoch   ELSE ?6 END,
			counter = CASE WHEN ?6 = 0 AND ?7 = 0 THEN counter ELSE ?7 END,
			type    = CASE WHEN ?8 THEN type  ELSE ?9  END,
			state   = CASE WHEN ?8 THEN state ELSE ?10 END,
			taken   = CASE WHEN ?8 THEN taken ELSE ?3  END
		WHERE kind = ?1 AND identity = ?2 AND version = ?11 AND (?6 = 0 AND ?7 = 0 OR (epoch, counter) <= (?6, ?7))
			AND (NOT ?12 OR (epoch, counter) = (?6, ?7))`
	// create takes the first eleven parameters of change, for an identity that has no row yet.
	create = `INSERT INTO grain_state (kind, identity, version, writer, changed, epoch, counter, type, state, taken)
		SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?9, ?10, CASE WHEN ?8 THEN 0 ELSE ?3 END WHERE ?11 = 0`

	insertEvent    = `INSERT INTO grain_event (kind, identity, version, type, event, recorded) VALUES (?, ?, ?, ?, ?, ?)`
	deleteReminder = `DELETE FROM grain_reminder WHERE kind = ? AND identity = ? AND name = ?`
	upsertReminder = `INSERT OR REPLACE INTO grain_reminder (kind, identity, name, serial, slot, due, every_ms, each, wake)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`
	deleteSettled = `DELETE FROM grain_reminder WHERE kind = ? AND identity = ? AND name = ? AND serial = ?`
	updateSettled = `UPDATE grain_reminder SET due = ?, wake = ? WHERE kind = ? AND identity = ? AND name = ? AND serial = ?`
	due           = `SELECT kind, identity, name, serial, slot, due, every_ms, each, wake FROM grain_reminder
		WHERE slot = ? AND wake <= ? ORDER BY wake LIMIT ?`
	findReminder = `SELECT kind, identity, name, serial, slot, due, every_ms, each, wake FROM grain_reminder
		WHERE kind = ? AND identity = ? AND name = ?`
	eraseEvents    = `DELETE FROM grain_event WHERE kind = ? AND identity = ?`
	eraseReminders = `DELETE FROM grain_reminder WHERE kind = ? AND identity = ?`
)

// statements caches the prepared statements of a database. SQLite takes longer to prepare
// most of these statements than to run them.
type statements struct {
	db    *sql.DB
	files *openFiles
	known sync.Map // query text to *sql.Stmt
}

// get returns the prepared statement for query, or nil if it cannot be prepared. The
// caller then runs the query directly, which reports the error.
func (s *statements) get(ctx context.Context, query string) *sql.Stmt {
	if known, ok := s.known.Load(query); ok {
		return known.(*sql.Stmt)
	}
	statement, err := s.db.PrepareContext(ctx, query)
	if err != nil {
		return nil
	}
	first, before := s.known.LoadOrStore(query, statement)
	if before {
		_ = statement.Close()
	}
	return first.(*sql.Stmt)
}

func (s *statements) query(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if err := s.files.check(); err != nil {
		return nil, err
	}
	if statement := s.get(ctx, query); statement != nil {
		return statement.QueryContext(ctx, args...)
	}
	return s.db.QueryContext(ctx, query, args...)
}

// A transaction is a write transaction, with the prepared statements it may use.
type transaction struct {
	*sql.Tx

	ready map[string]*sql.Stmt
}

func (t transaction) exec(ctx context.Context, query string, args ...any) (changed int64, err error) {
	var result sql.Result
	if statement := t.ready[query]; statement != nil {
		result, err = t.StmtContext(ctx, statement).ExecContext(ctx, args...)
	} else {
		result, err = t.ExecContext(ctx, query, args...)
	}
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

func (t transaction) query(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if statement := t.ready[query]; statement != nil {
		return t.StmtContext(ctx, statement).QueryContext(ctx, args...)
	}
	return t.QueryContext(ctx, query, args...)
}
