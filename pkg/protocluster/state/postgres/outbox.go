package postgres

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres/internal/connection"
)

// This file reads the outbox, the table of posted messages; driver.EffectStore defines when one is deliverable or blocked. The
// inbox of an identity is the rows that are addressed to it. A row's position is the order in which it was saved. Its wake is the
// earliest time of its next attempt: NULL if it is parked, and 'epoch' if it is neither delayed nor has failed. A head is the
// first message with a given wake, receiver and sender. doc.go explains the planner hints in the SQL.

const (
	// selectMessage must be followed by the payload column, or by NULL.
	selectMessage = `SELECT id, from_kind, from_identity, kind, identity, method, type, due, delayed, wake, attempts, error, traceparent, `
	// fromReceivers is the input of the queries for inboxes: each receiver, and the most messages to read for it.
	fromReceivers = ` FROM unnest($2::text[], $3::text[], $4::bigint[]) AS q (to_kind, to_identity, most), `
	toReceiver    = ` kind = to_kind AND identity = to_identity `
	// notBlocked is true of a row m unless an earlier message of the same sender and receiver is parked or
	// is waiting for a retry at time $1.
	notBlocked = `(m.delayed OR (SELECT true FROM grain_outbox b
		WHERE b.attempts > 0 AND b.kind = m.kind AND b.identity = m.identity AND b.from_kind = m.from_kind
			AND b.from_identity BETWEEN m.from_identity AND m.from_identity
			AND b.position < m.position AND NOT b.delayed AND (b.wake IS NULL OR b.wake > $1)
		ORDER BY b.from_identity, b.position LIMIT 1) IS NULL)`

	// selectInboxStarts reads the start of each inbox, and whether each message is deliverable. That is all
	// of most inboxes.
	selectInboxStarts = selectMessage + `CASE WHEN ready THEN payload END, ready` + fromReceivers + `LATERAL (
			SELECT *, coalesce(wake <= $1 AND ` + notBlocked + `, false) AS ready
			FROM grain_outbox m WHERE` + toReceiver + `ORDER BY kind, identity, position LIMIT most) inbox
		ORDER BY position`
	// searchInboxesSQL finds the messages that are deliverable at time $1, without reading those that wait. The column named has the
	// senders to visit, in the form of scan.JSON, or is NULL to visit all. For each inbox, its steps are:
	//
	//   - every_head: if named is NULL, the first undelayed message of each sender, found by skipping from one sender to the next.
	//   - heads: those, or the first undelayed message of each named sender.
	//   - timed: the delayed and failed messages that are due.
	//   - senders: those with a head that is not blocked, or with a failed message that is due.
	//
	// The result has the delayed messages of timed, and the first undelayed and failed messages of senders.
	searchInboxesSQL = selectMessage + `payload
		FROM unnest($2::text[], $3::text[], $4::bigint[], $5::text[]) AS q (to_kind, to_identity, most, named), LATERAL (
			WITH RECURSIVE every_head AS (
				(SELECT ` + headColumns + ` FROM grain_outbox WHERE named IS NULL AND wake = 'epoch' AND` + toReceiver + `
					ORDER BY ` + keyOrder + ` LIMIT 1)
				UNION ALL
				SELECT n.* FROM every_head h, LATERAL (SELECT ` + headColumns + ` FROM grain_outbox
					WHERE wake = 'epoch' AND` + toReceiver + `
					AND (from_kind, from_identity) > (h.from_kind, h.from_identity) ORDER BY ` + keyOrder + ` LIMIT 1) n
			), heads AS (
				SELECT * FROM every_head
				UNION ALL
				SELECT n.* FROM (SELECT e ->> 0, e ->> 1 FROM jsonb_array_elements(named::jsonb) e) AS s (sender_kind, sender_identity),
					LATERAL (SELECT ` + headColumns + ` FROM grain_outbox WHERE wake = 'epoch' AND` + toReceiver + fromSender + `
						ORDER BY ` + keyOrder + ` LIMIT 1) n
			), timed AS (
				SELECT * FROM grain_outbox m WHERE` + toReceiver + `AND wake <> 'epoch' AND wake <= $1 AND ` + notBlocked + `
				ORDER BY kind, identity, wake LIMIT most
			), senders (sender_kind, sender_identity) AS (
				(SELECT from_kind, from_identity
					FROM (SELECT * FROM heads m WHERE ` + notBlocked + ` LIMIT ` + schema.MaxSenders + `) ready
					ORDER BY position LIMIT most)
				UNION SELECT from_kind, from_identity FROM timed WHERE NOT delayed
			)
			SELECT * FROM timed WHERE delayed
			UNION ALL
			SELECT m.* FROM senders, LATERAL (
				(SELECT * FROM grain_outbox WHERE wake = 'epoch' AND` + toReceiver + fromSender + `ORDER BY ` + keyOrder + ` LIMIT most)
				UNION ALL
				(SELECT * FROM (SELECT * FROM grain_outbox WHERE attempts > 0 AND NOT delayed AND` + toReceiver + fromSender + `
					ORDER BY from_identity, position OFFSET 0) failed WHERE wake <> 'epoch' AND wake <= $1)) m
			WHERE ` + notBlocked + `
			ORDER BY position LIMIT most) inbox
		ORDER BY position`
	fromSender  = `AND from_kind = sender_kind AND from_identity BETWEEN sender_identity AND sender_identity `
	headColumns = `wake, kind, identity, from_kind, from_identity, position, id, due, delayed, attempts`
	keyOrder    = `wake, kind, identity, from_kind, from_identity, position`

	// scanOutbox skips from the first message of each key to that of the next.
	scanOutbox = `WITH RECURSIVE heads AS (
			(SELECT ` + headColumns + ` FROM grain_outbox
				WHERE (wake, kind, identity, from_kind, from_identity) > ($2, $3, $4, $5, $6) AND wake <= $1
				ORDER BY ` + keyOrder + ` LIMIT 1)
			UNION ALL
			SELECT n.* FROM heads h, LATERAL (SELECT ` + headColumns + ` FROM grain_outbox
				WHERE (wake, kind, identity, from_kind, from_identity) > (h.wake, h.kind, h.identity, h.from_kind, h.from_identity)
					AND wake <= $1 ORDER BY ` + keyOrder + ` LIMIT 1) n
		)
		SELECT wake, kind, identity, from_kind, from_identity, id, due, attempts, wake = 'epoch' AND NOT ` + notBlocked + `
		FROM heads m LIMIT $7`

	// selectBacklog reads the messages that wait, unlike scanOutbox.
	selectBacklog = selectMessage + `NULL::bytea FROM (
		SELECT DISTINCT ON (kind, identity) * FROM grain_outbox m
		WHERE wake <= $1 AND (kind, identity) > ($2, $3) AND ` + notBlocked + `
		ORDER BY kind, identity, position LIMIT $4) backlog`

	selectParked = selectMessage + `NULL::bytea FROM grain_outbox WHERE wake IS NULL ORDER BY position LIMIT $1`

	// postponeMessages must be given its rows in the order of their IDs, in which other statements lock them too.
	postponeMessages = postponeFrom + `unnest($1::text[], $2::integer[], $3::timestamptz[], $4::text[]) AS p (id, attempts, wake, error)
		WHERE m.id = ANY (ARRAY[p.id])`
	postponeFrom = `UPDATE grain_outbox m SET attempts = p.attempts, wake = p.wake, error = p.error FROM `
)

