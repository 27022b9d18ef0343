package postgres

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

const (
	// fresh locks and selects the identities whose change is about to be applied for the first
	// time. The statements that use it run before change, because afterward a duplicate looks
	// the same, and would post a message again that may have been consumed.
	fresh = `WITH fresh AS (
		SELECT s.kind, s.identity
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[]) AS c (kind, identity, made_from, epoch, counter)
			JOIN grain_state s ON s.kind = c.kind AND s.identity = c.identity
		WHERE s.version = c.made_from AND (c.epoch = 0 AND c.counter = 0 OR (s.epoch, s.counter) <= (c.epoch, c.counter))
		FOR NO KEY UPDATE OF s) `
	eraseEffects = fresh + `, messages AS (
			DELETE FROM grain_outbox m USING fresh f WHERE m.kind = f.kind AND m.identity = f.identity AND ` + schema.Erasable + `
		)
		UPDATE grain_reply r SET request = '', type = '', payload = NULL FROM fresh f WHERE r.kind = f.kind AND r.identity = f.identity`
	deleteMessages = fresh + `DELETE FROM grain_outbox WHERE id = ANY (ARRAY(
		SELECT id FROM unnest($6::text[], $7::text[], $8::text[]) AS c (kind, identity, id) JOIN fresh USING (kind, identity)))`
	insertMessages = fresh + `INSERT INTO grain_outbox
			(from_kind, from_identity, id, kind, identity, method, type, payload, due, delayed, wake, attempts, error)
		SELECT from_kind, from_identity, id, to_kind, to_identity, method, type, payload, due, delayed, wake, 0, ''
		FROM unnest($6::text[], $7::text[], $8::text[], $9::text[], $10::text[], $11::text[], $12::text[], $13::bytea[],
				$14::timestamptz[], $15::boolean[], $16::timestamptz[], $17::text[], $18::text[])
			WITH ORDINALITY AS m (kind, identity, id, to_kind, to_identity, method, type, payload, due, delayed, wake,
				from_kind, from_identity, n)
			JOIN fresh USING (kind, identity)
		ORDER BY n`
	upsertReplies = fresh + `INSERT INTO grain_reply (kind, identity, key, request, type, payload, expires)
		SELECT * FROM unnest($6::text[], $7::text[], $8::text[], $9::text[], $10::text[], $11::bytea[], $12::timestamptz[])
			AS r (kind, identity, key, request, type, payload, expires) JOIN fresh USING (kind, identity)
		ON CONFLICT (kind, identity, key) DO UPDATE
			SET request = excluded.request, type = excluded.type, payload = excluded.payload, expires = excluded.expires`

	// selectMessage must be followed by the payload column, or by NULL.
	selectMessage = `SELECT id, from_kind, from_identity, kind, identity, method, type, due, delayed, wake, attempts, error, `
	inboxes       = selectMessage + `payload
		FROM unnest($2::text[], $3::text[], $4::bigint[]) AS q (to_kind, to_identity, most), LATERAL (
			SELECT * FROM grain_outbox m WHERE kind = to_kind AND identity = to_identity AND wake <= $1 AND ` + schema.NotHeldBack + `
			ORDER BY position LIMIT most) inbox
		ORDER BY position`
	backlog = selectMessage + `NULL::bytea FROM (
		SELECT DISTINCT ON (kind, identity) * FROM grain_outbox m
		WHERE wake <= $1 AND (kind, identity) > ($2, $3) AND ` + schema.NotHeldBack + `
		ORDER BY kind, identity, position LIMIT $4) backlog`
)

// CheckEffects implements [state.EffectStore]. It reports the tables and privileges that were
// missing when the store was opened.
func (s *Store) CheckEffects() error { return cmp.Or(s.noEffects, s.noGrants) }

// queueEffects adds the statements that write the messages and replies of a batch to p.
func (s *Store) queueEffects(p *pipeline, batch []*group.Call[cluster.Identity, save, struct{}]) {
	var erasing, changing, consumed, posted, replies columns
	for _, call := range batch {
		c, kind, identity := call.In, call.Key.Kind, call.Key.Identity
		if c.erase && s.noEffects == nil {
			erasing.add(kind, identity, int64(c.From), int64(c.Token.Epoch), int64(c.Token.Counter))
		}
		if len(c.Consumed)+len(c.Posted)+len(c.Replies) > 0 {
			changing.add(kind, identity, int64(c.From), int64(c.Token.Epoch), int64(c.Token.Counter))
		}
		for _, id := range c.Consumed {
			consumed.add(kind, identity, id)
		}
		for _, m := range c.Posted {
			posted.add(kind, identity, m.ID, m.To.Kind, m.To.Identity, m.Method, m.Payload.Type, m.Payload.Data, m.Due, m.Delayed, m.Wake,
				m.From.Kind, m.From.Identity)
		}
		for _, r := range c.Replies {
			replies.add(kind, identity, r.Key, r.Request, r.Payload.Type, r.Payload.Data, r.Expires)
		}
	}
	if len(erasing) > 0 {
		p.queue(eraseEffects, erasing...)
	}
	queue := func(query string, rows columns) {
		if len(rows) > 0 {
			p.queue(query, slices.Concat(changing, rows)...)
		}
	}
	queue(deleteMessages, consumed)
	queue(insertMessages, posted)
	queue(upsertReplies, replies)
}

