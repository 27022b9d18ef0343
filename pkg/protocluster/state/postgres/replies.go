package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
)

// This file reads and expires replies, the stored answers to requests with an idempotency key. Each query serves a batch of calls,
// and returns with each row the number n of its call, counted from 1.

const (
	// selectReplyKeys has "IS TRUE" so that it cannot use the index on expires, which stale statistics would make look cheap.
	selectReplyKeys = `SELECT n, key, '', '', NULL::bytea, expires
		FROM unnest($1::text[], $2::text[], $3::timestamptz[], $4::bigint[]) WITH ORDINALITY AS q (kind, identity, now, most, n), LATERAL (
			SELECT key, expires FROM grain_reply r WHERE r.kind = q.kind AND r.identity = q.identity
				AND (expires > now) IS TRUE LIMIT most) r`
	selectReplies = `SELECT n, r.* FROM unnest($1::text[], $2::text[], $3::text[]) WITH ORDINALITY AS q (kind, identity, key, n), LATERAL (
		SELECT key, request, type, payload, expires FROM grain_reply r
		WHERE r.kind = q.kind AND r.identity = q.identity AND r.key = q.key LIMIT 1) r`
)

// replyKeysQuery is the input of a ReplyKeys call.
type replyKeysQuery struct {
	now   time.Time
	limit int
}

// ReplyKeys implements [driver.EffectStore].
func (s *Store) ReplyKeys(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]driver.Reply, error) {
	if ahead := readAheadOf(ctx, s, id); ahead != nil && ahead.hasKeys && limit == prefetch.Limit && !now.Before(ahead.keysAt) {
		return ahead.keys, nil // Load has read them, and some may have expired since
	}
	return s.replyKeys.Do(ctx, id, replyKeysQuery{now, limit})
}

func (s *Store) replyKeysBatch(ctx context.Context, batch []*groupcommit.Call[cluster.Identity, replyKeysQuery, []driver.Reply]) error {
	var rows columns
	for _, c := range batch {
		c.Out = nil
		rows.add(c.Key.Kind, c.Key.Identity, c.In.now, int64(c.In.limit))
	}
	p := newPipeline()
	queueReplies(p, selectReplyKeys, rows, func(i int, r driver.Reply) { batch[i].Out = append(batch[i].Out, r) })
	return s.send(ctx, p)
}

// FindReply implements [driver.EffectStore].
func (s *Store) FindReply(ctx context.Context, id cluster.Identity, key string) (driver.Reply, error) {
	return s.replies.Do(ctx, namedKey{id, key}, struct{}{})
}

func (s *Store) findReplyBatch(ctx context.Context, batch []*groupcommit.Call[namedKey, struct{}, driver.Reply]) error {
	var rows columns
	for _, c := range batch {
		rows.add(c.Key.id.Kind, c.Key.id.Identity, c.Key.name)
	}
	p := newPipeline()
	queueReplies(p, selectReplies, rows, func(i int, r driver.Reply) { batch[i].Out = r })
	return s.sendDurable(ctx, p)
}

// queueReplies adds a query for replies to p. It calls found with each, and with the index of the row of
// args that it belongs to.
func queueReplies(p *pipeline, query string, args columns, found func(i int, r driver.Reply)) {
	p.queue(query, args...).Query(func(rows pgx.Rows) error {
		var n int
		var r driver.Reply
		_, err := pgx.ForEachRow(rows, []any{&n, &r.Key, &r.Request, &r.Payload.Type, &r.Payload.Data, &r.Expires}, func() error {
			found(n-1, r)
			r.Payload.Data = nil // don't share the buffer with the next row
			return nil
		})
		return err
	})
}

// ExpireReplies implements [driver.EffectStore].
func (s *Store) ExpireReplies(ctx context.Context, now time.Time, limit int) (int, error) {
	return s.exec(ctx, `DELETE FROM grain_reply WHERE ctid = ANY (ARRAY(
		SELECT ctid FROM grain_reply WHERE expires <= $1 ORDER BY expires LIMIT $2 FOR UPDATE SKIP LOCKED))`, now, limit)
}