type inboxCall = groupcommit.Call[cluster.Identity, driver.InboxQuery, driver.InboxPage]

// Inbox implements [driver.EffectStore]. Concurrent calls share one query, which uses the
// latest of their times. A call for a time in the future has its own.
func (s *Store) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	if time.Until(q.Now) <= time.Second {
		return s.inboxes.Do(ctx, q.To, q)
	}
	own := &inboxCall{Key: q.To, In: q}
	err := s.readInboxes(ctx, []*inboxCall{own})
	return own.Out, err
}

func (s *Store) readInboxes(ctx context.Context, batch []*inboxCall) error {
	var long, others []*inboxCall
	for _, c := range batch {
		if c.In.Search != nil && c.In.Search.Long {
			long = append(long, c)
		} else {
			others = append(others, c)
		}
	}
	needSearch, err := s.readStarts(ctx, others)
	if err != nil {
		return err
	}
	return s.searchInboxes(ctx, append(long, needSearch...))
}

// readStarts reads the start of each inbox, and returns the calls for which that is not enough.
func (s *Store) readStarts(ctx context.Context, batch []*inboxCall) (needSearch []*inboxCall, err error) {
	if len(batch) == 0 {
		return nil, nil
	}
	type row struct {
		driver.Message

		ready bool
	}
	rows, err := queryAllDurable(ctx, s, func(from pgx.CollectableRow) (r row, err error) {
		r.Message, err = scanMessageAnd(from, &r.ready)
		return r, err
	}, selectInboxStarts, inboxArgs(batch, schema.InboxSlack)...)
	if err != nil {
		return nil, err
	}
	found := make(map[cluster.Identity][]driver.Message, len(batch))
	waiting := make(map[cluster.Identity]int)
	for _, r := range rows {
		if r.ready {
			found[r.To] = append(found[r.To], r.Message)
		} else {
			waiting[r.To]++
		}
	}
	for _, c := range batch {
		ready := found[c.Key]
		c.Out = driver.InboxPage{Messages: ready[:min(len(ready), c.In.Limit)]}
		mayHaveMore := waiting[c.Key]+len(ready) == c.In.Limit+schema.InboxSlack
		if len(ready) < c.In.Limit && mayHaveMore {
			needSearch = append(needSearch, c)
		}
	}
	return needSearch, nil
}

