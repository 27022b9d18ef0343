package plain

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
)

// Expired keys are deleted as often as the library deletes its own, and in batches of the same size.
const (
	expireEvery = 20 * time.Second
	expireBatch = 1000
)

// keyed returns a statement that makes a change and stores its reply. The change must return the reply as JSON. Its
// identity is $1, and its own arguments start at $5. A repeated key violates the primary key, which rolls the change back.
func keyed(change string) string {
	return `WITH changed (reply) AS (` + change + `)
		INSERT INTO idempotency_key SELECT $1, $2, $3, reply, now() + $4::interval FROM changed RETURNING reply`
}

// fingerprint returns a hash that tells a repeat of c from another request with the same key.
func (c call) fingerprint() []byte { return hash(append([]byte(c.path), c.body...)) }

// arguments returns the arguments of a statement from keyed.
func (s *server) arguments(c call, own ...any) []any {
	return append([]any{c.identity, c.key, c.fingerprint(), s.Retention}, own...)
}

// change runs a statement from keyed, which takes one round trip, and returns the reply.
func (s *server) change(ctx context.Context, c call, statement string, args ...any) (json.RawMessage, error) {
	return s.once(ctx, c, func(reply *[]byte) error {
		return s.pool.QueryRow(ctx, statement, s.arguments(c, args...)...).Scan(reply)
	})
}

// once runs a transaction that stores c's key. If that fails and c is a repeat, it returns the stored reply.
func (s *server) once(ctx context.Context, c call, transaction func(reply *[]byte) error) (json.RawMessage, error) {
	if c.key == "" {
		return nil, fmt.Errorf("%w: send an Idempotency-Key", errInvalid)
	}
	var request, reply []byte
	failure := transaction(&reply)
	if failure == nil {
		return reply, nil
	}
	const stored = `SELECT request, reply FROM idempotency_key WHERE identity = $1 AND key = $2`
	switch err := s.pool.QueryRow(ctx, stored, c.identity, c.key).Scan(&request, &reply); {
	case errors.Is(err, pgx.ErrNoRows):
		return nil, failure
	case err != nil:
		return nil, err
	case !bytes.Equal(request, c.fingerprint()):
		return nil, fmt.Errorf("%w: the key was used for another request", errInvalid)
	}
	return reply, nil
}

// expireKeys periodically deletes the expired keys, until ctx is done.
func (s *server) expireKeys(ctx context.Context) {
	const expire = `DELETE FROM idempotency_key WHERE ctid = ANY (ARRAY(
		SELECT ctid FROM idempotency_key WHERE expires <= $1 ORDER BY expires LIMIT $2))`
	for {
		select {
		case <-time.After(expireEvery):
		case <-ctx.Done():
			return
		}
		for now, more := time.Now(), true; more; {
			deleted, err := s.pool.Exec(ctx, expire, now, expireBatch)
			if err != nil && ctx.Err() == nil {
				slog.Warn("plain: failed to delete expired keys", "error", err)
			}
			more = deleted.RowsAffected() == expireBatch
		}
	}
}
