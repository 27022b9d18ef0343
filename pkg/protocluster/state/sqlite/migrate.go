package sqlite

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

// This file creates and upgrades the tables when a store is opened. The numbered files of the schema directory set the schema
// version. The named ones add features, and each is applied if the database lacks one of its objects.

//go:embed schema/*.sql
var schemas embed.FS

// featureFiles lists what every database needs after 1.sql, in order. Those that a large outbox leaves to an administrator come last.
func featureFiles() []schema.File {
	return []schema.File{
		{Name: "effects.sql", Objects: []string{"grain_outbox", "grain_reply"}},
		{Name: "work.sql", Objects: []string{"grain_schedule", "grain_hold", "grain_pause"}},
		{Name: "state_indexes.sql", Objects: []string{"grain_index", "grain_index_entry", "grain_index_stale",
			"grain_index_insert", "grain_index_update", "grain_index_clear", "grain_index_delete"}}, // a file may be half applied
		{Name: "maps.sql", Objects: []string{"grain_map"}},
		{Name: "traces.sql", Objects: []string{"grain_outbox.traceparent"}, ScansOutbox: true}, // the table is STRICT
		{Name: "indexes.sql", Objects: []string{"grain_outbox_ready", "grain_outbox_timed", "grain_outbox_holding"}, ScansOutbox: true},
		{Name: "senders.sql", Objects: []string{"grain_outbox_sender"}, ScansOutbox: true},
		{Name: "failing.sql", Objects: []string{"grain_outbox_failing"}, ScansOutbox: true},
	}
}

const (
	selectObjects = `SELECT name FROM sqlite_schema UNION ALL SELECT 'grain_outbox.' || name FROM pragma_table_info('grain_outbox')`
	// selectLarge reports whether indexing the outbox would take more than about a second.
	selectLarge = `SELECT EXISTS (SELECT 1 FROM grain_outbox LIMIT 1 OFFSET 100000)`
)

// migrate brings the schema up to date as far as it can, and sets s.checkErr if that is not enough.
func (s *Store) migrate(ctx context.Context) error {
	err := retryFirstOpen(ctx, func() error { return s.migrateVersion(ctx) })
	if err != nil {
		return err
	}
	if _, err := s.writer.db.ExecContext(ctx, "PRAGMA busy_timeout = 1"); err != nil { // from here on, begin does the waiting
		return err
	}

	err = s.ensureApplied(ctx, featureFiles()...)
	if _, lacks := errors.AsType[*schema.LackError](err); lacks || resultCode(err) == codeBusy {
		s.checkErr = fmt.Errorf("sqlite: %s: %w", s.path, withAdvice(err)) // a program that only reads must still start
		return nil
	}
	if err == nil {
		s.checkErr = s.checkWritable(ctx)
	}
	return err
}

// retryFirstOpen calls open until the file is not busy, for up to txTimeout. When several processes switch a new file to WAL mode at
// once, SQLite fails all but one of them immediately, ignoring the busy timeout.
func retryFirstOpen(ctx context.Context, open func() error) error {
	err := open()
	deadline := time.Now().Add(txTimeout)
	for resultCode(err) == codeBusy && time.Now().Before(deadline) && background.Sleep(ctx, txGap) {
		err = open()
	}
	return err
}

// migrateVersion upgrades the tables to this program's schema version. With WithoutMigration, it
// only checks the version.
func (s *Store) migrateVersion(ctx context.Context) error {
	steps, err := schema.Steps(schemas)
	if err != nil {
		return err
	}
	if err := skipLostPositions(ctx, s.absPath); err != nil {
		return err
	}
	// The tables are usually up to date, so check before waiting for the write lock.
	if current, err := schemaVersion(ctx, s.reader.db); err != nil || current == len(steps) {
		return err
	}

	tx, err := s.writer.db.BeginTx(ctx, nil) // locks out other processes
	if err != nil {
		return err
	}
	defer tx.Rollback() //nolint:errcheck // a no-op after Commit
	current, err := schemaVersion(ctx, tx)
	if err != nil {
		return err
	}

	missing, err := schema.Missing(steps, current, !s.noMigration)
	if err != nil {
		return err
	}

	for _, step := range missing {
		if _, err := tx.ExecContext(ctx, step); err != nil {
			return fmt.Errorf("create tables: %w", err)
		}
	}
	return txError(ctx, tx.Commit())
}

// schemaVersion returns the schema version, or 0 if there are no tables.
func schemaVersion(ctx context.Context, db interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}) (n int, err error) {
	err = db.QueryRowContext(ctx, "SELECT count(*) FROM sqlite_schema WHERE name = 'grain_schema'").Scan(&n)
	if err == nil && n > 0 {
		err = db.QueryRowContext(ctx, "SELECT coalesce(max(version), -1) FROM grain_schema").Scan(&n)
	}
	if n < 0 {
		return 0, errors.New("the table grain_schema is empty; if a restore is in progress, start this program after it has finished")
	}
	return n, err
}

// ensureApplied applies those of the given files that the database lacks. It returns a *schema.LackError if it has to leave
// one to an administrator.
func (s *Store) ensureApplied(ctx context.Context, files ...schema.File) error {
	objects, err := queryAll(ctx, s.reader.db.QueryContext, scanString, selectObjects) // without waiting for the write lock
	if err != nil {
		return err
	}

	lacking := schema.Lacking(objects, files...)
	for i, f := range lacking {
		err := s.applyFile(ctx, f)
		for deadline := time.Now().Add(txTimeout); resultCode(err) == codeBusy && time.Now().Before(deadline); {
			err = s.applyFile(ctx, f)
		}
		switch {
		case err == nil:
		case resultCode(err) == codeBusy, ctx.Err() != nil: // the next attempt may succeed
			return fmt.Errorf("the store could not apply %s, and tries again when this program restarts: %w", f.Name, err)
		default:
			return &schema.LackError{Files: lacking[i:], Cause: err}
		}
	}
	return nil
}

// applyFile runs f in a transaction, unless another process has applied it.
func (s *Store) applyFile(ctx context.Context, f schema.File) error {
	if s.noMigration {
		return schema.ErrNoMigration
	}
	script, err := schemas.ReadFile("schema/" + f.Name)
	if err != nil {
		return err
	}
	tx, err := s.begin(ctx)
	if err != nil {
		return err
	}
	defer tx.Rollback() //nolint:errcheck // a no-op after Commit

	objects, err := queryAll(ctx, tx.QueryContext, scanString, selectObjects)
	if err != nil || len(schema.Lacking(objects, f)) == 0 {
		return err
	}
	if f.ScansOutbox {
		var large bool
		if err := tx.QueryRowContext(ctx, selectLarge).Scan(&large); err != nil {
			return err
		}
		if large {
			return schema.ErrLargeOutbox
		}
	}

	if _, err := tx.ExecContext(ctx, string(script)); err != nil {
		return err
	}
	return txError(ctx, tx.Commit())
}

// checkWritable returns an error if the file is read-only, which SQLite reports only when a
// statement tries to write. Other errors, such as a locked file, may be temporary.
func (s *Store) checkWritable(ctx context.Context) error {
	if _, err := s.writer.db.ExecContext(ctx, `DELETE FROM grain_outbox WHERE false`); resultCode(err) == codeReadOnly {
		return fmt.Errorf("%w, and must then be restarted", s.explain(err))
	}
	return nil
}

// Check implements [driver.Store]. It returns an error if, when the store was opened, the file was read-only or
// lacked part of the schema. The error names the schema files to apply.
func (s *Store) Check() error { return s.checkErr }
