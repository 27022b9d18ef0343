package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

// This file reads the outbox, the table of posted messages; driver.EffectStore defines when one is deliverable or blocked. The
// inbox of an identity is the rows that are addressed to it. A row's position is the order in which it was saved. Its wake is the
// earliest time of its next attempt: NULL if it is parked, and the start of 1970 if it is neither delayed nor has failed. A head
// is the first message with a given wake, receiver and sender. In the queries, "x || char(1)" is the next string after x, and a
// plus sign before a column keeps SQLite from using an index for that term.

const (
	// selectMessage must be followed by the payload column, or by NULL.
	selectMessage = `SELECT id, from_kind, from_identity, kind, identity, method, type, due, delayed, wake, attempts, error,
		traceparent, `
	toReceiver      = ` kind = $2 AND identity = $3 `
	wakeImmediately = `'1970-01-01 00:00:00.000'` // scan.Immediately
	// notBlocked is true of a row m unless an earlier message of the same sender and receiver is parked or
	// is waiting for a retry at time $1.
	notBlocked = `(m.delayed OR NOT EXISTS (SELECT 1 FROM grain_outbox b
		WHERE b.attempts > 0 AND b.kind = m.kind AND b.identity = m.identity AND b.from_kind = m.from_kind
			AND b.from_identity = m.from_identity AND b.position < m.position AND NOT b.delayed AND (b.wake IS NULL OR b.wake > $1)))`

	// selectInboxStart reads the start of an inbox, and whether each message is deliverable. That is all of
	// most inboxes.
	selectInboxStart = selectMessage + `iif(ready, payload, NULL), ready FROM (
		SELECT *, coalesce(wake <= $1 AND ` + notBlocked + `, false) AS ready
		FROM grain_outbox m INDEXED BY grain_outbox_inbox WHERE` + toReceiver + `ORDER BY position LIMIT $4) ORDER BY position`
	// searchInboxSQL finds up to $4 messages that are deliverable at time $1, without reading those that wait. $5 has the senders to
	// visit, in the form of scan.JSON, or is NULL to visit all. Its steps are:
	//
	//   - every_head: if $5 is NULL, the first undelayed message of each sender, found by skipping from one sender to the next.
	//   - heads: those, or the first undelayed message of each sender in $5.
	//   - timed: the delayed and failed messages that are due.
	//   - senders: those with a head that is not blocked, or with a failed message that is due.
	//
	// The result has the delayed messages of timed, and the first undelayed and failed messages of senders.
	searchInboxSQL = `WITH RECURSIVE every_head (head) AS (
			SELECT (` + undelayedToReceiver + inKeyOrderLimit + `1) WHERE $5 IS NULL
			UNION ALL
			SELECT (` + undelayedToReceiver + `AND (from_kind, from_identity) >= (+h.from_kind, h.from_identity || char(1))` +
		inKeyOrderLimit + `1)
			FROM every_head JOIN grain_outbox h ON h.position = head
		), heads (head) AS (
			SELECT head FROM every_head
			UNION ALL
			SELECT (` + undelayedToReceiver + fromSender + inKeyOrderLimit + `1)
			FROM (SELECT value ->> 0 AS sender_kind, value ->> 1 AS sender_identity FROM json_each($5))
		), timed AS MATERIALIZED (
			SELECT position, from_kind, from_identity, delayed FROM grain_outbox m INDEXED BY grain_outbox_timed
			WHERE` + toReceiver + `AND wake <> ` + wakeImmediately + ` AND wake <= $1 AND ` + notBlocked + ` ORDER BY wake LIMIT $4
		), senders (sender_kind, sender_identity) AS MATERIALIZED (
			SELECT * FROM (SELECT from_kind, from_identity FROM (
				SELECT from_kind, from_identity, position FROM heads CROSS JOIN grain_outbox m ON m.position = head
				WHERE ` + notBlocked + ` LIMIT ` + schema.MaxSenders + `) ORDER BY position LIMIT $4)
			UNION SELECT from_kind, from_identity FROM timed WHERE NOT delayed
		) ` + selectMessage + `payload FROM grain_outbox m WHERE position IN (
			SELECT position FROM timed WHERE delayed
			UNION ALL
			SELECT f.position FROM senders CROSS JOIN grain_outbox f
			ON f.position IN (` + undelayedToReceiver + fromSender + inKeyOrderLimit + `$4)
			UNION ALL
			SELECT position FROM senders CROSS JOIN grain_outbox INDEXED BY grain_outbox_holding
			WHERE attempts > 0 AND` + toReceiver + fromSender + `AND wake <= $1 AND NOT delayed
		) AND ` + notBlocked + ` ORDER BY position LIMIT $4`
	undelayedToReceiver = `SELECT position FROM grain_outbox INDEXED BY grain_outbox_ready
		WHERE wake = ` + wakeImmediately + ` AND` + toReceiver
	fromSender      = `AND from_kind = sender_kind AND from_identity = sender_identity `
	inKeyOrderLimit = ` ORDER BY wake, kind, identity, from_kind, from_identity, position LIMIT `

	// scanOutbox skips from the first message of each key to that of the next. With the operator >, or
	// without the plus signs, SQLite would read the messages in between.
	scanOutbox = `WITH RECURSIVE heads (head) AS (
			SELECT (` + dueFromKey + `($2, $3, $4, $5, $6 || char(1))` + inKeyOrderLimit + `1)
			UNION ALL
			SELECT (` + dueFromKey + `(+h.wake, +h.kind, +h.identity, +h.from_kind, h.from_identity || char(1))` + inKeyOrderLimit + `1)
			FROM heads JOIN grain_outbox h ON h.position = head LIMIT $7
		)
		SELECT wake, kind, identity, from_kind, from_identity, id, due, attempts, wake = ` + wakeImmediately + ` AND NOT ` + notBlocked + `
		FROM heads CROSS JOIN grain_outbox m ON m.position = head`
	dueFromKey = `SELECT position FROM grain_outbox INDEXED BY grain_outbox_ready
		WHERE wake <= $1 AND (wake, kind, identity, from_kind, from_identity) >= `

	// selectBacklog names its index so that it never scans the messages that are not due yet.
	selectBacklog = selectMessage + `NULL FROM grain_outbox WHERE position IN (
			SELECT min(position) FROM grain_outbox m INDEXED BY grain_outbox_wake
			WHERE wake <= $1 AND (kind, identity) > ($2, $3) AND ` + notBlocked + `
			GROUP BY kind, identity ORDER BY kind, identity LIMIT $4)
		ORDER BY kind, identity`

	postponeMessage = `UPDATE grain_outbox SET attempts = ?, wake = ?, error = ? WHERE id = ?`
)