// searchInboxes reads inboxes that are long, and have messages that wait.
func (s *Store) searchInboxes(ctx context.Context, batch []*inboxCall) error {
	if len(batch) == 0 {
		return nil
	}

	senders := make([]*string, len(batch))
	for i, c := range batch {
		c.Out.Narrowed = c.In.Search != nil
		if c.Out.Narrowed {
			senders[i] = new(scan.JSON(scan.Senders(c.In.Search, c.Out.Messages)))
		}
	}

	messages, err := queryAllDurable(ctx, s, scanMessage, searchInboxesSQL, append(inboxArgs(batch, 0), senders)...)
	found := make(map[cluster.Identity][]driver.Message, len(batch))
	for _, m := range messages {
		found[m.To] = append(found[m.To], m)
	}

	for _, c := range batch {
		c.Out.Messages = found[c.Key]
	}
	return err
}

// inboxArgs returns the arguments of a query that reads slack more messages than each call asks for.
func inboxArgs(batch []*inboxCall, slack int) []any {
	var receivers columns
	var now time.Time
	for _, c := range batch {
		receivers.add(c.Key.Kind, c.Key.Identity, int64(c.In.Limit+slack))
		if c.In.Now.After(now) {
			now = c.In.Now
		}
	}
	return append([]any{now}, receivers...)
}

// Backlog implements [driver.EffectStore].
func (s *Store) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]driver.Message, error) {
	var found []driver.Message
	p := newPipeline()
	p.queue(connection.FreePlans)
	queueRows(p, &found, scanMessage, selectBacklog, now, after.Kind, after.Identity, limit)
	if err := s.send(ctx, p); err != nil {
		return nil, err
	}
	return found, nil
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
	return queryAll(ctx, s, func(row pgx.CollectableRow) (h scan.Head, err error) {
		err = row.Scan(&h.Wake, &h.To.Kind, &h.To.Identity, &h.From.Kind, &h.From.Identity, &h.ID, &h.Due, &h.Attempts, &h.Blocked)
		return h, err
	}, scanOutbox, until, after.Wake, after.To.Kind, after.To.Identity, after.From.Kind, after.From.Identity, limit)
}

// Parked implements [driver.EffectStore].
func (s *Store) Parked(ctx context.Context, limit int) ([]driver.Message, error) {
	return queryAll(ctx, s, scanMessage, selectParked, limit)
}

func scanMessage(row pgx.CollectableRow) (driver.Message, error) { return scanMessageAnd(row) }

// scanMessageAnd is like scanMessage for a row with more columns.
func scanMessageAnd(row pgx.CollectableRow, more ...any) (m driver.Message, err error) {
	var wake *time.Time
	err = row.Scan(append([]any{&m.ID, &m.From.Kind, &m.From.Identity, &m.To.Kind, &m.To.Identity, &m.Method, &m.Payload.Type, &m.Due,
		&m.Delayed, &wake, &m.Attempts, &m.Error, &m.TraceParent, &m.Payload.Data}, more...)...)
	m.Wake = zeroIfNull(wake)
	return m, err
}

// Postpone implements [driver.EffectStore].
func (s *Store) Postpone(ctx context.Context, m driver.Message) error {
	_, err := s.postponements.Do(ctx, m.ID, m)
	return err
}

type postponeCall = groupcommit.Call[string, driver.Message, struct{}]

func (s *Store) postponeBatch(ctx context.Context, batch []*postponeCall) error {
	var rows columns
	for _, c := range slices.SortedFunc(slices.Values(batch), func(a, b *postponeCall) int { return cmp.Compare(a.Key, b.Key) }) {
		rows.add(c.Key, int32(c.In.Attempts), nullIfZero(c.In.Wake), c.In.Error)
	}
	_, err := s.exec(ctx, postponeMessages, rows...)
	return err
}

// RetryParked implements [driver.EffectStore]. A delayed message wakes a second after the undelayed ones, so that
// it is never blocked with them.
func (s *Store) RetryParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, `UPDATE grain_outbox
		SET attempts = 0, wake = CASE WHEN delayed THEN 'epoch'::timestamptz + interval '1s' ELSE 'epoch' END
		WHERE id = $1 AND `+isParked, messageID)
	return n > 0, err
}

// DropParked implements [driver.EffectStore].
func (s *Store) DropParked(ctx context.Context, messageID string) (bool, error) {
	n, err := s.exec(ctx, `DELETE FROM grain_outbox WHERE id = $1 AND `+isParked, messageID)
	return n > 0, err
}

// isParked is a condition that cannot use an index, so that the planner uses the primary key.
const isParked = `num_nulls(wake) = 1`
