package postgres

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

// This file stores holds. A hold is a row beside a posted message that says since when it is queued for a limit, and how often it
// has crashed a member. It copies the message's wake, and ends once that changes or the message is deleted. The reads delete the
// holds that have ended.

const (
	// upsertHolds postpones messages and replaces their holds. It takes the arguments of postponeMessages, and then queued and crashes.
	upsertHolds = `WITH held AS (` + postponeFrom + `
			unnest($1::text[], $2::integer[], $3::timestamptz[], $4::text[], $5::timestamptz[], $6::integer[])
				AS p (id, attempts, wake, error, queued, crashes)
			WHERE m.id = ANY (ARRAY[p.id]) RETURNING m.id, m.kind, m.method, m.wake, p.queued, p.crashes)
		INSERT INTO grain_hold (id, kind, method, wake, queued, crashes) SELECT * FROM held
		ON CONFLICT (id) DO UPDATE SET wake = excluded.wake, queued = excluded.queued, crashes = excluded.crashes`
	// The comparisons with IS NOT DISTINCT FROM cannot use an index, so that the planner uses the primary key.
	findHolds = selectMessage + `payload, queued, crashes FROM grain_outbox m, LATERAL (
			SELECT queued, crashes FROM grain_hold h WHERE h.id = m.id AND h.wake IS NOT DISTINCT FROM m.wake OFFSET 0) h
		WHERE id = ANY ($1::text[])`
	// releaseHold takes a message out of its queue and gives it the wake $3, if it still has the wake $2.
	releaseHold = `WITH woken AS (UPDATE grain_outbox SET wake = $3 WHERE id = $1 AND wake IS NOT DISTINCT FROM $2 RETURNING id)
		UPDATE grain_hold SET wake = $3, queued = NULL WHERE id = (SELECT id FROM woken)`
	deleteHolds = `DELETE FROM grain_hold WHERE ctid = ANY (ARRAY(
		SELECT h.ctid FROM unnest($1::text[], $2::timestamptz[]) AS q (id, wake), LATERAL (
			SELECT ctid FROM grain_hold WHERE id = q.id AND wake IS NOT DISTINCT FROM q.wake FOR UPDATE SKIP LOCKED) h))`
)

// Hold implements [driver.WorkStore]. Concurrent calls share one statement.
func (s *Store) Hold(ctx context.Context, holds []driver.Hold) error {
	if len(holds) == 0 {
		return nil
	}
	_, err := s.holds.Do(ctx, holds[0].ID, holds)
	return err
}

func (s *Store) holdBatch(ctx context.Context, batch []*groupcommit.Call[string, []driver.Hold, struct{}]) error {
	var holds []*driver.Hold
	for _, c := range batch {
		for i := range c.In {
			holds = append(holds, &c.In[i])
		}
	}

	// Every statement locks messages in the order of their IDs, which avoids deadlocks.
	slices.SortStableFunc(holds, func(a, b *driver.Hold) int { return cmp.Compare(a.ID, b.ID) })
	var rows columns
	for _, h := range holds {
		rows.add(h.ID, int32(h.Attempts), h.Wake, h.Error, nullIfZero(h.Queued), int32(h.Crashes))
	}
	_, err := s.exec(ctx, upsertHolds, rows...)
	return err
}

// FindHold implements [driver.WorkStore].
func (s *Store) FindHold(ctx context.Context, messageID string) (driver.Hold, error) {
	return s.holdFinds.Do(ctx, messageID, struct{}{})
}

func (s *Store) findHoldBatch(ctx context.Context, batch []*groupcommit.Call[string, struct{}, driver.Hold]) error {
	var ids columns
	resultByID := make(map[string]*driver.Hold, len(batch))
	for _, c := range batch {
		ids.add(c.Key)
		resultByID[c.Key] = &c.Out
	}

	found, err := queryAllDurable(ctx, s, func(row pgx.CollectableRow) (h driver.Hold, err error) {
		var queued *time.Time
		h.Message, err = scanMessageAnd(row, &queued, &h.Crashes)
		h.Queued = zeroIfNull(queued)
		return h, err
	}, findHolds, ids...)

	for _, h := range found {
		*resultByID[h.ID] = h
	}
	return err
}

// Queue implements [driver.WorkStore].
func (s *Store) Queue(ctx context.Context, q driver.QueueQuery) ([]driver.Hold, error) {
	for {
		found, ended, err := s.readAndPruneHolds(ctx, schema.QueuedHolds, q.Kind, q.Method, q.Limit, q.From)
		if err != nil || ended <= q.Limit/2 { // otherwise the page is less than half full, although the queue may have more
			return found, err
		}
	}
}

// QueuedMethods implements [driver.WorkStore].
func (s *Store) QueuedMethods(ctx context.Context, kind string) ([]string, error) {
	// Queue never reads the holds that only count crashes, so delete those that have ended here.
	if _, _, err := s.readAndPruneHolds(ctx, schema.BegunHolds, kind); err != nil {
		return nil, err
	}
	return queryAll(ctx, s, pgx.RowTo[string], schema.QueuedMethods, kind)
}

// readAndPruneHolds runs a query for the holds of a kind. It deletes and counts those that have ended, and returns the others.
func (s *Store) readAndPruneHolds(ctx context.Context, statement, kind string, more ...any) (found []driver.Hold, ended int, err error) {
	rows, err := queryAll(ctx, s, func(row pgx.CollectableRow) (h driver.Hold, err error) {
		var queued *time.Time
		var receiver *string
		err = row.Scan(&h.ID, &h.Wake, &queued, &receiver)
		if receiver != nil {
			h.To.Kind = kind
			h.To.Identity = *receiver
		}
		h.Queued = zeroIfNull(queued)
		return h, err
	}, statement, append([]any{kind}, more...)...)

	var gone columns
	for _, h := range rows {
		if hasEnded := h.To.Kind == ""; hasEnded { // the query has found no message for it
			gone.add(h.ID, h.Wake)
		} else {
			found = append(found, h)
		}
	}

	if len(gone) > 0 {
		ended, err = s.exec(ctx, deleteHolds, gone...)
	}
	return found, ended, err
}

// Release implements [driver.WorkStore].
func (s *Store) Release(ctx context.Context, h driver.Hold, wake time.Time) error {
	_, err := s.exec(ctx, releaseHold, h.ID, h.Wake, wake)
	return err
}