// Inbox implements [driver.EffectStore].
func (s *Store) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	if q.Search != nil && q.Search.Long {
		return s.searchInbox(ctx, q, nil)
	}

	var found []driver.Message
	startLength := q.Limit + schema.InboxSlack
	start, err := queryAll(ctx, s.reader.query, func(rows *sql.Rows, ready *bool) error {
		var m driver.Message
		err := scanMessage(rows, &m, ready)
		if *ready {
			found = append(found, m)
		}
		return err
	}, selectInboxStart, formatTime(q.Now), q.To.Kind, q.To.Identity, startLength)
	if err != nil {
		return driver.InboxPage{}, s.notApplied(err)
	}

	if wholeInbox := len(start) < startLength; wholeInbox || len(found) >= q.Limit {
		return driver.InboxPage{Messages: found[:min(len(found), q.Limit)]}, nil
	}
	return s.searchInbox(ctx, q, found)
}

// searchInbox reads an inbox that is long, and has messages that wait. The deliverable messages at its start are in atStart.
func (s *Store) searchInbox(ctx context.Context, q driver.InboxQuery, atStart []driver.Message) (driver.InboxPage, error) {
	var senders sql.NullString // NULL stands for all
	if q.Search != nil {
		senders = sql.NullString{String: scan.JSON(scan.Senders(q.Search, atStart)), Valid: true}
	}
	messages, err := s.messages(ctx, searchInboxSQL, formatTime(q.Now), q.To.Kind, q.To.Identity, q.Limit, senders)
	return driver.InboxPage{Messages: messages, Narrowed: q.Search != nil}, err
}

