package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres/internal/connection"
)

// This file keeps a cluster's membership in the database, for package viewstore. The view is the row that lists the members, and a
// join request is a row with which a node asks to be admitted.

const (
	// The settings last for one transaction. Under a stricter isolation level, the loser of a race
	// would get an error instead of a conflict.
	setViewIsolation = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED`
	// setViewLimits also makes the view survive a crash on a server that doesn't wait for commits.
	setViewLimits = `SELECT ` + connection.AccessColumns +
		`, set_config('statement_timeout', '5s', true), set_config('lock_timeout', '1s', true),
		CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END`

	// selectView returns the view and the unexpired join requests. It includes their data only if $2 is true.
	selectView = `SELECT true, version, CASE WHEN $2 THEN data END FROM grain_view WHERE cluster = $1
		UNION ALL SELECT false, version, CASE WHEN $2 THEN data END FROM grain_join WHERE cluster = $1 AND expires > now()`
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

// viewTables implements [viewstore.Tables].
type viewTables struct {
	conn    *connection.MembershipConn
	cluster string
}

func (t *viewTables) Rows(ctx context.Context, withData bool) (all []viewstore.Row, err error) {
	err = t.send(ctx, connection.Queries, func(b *pgx.Batch) {
		b.Queue(selectView, t.cluster, withData).Query(func(rows pgx.Rows) (err error) {
			all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[viewstore.Row])
			return err
		})
	})
	return all, err
}

func (t *viewTables) Swap(ctx context.Context, version int64, next viewstore.Row) (swapped bool, err error) {
	query := insertView
	args := []any{t.cluster, next.Version, next.Data}
	if version != 0 {
		query = updateView
		args = append(args, version)
	}
	err = t.send(ctx, connection.Commits, func(b *pgx.Batch) {
		b.Queue(query, args...).Exec(func(tag pgconn.CommandTag) error {
			swapped = tag.RowsAffected() > 0
			return nil
		})
	})
	return swapped, err
}

func (t *viewTables) Put(ctx context.Context, id string, request viewstore.Row) error {
	return t.send(ctx, connection.Commits, func(b *pgx.Batch) {
		b.Queue(upsertJoin, t.cluster, id, request.Version, request.Data, viewstore.TTL.Seconds())
		b.Queue(expireJoins, t.cluster)
	})
}

func (t *viewTables) Delete(ctx context.Context, id string) error {
	return t.send(ctx, connection.Commits, func(b *pgx.Batch) { b.Queue(deleteJoin, t.cluster, id) })
}

func (t *viewTables) LastEpoch(ctx context.Context) (epoch int64, err error) {
	err = t.send(ctx, connection.Queries, func(b *pgx.Batch) {
		b.Queue(selectLastEpoch, t.cluster).QueryRow(func(row pgx.Row) error { return row.Scan(&epoch) })
	})
	return epoch, err
}

func (t *viewTables) Close(ctx context.Context) error {
	t.conn.Close(ctx)
	return nil
}

// send runs the statements that queue adds, as one transaction on the primary.
func (t *viewTables) send(ctx context.Context, w connection.Workload, queue func(*pgx.Batch)) error {
	var b pgx.Batch
	var access connection.Access
	b.Queue(connection.Marker + setViewIsolation)
	b.Queue(setViewLimits).QueryRow(func(row pgx.Row) error { return row.Scan(&access.Standby, &access.ReadOnly, nil, nil, nil) })
	queue(&b)
	return t.conn.Send(ctx, &b, w, &access)
}
