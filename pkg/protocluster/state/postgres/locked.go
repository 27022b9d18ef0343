package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

const (
	// hurry bounds how long a transaction waits for each row that another one keeps locked. The
	// store's own are over in less, unless the server is slow.
	hurry = `SELECT set_config('lock_timeout', '500ms', true)`
	// locked finds the identities of which somebody keeps a row locked.
	locked = `WITH free AS (
			SELECT s.ctid FROM %[1]s s JOIN unnest($1::text[], $2::text[]) AS q (kind, identity) USING (kind, identity)
			FOR NO KEY UPDATE OF s SKIP LOCKED)
		SELECT s.kind, s.identity FROM %[1]s s JOIN unnest($1::text[], $2::text[]) AS q (kind, identity) USING (kind, identity)
		WHERE s.ctid NOT IN (SELECT ctid FROM free)`
)

// batch has a function make calls.
type batch[In, Out any] = func(ctx context.Context, calls []*group.Call[cluster.Identity, In, Out]) error

// sparing has run make the calls that it could not make because of a locked row once more,
// without those for that row: somebody may have changed it by hand, and not ended the
// transaction.
func sparing[In, Out any](s *Store, run batch[In, Out]) batch[In, Out] {
	return func(ctx context.Context, calls []*group.Call[cluster.Identity, In, Out]) error {
		err := run(ctx, calls)
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "55P03" || len(calls) == 1 {
			return err
		}
		var ids columns
		for _, c := range calls {
			ids.add(c.Key.Kind, c.Key.Identity)
		}
		stuck, failed := s.locked(ctx, ids)
		if failed != nil {
			return err
		}
		var others []*group.Call[cluster.Identity, In, Out]
		for _, c := range calls {
			if stuck[c.Key] {
				c.Err = err
			} else {
				others = append(others, c)
			}
		}
		if len(others) == 0 {
			return err
		}
		return run(ctx, others)
	}
}

// locked returns which identities have a row that somebody keeps locked.
func (s *Store) locked(ctx context.Context, ids columns) (map[cluster.Identity]bool, error) {
	stuck := make(map[cluster.Identity]bool)
	var b pgx.Batch
	for _, table := range [...]string{"grain_state", "grain_reminder"} {
		b.Queue(fmt.Sprintf(locked, table), ids...).Query(func(rows pgx.Rows) error {
			var id cluster.Identity
			_, err := pgx.ForEachRow(rows, []any{&id.Kind, &id.Identity}, func() error {
				stuck[id] = true
				return nil
			})
			return err
		})
	}
	return stuck, s.pool.SendBatch(ctx, &b).Close()
}
