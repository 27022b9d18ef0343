package sqlite

import (
	"context"
	"database/sql"
	_ "embed" // for effectsSchema
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

//go:embed schema/effects.sql
var effectsSchema string

const (
	hasEffects    = `SELECT count(*) > 0 FROM sqlite_schema WHERE name = 'grain_outbox'`
	insertMessage = `INSERT INTO grain_outbox
		(id, from_kind, from_identity, kind, identity, method, type, payload, due, delayed, wake, attempts, error)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, '')`
	deleteMessage = `DELETE FROM grain_outbox WHERE id = ?`
	upsertReply   = `INSERT OR REPLACE INTO grain_reply (kind, identity, key, request, type, payload, expires) VALUES (?, ?, ?, ?, ?, ?, ?)`
	eraseMessages = `DELETE FROM grain_outbox AS m WHERE kind = ? AND identity = ? AND ` + schema.Erasable
	eraseReplies  = `UPDATE grain_reply SET request = '', type = '', payload = NULL WHERE kind = ? AND identity = ?`

	// selectMessage must be followed by the payload column, or by NULL.
	selectMessage = `SELECT id, from_kind, from_identity, kind, identity, method, type, due, delayed, wake, attempts, error, `
	inbox         = selectMessage + `payload FROM grain_outbox m INDEXED BY grain_outbox_inbox
		WHERE wake <= $1 AND kind = $2 AND identity = $3 AND ` + schema.NotHeldBack + ` ORDER BY position LIMIT $4`
	// backlog names its index so that it never scans the messages that are not due yet.
	backlog = selectMessage + `NULL FROM grain_outbox WHERE position IN (
			SELECT min(position) FROM grain_outbox m INDEXED BY grain_outbox_wake
			WHERE wake <= $1 AND (kind, identity) > ($2, $3) AND ` + schema.NotHeldBack + `
			GROUP BY kind, identity ORDER BY kind, identity LIMIT $4)
		ORDER BY kind, identity`
)

// migrateEffects creates the tables of effects.sql if they are missing and create is true. It
// returns an error if they are still missing.
func (s *Store) migrateEffects(ctx context.Context, create bool) error {
	var exist bool
	if err := s.reader.db.QueryRowContext(ctx, hasEffects).Scan(&exist); err != nil || exist {
		return err
	}
	if !create {
		return schema.ErrNoEffects
	}
	tx, err := s.writer.db.BeginTx(ctx, nil) // locks out other processes
	if err == nil {
		defer tx.Rollback() //nolint:errcheck // a no-op after Commit
		err = tx.QueryRowContext(ctx, hasEffects).Scan(&exist)
	}
	if err == nil && !exist {
		if _, err = tx.ExecContext(ctx, effectsSchema); err == nil {
			err = tx.Commit()
		}
	}
	if err != nil {
		return fmt.Errorf("%w (creating them failed: %w)", schema.ErrNoEffects, err)
	}
	return nil
}

// checkWritable returns an error if the file is read-only, which SQLite reports only when a
// statement tries to write. Other errors, such as a locked file, may be temporary.
func (s *Store) checkWritable(ctx context.Context) error {
	if _, err := s.writer.db.ExecContext(ctx, `DELETE FROM grain_outbox WHERE false`); code(err) == codeReadOnly {
		return fmt.Errorf("%w, and must then be restarted", s.explain(err))
	}
	return nil
}

// CheckEffects implements [state.EffectStore]. It returns an error if tables were missing or the
// file was read-only when the store was opened.
func (s *Store) CheckEffects() error { return s.noEffects }

// writeEffects writes the messages and replies of a change.
func writeEffects(ctx context.Context, tx transaction, c *state.Change) error {
	for _, id := range c.Consumed {
		if _, err := tx.exec(ctx, deleteMessage, id); err != nil {
			return err
		}
	}
	for _, m := range c.Posted {
		if _, err := tx.exec(ctx, insertMessage, m.ID, m.From.Kind, m.From.Identity, m.To.Kind, m.To.Identity, m.Method,
			m.Payload.Type, m.Payload.Data, text(m.Due), m.Delayed, text(m.Wake)); err != nil {
			return err
		}
	}
	for _, r := range c.Replies {
		if _, err := tx.exec(ctx, upsertReply, c.ID.Kind, c.ID.Identity, r.Key, r.Request, r.Payload.Type, r.Payload.Data,
			text(r.Expires)); err != nil {
			return err
		}
	}
	return nil
}

// Inbox implements [state.EffectStore].
func (s *Store) Inbox(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]state.Message, error) {
	return s.messages(ctx, inbox, text(now), id.Kind, id.Identity, limit)
}