// Backlog implements [driver.EffectStore].
func (s *Store) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]driver.Message, error) {
	return s.messages(ctx, selectBacklog, formatTime(now), after.Kind, after.Identity, limit)
}

// Internal gives package state access to an operation that programs do not need. Its first argument can
// be named only inside the library.
func (s *Store) Internal(_ hooks.Key, store any) scan.Func {
	if store != any(s) {
		return nil
	}
	return s.scan
}

// scan is a scan.Func.
func (s *Store) scan(ctx context.Context, after scan.Key, until time.Time, limit int) ([]scan.Head, error) {
	found, err := queryAll(ctx, s.reader.query, func(rows *sql.Rows, h *scan.Head) error {
		var wake, due string
		err := rows.Scan(&wake, &h.To.Kind, &h.To.Identity, &h.From.Kind, &h.From.Identity, &h.ID, &due, &h.Attempts, &h.Blocked)
		return errors.Join(err, parseTime(wake, &h.Wake), parseTime(due, &h.Due))
	}, scanOutbox, formatTime(until), formatTime(after.Wake), after.To.Kind, after.To.Identity, after.From.Kind, after.From.Identity, limit)
	return found, s.notApplied(err)
}

// Parked implements [driver.EffectStore].
func (s *Store) Parked(ctx context.Context, limit int) ([]driver.Message, error) {
	return s.messages(ctx, selectMessage+`NULL FROM grain_outbox INDEXED BY grain_outbox_wake
		WHERE wake IS NULL ORDER BY position LIMIT ?`, limit)
}

func (s *Store) messages(ctx context.Context, query string, args ...any) ([]driver.Message, error) {
	found, err := queryAll(ctx, s.reader.query, func(r *sql.Rows, m *driver.Message) error { return scanMessage(r, m) }, query, args...)
	return found, s.notApplied(err)
}

// scanMessage reads the columns of selectMessage into m, and any others into more.
func scanMessage(rows *sql.Rows, m *driver.Message, more ...any) error {
	var due string
	var wake sql.NullString
	err := rows.Scan(append([]any{&m.ID, &m.From.Kind, &m.From.Identity, &m.To.Kind, &m.To.Identity, &m.Method, &m.Payload.Type, &due,
		&m.Delayed, &wake, &m.Attempts, &m.Error, &m.TraceParent, &m.Payload.Data}, more...)...)
	if err == nil && wake.Valid {
		err = parseTime(wake.String, &m.Wake)
	}
	return errors.Join(err, parseTime(due, &m.Due))
}

// Postpone implements [driver.EffectStore].
func (s *Store) Postpone(ctx context.Context, m driver.Message) error {
	_, err := s.exec(ctx, postponeMessage, m.Attempts, nullIfZero(m.Wake), m.Error, m.ID)
	return err
}

// RetryParked implements [driver.EffectStore].
func (s *Store) RetryParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, `UPDATE grain_outbox SET attempts = 0, wake = iif(delayed, ?, `+wakeImmediately+`) WHERE id = ? AND wake IS NULL`,
		retriedDelayedWake(), messageID)
	return n > 0, err
}

// retriedDelayedWake returns the wake of a delayed message that an operator retries. It is a second after that of the undelayed
// ones, so that it is never blocked with them.
func retriedDelayedWake() string { return formatTime(scan.Immediately().Add(time.Second)) }

// DropParked implements [driver.EffectStore].
func (s *Store) DropParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, deleteMessage+` AND wake IS NULL`, messageID)
	return n > 0, err
}
