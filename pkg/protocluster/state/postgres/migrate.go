package postgres

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres/internal/connection"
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
		{Name: "state_indexes.sql", Objects: []string{"grain_index", "grain_index_entry", "grain_index_stale"}},
		{Name: "maps.sql", Objects: []string{"grain_map"}},
		{Name: "traces.sql", Objects: []string{traceColumn}},
		{Name: "indexes.sql", ScansOutbox: true,
			Objects: []string{"grain_outbox_ready", "grain_outbox_timed", "grain_outbox_holding", "grain_outbox_parked"}},
		{Name: "senders.sql", Objects: []string{"grain_outbox_sender"}, ScansOutbox: true},
		{Name: "failing.sql", Objects: []string{"grain_outbox_failing"}, ScansOutbox: true},
	}
}

const traceColumn = "grain_outbox.traceparent"

// Keys of the advisory locks, chosen so that other applications are unlikely to use them.
const (
	lockSchema = 0x6772_6169_6e00 + iota
	lockEvents
)

// migrate brings the schema up to date as far as it can, and sets s.checkErr if that is not enough.
func (s *Store) migrate(ctx context.Context) error {
	if err := s.migrateVersion(ctx); err != nil {
		return err
	}

	var unusable error
	err := s.ensureApplied(ctx, featureFiles()...)
	if _, lacks := errors.AsType[*schema.LackError](err); lacks {
		unusable, err = err, nil // a program that only reads must still start
	} else if err == nil {
		unusable, err = s.checkGrants(ctx)
	}
	if unusable != nil {
		s.checkErr = fmt.Errorf("postgres: %s: %w", connection.Where(s.pool.Config().ConnConfig), unusable)
	}
	return err
}

// Check implements [driver.Store]. It returns an error if, when the store was opened, the database lacked part of the
// schema, or the role lacked a privilege on a table. The error names the schema files or the statement to run.
func (s *Store) Check() error { return s.checkErr }

// migrateVersion upgrades the tables to this program's schema version. With
// WithoutMigration, it only checks the version.
func (s *Store) migrateVersion(ctx context.Context) error {
	steps, err := schema.Steps(schemas)
	if err != nil {
		return err
	}

	return withSchemaLock(ctx, s.pool, func(tx pgx.Tx) error {
		version, err := schemaVersion(ctx, tx)
		if err != nil {
			return err
		}
		missing, err := schema.Missing(steps, version, !s.noMigration)
		if err != nil {
			return err
		}
		for _, step := range missing {
			if _, err := tx.Exec(ctx, step); err != nil {
				return fmt.Errorf("create tables: %w", err)
			}
		}
		return nil
	})
}

// withSchemaLock calls f in a transaction that excludes other members' migrations.
func withSchemaLock(ctx context.Context, pool *pgxpool.Pool, f func(tx pgx.Tx) error) error {
	// A member that waited for the lock must see the tables that the previous owner
	// created, whatever the database's default isolation level is.
	return pgx.BeginTxFunc(ctx, pool, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		// The idle timeout releases the lock if the member that has it disappears. The role's
		// lock_timeout is suspended during the wait for this lock, since that wait blocks no queries.
		// The connection may have the store's planner settings, which don't suit the catalog.
		if _, err := tx.Exec(ctx, fmt.Sprintf(`SET LOCAL idle_in_transaction_session_timeout = '10s';
			SET LOCAL statement_timeout = '30s'; SET LOCAL lock_timeout = 0;
			SELECT pg_advisory_xact_lock(%d); SET LOCAL lock_timeout TO DEFAULT;
			%s`, int64(lockSchema), connection.FreePlans)); err != nil {
			return err
		}
		return f(tx)
	})
}