// Backlog implements [state.EffectStore].
func (s *Store) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]state.Message, error) {
	return s.messages(ctx, backlog, text(now), after.Kind, after.Identity, limit)
}

// Parked implements [state.EffectStore].
func (s *Store) Parked(ctx context.Context, limit int) ([]state.Message, error) {
	return s.messages(ctx, selectMessage+`NULL FROM grain_outbox WHERE wake IS NULL ORDER BY position LIMIT ?`, limit)
}

func (s *Store) messages(ctx context.Context, query string, args ...any) ([]state.Message, error) {
	found, err := collect(ctx, s.reader.query, func(rows *sql.Rows, m *state.Message) error {
		var due string
		var wake sql.NullString
		err := rows.Scan(&m.ID, &m.From.Kind, &m.From.Identity, &m.To.Kind, &m.To.Identity, &m.Method, &m.Payload.Type, &due,
			&m.Delayed, &wake, &m.Attempts, &m.Error, &m.Payload.Data)
		if err == nil && wake.Valid {
			err = parseTime(wake.String, &m.Wake)
		}
		return errors.Join(err, parseTime(due, &m.Due))
	}, query, args...)
	return found, s.notApplied(err)
}

// Postpone implements [state.EffectStore].
func (s *Store) Postpone(ctx context.Context, m state.Message) error {
	wake := sql.NullString{String: text(m.Wake), Valid: !m.Wake.IsZero()}
	_, err := s.exec(ctx, `UPDATE grain_outbox SET attempts = ?, wake = ?, error = ? WHERE id = ?`, m.Attempts, wake, m.Error, m.ID)
	return err
}

// RetryParked implements [state.EffectStore].
func (s *Store) RetryParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, `UPDATE grain_outbox SET attempts = 0, wake = ? WHERE id = ? AND wake IS NULL`, text(time.Unix(0, 0)), messageID)
	return n > 0, err
}

// DropParked implements [state.EffectStore].
func (s *Store) DropParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, deleteMessage+` AND wake IS NULL`, messageID)
	return n > 0, err
}

// exec runs one statement and returns the number of rows that it changed.
func (s *Store) exec(ctx context.Context, query string, args ...any) (int, error) {
	var changed int64
	if _, err := s.do(ctx, func(ctx context.Context, tx transaction) (none state.Record, err error) {
		changed, err = tx.exec(ctx, query, args...)
		return none, err
	}); err != nil {
		return 0, err // the statement may still be running
	}
	return int(changed), nil
}

// ReplyKeys implements [state.EffectStore].
func (s *Store) ReplyKeys(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]state.Reply, error) {
	found, err := collect(ctx, s.reader.query, scanReply, `SELECT key, '', '', NULL, expires FROM grain_reply
		WHERE kind = ? AND identity = ? AND expires > ? LIMIT ?`, id.Kind, id.Identity, text(now), limit)
	return found, s.notApplied(err)
}

// FindReply implements [state.EffectStore].
func (s *Store) FindReply(ctx context.Context, id cluster.Identity, key string) (state.Reply, error) {
	found, err := collect(ctx, s.reader.query, scanReply, `SELECT key, request, type, payload, expires FROM grain_reply
		WHERE kind = ? AND identity = ? AND key = ?`, id.Kind, id.Identity, key)
	if err != nil || len(found) == 0 {
		return state.Reply{}, s.notApplied(err)
	}
	return found[0], nil
}

func scanReply(rows *sql.Rows, r *state.Reply) error {
	var expires string
	err := rows.Scan(&r.Key, &r.Request, &r.Payload.Type, &r.Payload.Data, &expires)
	return errors.Join(err, parseTime(expires, &r.Expires))
}

// ExpireReplies implements [state.EffectStore].
func (s *Store) ExpireReplies(ctx context.Context, now time.Time, limit int) (int, error) {
	return s.exec(ctx, `DELETE FROM grain_reply WHERE (kind, identity, key) IN
		(SELECT kind, identity, key FROM grain_reply WHERE expires <= ? LIMIT ?)`, text(now), limit)
}
