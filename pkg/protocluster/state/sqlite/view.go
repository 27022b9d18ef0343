package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/viewstore"
)

// This file keeps a cluster's membership in the database, for package viewstore. The view is the row that lists the members, and a
// join request is a row with which a node asks to be admitted.

const (
	// selectView returns the view and the join requests that expire after ?3. It includes their data only if ?2 is true.
	selectView = `SELECT true, version, CASE WHEN ?2 THEN data END FROM grain_view WHERE cluster = ?1
		UNION ALL SELECT false, version, CASE WHEN ?2 THEN data END FROM grain_join WHERE cluster = ?1 AND expires > ?3`
	// The driver binds an empty slice as NULL.
	insertView = `INSERT INTO grain_view (cluster, version, data) VALUES (?1, ?2, coalesce(?3, x'')) ON CONFLICT DO NOTHING`
	updateView = `UPDATE grain_view SET version = ?2, data = coalesce(?3, x'') WHERE cluster = ?1 AND version = ?4`
	upsertJoin = `INSERT OR REPLACE INTO grain_join (cluster, id, version, data, expires) VALUES (?, ?, ?, coalesce(?, x''), ?)`

	expireJoins     = `DELETE FROM grain_join WHERE cluster = ? AND expires <= ?`
	deleteJoin      = `DELETE FROM grain_join WHERE cluster = ? AND id = ?`
	selectLastEpoch = `SELECT CASE WHEN EXISTS (SELECT 1 FROM grain_view WHERE cluster = ?) THEN 0
		ELSE (SELECT coalesce(max(epoch), 0) FROM grain_state) END`
)

// viewTables implements [viewstore.Tables].
type viewTables struct {
	reader, writer *sql.DB // separate, so that reads continue while a write waits for the lock
	files          *openFiles
	cluster        string
	lock           *membership.FileLock // nil if the node has none
}

func openViewTables(file string, files *openFiles, clusterName string) (t *viewTables, err error) {
	source := fileURI(filepath.ToSlash(file)) + "?mode=rw&_pragma=busy_timeout(1)&_pragma=synchronous(full)&_pragma=fullfsync(1)"
	t = &viewTables{files: files, cluster: clusterName}
	t.reader, err = sql.Open("sqlite", source)
	if err != nil {
		return nil, err
	}
	t.writer, err = sql.Open("sqlite", source)
	if err != nil {
		return nil, errors.Join(err, t.reader.Close())
	}
	t.reader.SetMaxOpenConns(1)
	t.writer.SetMaxOpenConns(1)
	return t, nil
}

func (t *viewTables) Rows(ctx context.Context, withData bool) (all []viewstore.Row, err error) {
	scan := func(rows *sql.Rows, r *viewstore.Row) error { return rows.Scan(&r.IsView, &r.Version, &r.Data) }
	err = t.withCheckedConn(ctx, t.reader, func(ctx context.Context, conn *sql.Conn) (err error) {
		all, err = queryAll(ctx, conn.QueryContext, scan, selectView, t.cluster, withData, formatTime(time.Now()))
		return err
	})
	return all, viewError(err)
}

func (t *viewTables) Swap(ctx context.Context, version int64, next viewstore.Row) (bool, error) {
	if version == 0 {
		return t.exec(ctx, insertView, t.cluster, next.Version, next.Data)
	}
	return t.exec(ctx, updateView, t.cluster, next.Version, next.Data, version)
}

func (t *viewTables) Put(ctx context.Context, id string, request viewstore.Row) error {
	_, err := t.exec(ctx, expireJoins, t.cluster, formatTime(time.Now()))
	if err == nil {
		_, err = t.exec(ctx, upsertJoin, t.cluster, id, request.Version, request.Data, formatTime(time.Now().Add(viewstore.TTL)))
	}
	return err
}

func (t *viewTables) Delete(ctx context.Context, id string) error {
	_, err := t.exec(ctx, deleteJoin, t.cluster, id)
	return err
}

func (t *viewTables) LastEpoch(ctx context.Context) (epoch int64, err error) {
	err = t.withCheckedConn(ctx, t.reader, func(_ context.Context, conn *sql.Conn) error {
		return conn.QueryRowContext(ctx, selectLastEpoch, t.cluster).Scan(&epoch) // may scan a large table, so it is cancelable
	})
	return epoch, viewError(err)
}

func (t *viewTables) Close(context.Context) error {
	return errors.Join(t.reader.Close(), t.writer.Close(), t.lock.Close())
}

// exec runs a statement in its own transaction, and reports whether it changed a row.
func (t *viewTables) exec(ctx context.Context, statement string, args ...any) (bool, error) {
	var changed int64
	err := t.withCheckedConn(ctx, t.writer, func(ctx context.Context, conn *sql.Conn) error {
		result, err := conn.ExecContext(ctx, statement, args...)
		if err == nil {
			changed, err = result.RowsAffected()
		}
		return err
	})
	return changed > 0, viewError(err)
}

// withCheckedConn is like retryWhileBusy, but fails if the database's files are lost before f returns.
func (t *viewTables) withCheckedConn(ctx context.Context, db *sql.DB, f func(context.Context, *sql.Conn) error) error {
	if err := t.files.check(); err != nil {
		return err
	}
	if err := retryWhileBusy(ctx, db, f); err != nil {
		return err
	}
	return t.files.check()
}

// retryWhileBusy calls f until the file is not locked or ctx is done. It doesn't interrupt f.
func retryWhileBusy(ctx context.Context, db *sql.DB, f func(context.Context, *sql.Conn) error) error {
	for {
		conn, err := db.Conn(ctx)
		if err == nil {
			err = f(context.WithoutCancel(ctx), conn)
			_ = conn.Close() // returns it to the pool
		}
		if resultCode(err) != codeBusy {
			return err
		}
		if !background.Sleep(ctx, lockPoll) || ctx.Err() != nil {
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// viewError adds the cause and the remedy to err.
func viewError(err error) error {
	if resultCode(err) == codeReadOnly {
		return fmt.Errorf("%w: %w", cluster.ErrDenied, withAdvice(err))
	}
	return withAdvice(err)
}