// schemaVersion returns the version of the first tables on the search path, or
// 0 if there are none.
func schemaVersion(ctx context.Context, tx pgx.Tx) (version int, err error) {
	// Read pg_class directly: to_regclass uses a cache that may predate the lock.
	var tablesSchema, firstSchema string
	err = tx.QueryRow(ctx, `SELECT coalesce(current_schema(), ''), coalesce((
		SELECT nspname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE relname = 'grain_schema' AND nspname = ANY (current_schemas(false))
		ORDER BY array_position(current_schemas(false), nspname) LIMIT 1), '')`, pgx.QueryExecModeExec).Scan(&firstSchema, &tablesSchema)
	if err != nil || tablesSchema == "" {
		return 0, err
	}

	if tablesSchema != firstSchema {
		// Creating empty tables in the first schema would hide the existing data.
		slog.WarnContext(ctx, "postgres: using existing tables from a later schema on the search path; "+
			"if they belong to another service, set search_path to a single schema", "schema", tablesSchema, "first", firstSchema)
	}

	err = tx.QueryRow(ctx, "SELECT coalesce(max(version), -1) FROM "+pgx.Identifier{tablesSchema, "grain_schema"}.Sanitize(),
		pgx.QueryExecModeExec).Scan(&version)
	if version < 0 {
		return 0, errors.New("the table grain_schema is empty; if a restore is in progress, start this program after it has finished")
	}
	return version, err
}

// lockAttempts is how often the store tries a file that needs a lock on a table that running members are using.
const lockAttempts = 3

// ensureApplied applies those of the given files that the database lacks. It returns a *schema.LackError if it has to leave
// one to an administrator.
func (s *Store) ensureApplied(ctx context.Context, files ...schema.File) error {
	var found catalog
	err := withSchemaLock(ctx, s.pool, func(tx pgx.Tx) (err error) {
		found, err = readCatalog(ctx, tx)
		return err
	})
	if err != nil {
		return err
	}

	lacking := schema.Lacking(found.objects, files...)
	for i, f := range lacking {
		refusal, err := s.applyFile(ctx, f)
		for n := 1; n < lockAttempts && isTemporary(refusal); n++ {
			refusal, err = s.applyFile(ctx, f)
		}
		if err != nil {
			return fmt.Errorf("apply %s: %w", f.Name, err)
		}
		if refusal != nil {
			return &schema.LackError{Files: lacking[i:], Cause: refusal}
		}
	}
	return nil
}

// isTemporary reports whether a refusal is temporary: a lock timed out, or an administrator applied the same file concurrently.
func isTemporary(refusal error) bool {
	code := connection.SQLState(refusal)
	return code == connection.CodeLockTimeout || code == connection.CodeDuplicate
}

// applyFile runs f in a transaction, unless another member has applied it. It returns a refusal if the store may not run f
// or the server rejects it, and an error if the server cannot be reached.
func (s *Store) applyFile(ctx context.Context, f schema.File) (refusal, err error) {
	script, err := schemas.ReadFile("schema/" + f.Name)
	if err != nil {
		return nil, err
	}
	err = withSchemaLock(ctx, s.pool, func(tx pgx.Tx) error {
		found, err := readCatalog(ctx, tx)
		if err != nil || len(schema.Lacking(found.objects, f)) == 0 {
			return err
		}
		refusal = found.obstacle(f) // an administrator needs to know of it too
		if refusal == nil && s.noMigration {
			refusal = schema.ErrNoMigration
		}
		if refusal != nil {
			return refusal
		}

		// Saves wait behind a statement that waits for its lock, so that wait must be short.
		settings := "SET LOCAL lock_timeout = '400ms'; SET LOCAL search_path = " + found.schema + ";\n"
		// The owner of the existing tables could not use those of another role, such as an administrator who runs a tool.
		settings += "SET LOCAL ROLE " + found.owner + ";\n"
		// A transaction cannot build an index concurrently.
		statements := strings.ReplaceAll(string(script), "INDEX CONCURRENTLY", "INDEX")
		_, err = tx.Exec(ctx, settings+statements)
		return err
	})
	if refusal != nil || connection.IsRejection(err) {
		return err, nil // err is the refusal
	}
	return nil, err
}