// inbox is the input of an Inbox call.
type inbox struct {
	now   time.Time
	limit int
}

// Inbox implements [state.EffectStore]. Concurrent calls share one query, which uses the
// latest of their times.
func (s *Store) Inbox(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]state.Message, error) {
	return s.inboxes.Do(ctx, id, inbox{now, limit})
}

func (s *Store) readInboxes(ctx context.Context, batch []*group.Call[cluster.Identity, inbox, []state.Message]) error {
	var receivers columns
	var now time.Time
	for _, c := range batch {
		receivers.add(c.Key.Kind, c.Key.Identity, int64(c.In.limit))
		if c.In.now.After(now) {
			now = c.In.now
		}
	}
	messages, err := query(ctx, s, scanMessage, inboxes, append([]any{now}, receivers...)...)
	found := make(map[cluster.Identity][]state.Message, len(batch))
	for _, m := range messages {
		found[m.To] = append(found[m.To], m)
	}
	for _, c := range batch {
		c.Out = found[c.Key]
	}
	return err
}

// Backlog implements [state.EffectStore].
func (s *Store) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]state.Message, error) {
	return query(ctx, s, scanMessage, backlog, now, after.Kind, after.Identity, limit)
}

// Parked implements [state.EffectStore].
func (s *Store) Parked(ctx context.Context, limit int) ([]state.Message, error) {
	return query(ctx, s, scanMessage, selectMessage+`NULL::bytea FROM grain_outbox WHERE wake IS NULL ORDER BY position LIMIT $1`, limit)
}

func scanMessage(row pgx.CollectableRow) (m state.Message, err error) {
	var wake *time.Time
	err = row.Scan(&m.ID, &m.From.Kind, &m.From.Identity, &m.To.Kind, &m.To.Identity, &m.Method, &m.Payload.Type, &m.Due, &m.Delayed,
		&wake, &m.Attempts, &m.Error, &m.Payload.Data)
	if wake != nil {
		m.Wake = *wake
	}
	return m, err
}

// Postpone implements [state.EffectStore].
func (s *Store) Postpone(ctx context.Context, m state.Message) error {
	var wake *time.Time
	if !m.Wake.IsZero() {
		wake = &m.Wake
	}
	_, err := s.exec(ctx, `UPDATE grain_outbox SET attempts = $1, wake = $2, error = $3 WHERE id = $4`, m.Attempts, wake, m.Error, m.ID)
	return err
}

// RetryParked implements [state.EffectStore].
func (s *Store) RetryParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, `UPDATE grain_outbox SET attempts = 0, wake = 'epoch' WHERE id = $1 AND wake IS NULL`, messageID)
	return n > 0, err
}

// DropParked implements [state.EffectStore].
func (s *Store) DropParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, `DELETE FROM grain_outbox WHERE id = $1 AND wake IS NULL`, messageID)
	return n > 0, err
}

// ReplyKeys implements [state.EffectStore].
func (s *Store) ReplyKeys(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]state.Reply, error) {
	return query(ctx, s, scanReply, `SELECT key, '', '', NULL::bytea, expires FROM grain_reply
		WHERE kind = $1 AND identity = $2 AND expires > $3 LIMIT $4`, id.Kind, id.Identity, now, limit)
}

// FindReply implements [state.EffectStore].
func (s *Store) FindReply(ctx context.Context, id cluster.Identity, key string) (state.Reply, error) {
	found, err := query(ctx, s, scanReply, `SELECT key, request, type, payload, expires FROM grain_reply
		WHERE kind = $1 AND identity = $2 AND key = $3`, id.Kind, id.Identity, key)
	if len(found) == 0 {
		return state.Reply{}, err
	}
	return found[0], nil
}

func scanReply(row pgx.CollectableRow) (r state.Reply, err error) {
	err = row.Scan(&r.Key, &r.Request, &r.Payload.Type, &r.Payload.Data, &r.Expires)
	return r, err
}

// ExpireReplies implements [state.EffectStore].
func (s *Store) ExpireReplies(ctx context.Context, now time.Time, limit int) (int, error) {
	return s.exec(ctx, `DELETE FROM grain_reply WHERE ctid = ANY (ARRAY(
		SELECT ctid FROM grain_reply WHERE expires <= $1 ORDER BY expires LIMIT $2 FOR UPDATE SKIP LOCKED))`, now, limit)
}
