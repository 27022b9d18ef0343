package sqlite

import (
	"context"
	"database/sql"
	"sync"
)

// This file has the SQL for the state, events and reminders of an identity, and caches prepared statements. In grain_state, the
// columns epoch and counter are the fencing token of the latest activation. Writer is the random ID of the last change, and taken
// is the version at which the column state was written.

const (
	stateColumns = `version, epoch, counter, writer, type, state, taken, changed`
	selectState  = `SELECT ` + stateColumns + ` FROM grain_state WHERE kind = ? AND identity = ?`
	// claimState reads or creates a row and records the fencing token, so that writes with an
	// older token are rejected. It returns no row if a newer activation has claimed the
	// identity.
	claimState = `INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken, changed)
		VALUES (?, ?, 0, ?, ?, 0, 0, 0, ?)
		ON CONFLICT DO UPDATE SET epoch = excluded.epoch, counter = excluded.counter
			WHERE (epoch, counter) <= (excluded.epoch, excluded.counter)
		RETURNING ` + stateColumns
	// updateState applies a driver.Change, if the row has the version that it is based on and no newer fencing token. A change without
	// a token keeps the stored one. The parameters are these fields of the change:
	//
	//	?1, ?2  ID         ?6, ?7   Token
	//	?3      Version    ?8       Keep, which leaves the state as it is
	//	?4      Writer     ?9, ?10  State
	//	?5      the time   ?11      From
	//	                   ?12      Claimed, which requires exactly the same token
	updateState = `UPDATE grain_state SET version = ?3, writer = ?4, changed = ?5,
			epoch   = CASE WHEN ?6 = 0 AND ?7 = 0 THEN epoch   ELSE ?6 END,
			counter = CASE WHEN ?6 = 0 AND ?7 = 0 THEN counter ELSE ?7 END,
			type    = CASE WHEN ?8 THEN type  ELSE ?9  END,
			state   = CASE WHEN ?8 THEN state ELSE ?10 END,
			taken   = CASE WHEN ?8 THEN taken ELSE ?3  END
		WHERE kind = ?1 AND identity = ?2 AND version = ?11 AND (?6 = 0 AND ?7 = 0 OR (epoch, counter) <= (?6, ?7))
			AND (NOT ?12 OR (epoch, counter) = (?6, ?7))`
	// insertState takes the first eleven parameters of updateState, for an identity that has no row yet.
	insertState = `INSERT INTO grain_state (kind, identity, version, writer, changed, epoch, counter, type, state, taken)
		SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?9, ?10, CASE WHEN ?8 THEN 0 ELSE ?3 END WHERE ?11 = 0`

	insertEvent    = `INSERT INTO grain_event (kind, identity, version, type, event, recorded) VALUES (?, ?, ?, ?, ?, ?)`
	deleteReminder = `DELETE FROM grain_reminder WHERE kind = ? AND identity = ? AND name = ?`
	upsertReminder = `INSERT OR REPLACE INTO grain_reminder (kind, identity, name, serial, slot, due, every_ms, each, wake)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`
	deleteSettled = `DELETE FROM grain_reminder WHERE kind = ? AND identity = ? AND name = ? AND serial = ?`
	updateSettled = `UPDATE grain_reminder SET due = ?, wake = ? WHERE kind = ? AND identity = ? AND name = ? AND serial = ?`
	selectDue     = `SELECT kind, identity, name, serial, slot, due, every_ms, each, wake FROM grain_reminder
		WHERE slot = ? AND wake <= ? ORDER BY wake LIMIT ?`
	findReminder = `SELECT kind, identity, name, serial, slot, due, every_ms, each, wake FROM grain_reminder
		WHERE kind = ? AND identity = ? AND name = ?`
	eraseEvents    = `DELETE FROM grain_event WHERE kind = ? AND identity = ?`
	eraseReminders = `DELETE FROM grain_reminder WHERE kind = ? AND identity = ?`
)

// statementCache caches the prepared statements of a database. SQLite takes longer to prepare
// most of these statements than to run them.
type statementCache struct {
	db      *sql.DB
	files   *openFiles
	byQuery sync.Map // query text to *sql.Stmt
}

// prepared returns the prepared statement for query, or nil if it cannot be prepared. The
// caller then runs the query directly, which reports the error.
func (s *statementCache) prepared(ctx context.Context, query string) *sql.Stmt {
	if known, ok := s.byQuery.Load(query); ok {
		return known.(*sql.Stmt)
	}
	statement, err := s.db.PrepareContext(ctx, query)
	if err != nil {
		return nil
	}
	cached, alreadyCached := s.byQuery.LoadOrStore(query, statement)
	if alreadyCached {
		_ = statement.Close()
	}
	return cached.(*sql.Stmt)
}

func (s *statementCache) query(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if err := s.files.check(); err != nil {
		return nil, err
	}
	if statement := s.prepared(ctx, query); statement != nil {
		return statement.QueryContext(ctx, args...)
	}
	return s.db.QueryContext(ctx, query, args...)
}

// A transaction is a write transaction, with the prepared statements it may use.
type transaction struct {
	*sql.Tx

	prepared map[string]*sql.Stmt
}

func (t transaction) exec(ctx context.Context, query string, args ...any) (changed int64, err error) {
	var result sql.Result
	if statement := t.prepared[query]; statement != nil {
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
	if statement := t.prepared[query]; statement != nil {
		return t.StmtContext(ctx, statement).QueryContext(ctx, args...)
	}
	return t.QueryContext(ctx, query, args...)
}
