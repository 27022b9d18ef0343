package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/viewstore"
)

const (
	// The settings last for one transaction. Under a stricter isolation level, the loser of a race
	// would get an error instead of a conflict.
	setViewIsolation = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED`
	// setViewLimits also makes the view survive a crash on a server that doesn't wait for commits.
	setViewLimits = `SELECT ` + accessColumns + `, set_config('statement_timeout', '5s', true), set_config('lock_timeout', '1s', true),
		CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END`

	selectView = `SELECT true, version, CASE WHEN $2 THEN data END FROM grain_view WHERE cluster = $1
		UNION ALL SELECT false, version, CASE WHEN $2 THEN data END FROM grain_join WHERE cluster = $1 AND expires > now()`
	selectOtherViews = `SELECT cluster, data FROM grain_view WHERE cluster <> $1`
	// insertView names the key so that it fails while the key is missing, as it is during pg_restore.
	insertView = `INSERT INTO grain_view (cluster, version, data) VALUES ($1, $2, $3) ON CONFLICT (cluster) DO NOTHING`
	updateView = `UPDATE grain_view SET version = $2, data = $3 WHERE cluster = $1 AND version = $4`
	upsertJoin = `INSERT INTO grain_join (cluster, id, version, data, expires) VALUES ($1, $2, $3, $4, now() + $5 * interval '1 second')
		ON CONFLICT (cluster, id) DO UPDATE SET version = excluded.version, data = excluded.data, expires = excluded.expires`
	expireJoins = `DELETE FROM grain_join WHERE (cluster, id) IN (
		SELECT cluster, id FROM grain_join WHERE cluster = $1 AND expires <= now() FOR UPDATE SKIP LOCKED)`
	deleteJoin      = `DELETE FROM grain_join WHERE cluster = $1 AND id = $2`
	selectLastEpoch = `SELECT coalesce(max(epoch), 0) FROM grain_state WHERE NOT EXISTS (SELECT FROM grain_view WHERE cluster = $1)`
)

var errViewStandby = errors.New("the server is a standby or is read-only, so its view may be out of date; connect to the primary")

// viewTables implements [viewstore.Tables].
type viewTables struct {
	pool    *pgxpool.Pool
	cluster string

	tolerates tolerance
	stalls    stallGuard
}

func (t *viewTables) Rows(ctx context.Context, withData bool) (all []viewstore.Row, err error) {
	err = t.send(ctx, queries, func(b *pgx.Batch) {
		b.Queue(selectView, t.cluster, withData).Query(func(rows pgx.Rows) (err error) {
			all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[viewstore.Row])
			return err
		})
	})
	return all, err
}

// others returns the views of the other clusters, by name.
func (t *viewTables) others(ctx context.Context) (map[string][]byte, error) {
	views := make(map[string][]byte)
	return views, t.send(ctx, queries, func(b *pgx.Batch) {
		b.Queue(selectOtherViews, t.cluster).Query(func(rows pgx.Rows) error {
			var name string
			var data []byte
			_, err := pgx.ForEachRow(rows, []any{&name, &data}, func() error {
				views[name] = data
				return nil
			})
			return err
		})
	})
}

func (t *viewTables) Swap(ctx context.Context, version int64, next viewstore.Row) (swapped bool, err error) {
	query, args := insertView, []any{t.cluster, next.Version, next.Data}
	if version != 0 {
		query, args = updateView, append(args, version)
	}
	err = t.send(ctx, commits, func(b *pgx.Batch) {
		b.Queue(query, args...).Exec(func(tag pgconn.CommandTag) error {
			swapped = tag.RowsAffected() > 0
			return nil
		})
	})
	return swapped, err
}

func (t *viewTables) Put(ctx context.Context, id string, request viewstore.Row) error {
	return t.send(ctx, commits, func(b *pgx.Batch) {
		b.Queue(upsertJoin, t.cluster, id, request.Version, request.Data, viewstore.TTL.Seconds())
		b.Queue(expireJoins, t.cluster)
	})
}

func (t *viewTables) Delete(ctx context.Context, id string) error {
	return t.send(ctx, commits, func(b *pgx.Batch) { b.Queue(deleteJoin, t.cluster, id) })
}

func (t *viewTables) LastEpoch(ctx context.Context) (epoch int64, err error) {
	err = t.send(ctx, queries, func(b *pgx.Batch) {
		b.Queue(selectLastEpoch, t.cluster).QueryRow(func(row pgx.Row) error { return row.Scan(&epoch) })
	})
	return epoch, err
}

func (t *viewTables) Close(ctx context.Context) error {
	t.stalls.close()
	for _, conn := range t.pool.AcquireAllIdle(ctx) {
		discard(ctx, t.pool, conn)
	}
	t.pool.Close()
	return nil
}

// send runs the statements that queue adds, as one transaction on the primary.
func (t *viewTables) send(ctx context.Context, w workload, queue func(*pgx.Batch)) error {
	conn, err := t.stalls.acquire(ctx, t.pool, w)
	if err != nil {
		return viewError(ctx, err)
	}
	var b pgx.Batch
	var has access
	b.Queue(marker + setViewIsolation)
	b.Queue(setViewLimits).QueryRow(func(row pgx.Row) error { return row.Scan(&has.standby, &has.readOnly, nil, nil, nil) })
	queue(&b)
	switch err = commit(ctx, conn, &b); {
	case t.tolerates.rejects(has):
		err = errViewStandby
	case err == nil:
		t.tolerates.saw(has)
	case conn.Conn().IsClosed():
		t.stalls.abandoned(conn, w)
	}
	onlyRejected := sqlState(err) != "" && sqlState(err) != codeReadOnly && !conn.Conn().IsClosed()
	if err == nil || onlyRejected {
		conn.Release()
	} else {
		discard(ctx, t.pool, conn) // a new connection may reach a new primary
	}
	return viewError(ctx, err)
}

// viewError adds the cause and the remedy to err.
func viewError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case class(err) == "28", sqlState(err) == codeDenied:
		return fmt.Errorf("%w: %w", cluster.ErrDenied, explain(err))
	case ctx.Err() != nil && !errors.Is(err, ctx.Err()):
		return fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return explain(err)
}
