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

//go:embed schema/*.sql
var schemas embed.FS

//go:embed schema/effects.sql
var effectsSchema string

//go:embed schema/indexes.sql
var indexesSchema string

// Keys of the advisory locks, chosen so that other applications are unlikely to use them.
const (
	lockSchema = 0x6772_6169_6e00 + iota
	lockEvents
)

// migrate upgrades the tables to this program's schema version. With
// WithoutMigration, it only checks the version.
func (s *Store) migrate(ctx context.Context) error {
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
	var found, first string
	err = tx.QueryRow(ctx, `SELECT coalesce(current_schema(), ''), coalesce((
		SELECT nspname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE relname = 'grain_schema' AND nspname = ANY (current_schemas(false))
		ORDER BY array_position(current_schemas(false), nspname) LIMIT 1), '')`, pgx.QueryExecModeExec).Scan(&first, &found)
	if err != nil || found == "" {
		return 0, err
	}
	if found != first {
		// Creating empty tables in the first schema would hide the existing data.
		slog.WarnContext(ctx, "postgres: using existing tables from a later schema on the search path; "+
			"if they belong to another service, set search_path to a single schema", "schema", found, "first", first)
	}
	err = tx.QueryRow(ctx, "SELECT coalesce(max(version), -1) FROM "+pgx.Identifier{found, "grain_schema"}.Sanitize(),
		pgx.QueryExecModeExec).Scan(&version)
	if version < 0 {
		return 0, errors.New("the table grain_schema is empty; if a restore is in progress, start this program after it has finished")
	}
	return version, err
}

// migrateEffects creates the tables of effects.sql if they are missing and create is true. It
// returns an error if they are still missing.
func migrateEffects(ctx context.Context, pool *pgxpool.Pool, create bool) error {
	return migrateOptional(ctx, pool, create, optionalTables{"grain_outbox", effectsSchema, schema.ErrNoEffects})
}

// optionalTables describes a schema file that has no version.
type optionalTables struct {
	first   string // the name of its first table
	sql     string
	missing error
}

// migrateOptional creates the tables if they are missing and create is true. It returns an error
// if they are still missing.
func migrateOptional(ctx context.Context, pool *pgxpool.Pool, create bool, tables optionalTables) error {
	return withSchemaLock(ctx, pool, func(tx pgx.Tx) error {
		// The tables belong in the schema that has grain_state.
		var name string
		var exist bool
		err := tx.QueryRow(ctx, `SELECT relnamespace::regnamespace::text,
				EXISTS (SELECT FROM pg_class o WHERE o.relname = $1 AND o.relnamespace = s.relnamespace)
			FROM pg_class s WHERE s.oid = to_regclass('grain_schema')`, pgx.QueryExecModeExec, tables.first).Scan(&name, &exist)
		switch {
		case err != nil || exist:
			return err
		case !create:
			return tables.missing
		}
		_, err = tx.Exec(ctx, "SET LOCAL search_path = "+name+";\n"+tables.sql)   // regnamespace quotes the name
		if err == nil || connection.SQLState(err) == connection.CodeLockTimeout { // applying the file by hand would meet the same lock
			return err
		}
		return fmt.Errorf("%w (creating them failed: %w)", tables.missing, err)
	})
}

// maxIndexedBytes is the size of the largest outbox whose indexes the store creates. That blocks writes,
// for about half a second at this size.
const maxIndexedBytes = 32 << 20

// migrateIndexes creates the indexes of indexes.sql if they are missing and create is true. It reports
// whether they exist, and logs a warning if not.
func migrateIndexes(ctx context.Context, pool *pgxpool.Pool, create bool) bool {
	err := withSchemaLock(ctx, pool, func(tx pgx.Tx) error {
		var exist, invalid int
		var size int64
		err := tx.QueryRow(ctx, `SELECT count(*), count(*) FILTER (WHERE NOT indisvalid), pg_relation_size('grain_outbox')
			FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
			WHERE indrelid = 'grain_outbox'::regclass
				AND relname IN ('grain_outbox_ready', 'grain_outbox_timed', 'grain_outbox_holding', 'grain_outbox_parked')`,
			pgx.QueryExecModeExec).Scan(&exist, &invalid, &size)
		switch {
		case err != nil || exist == 4 && invalid == 0:
			return err
		case invalid > 0:
			return errors.New("an index is still being built, or its build was interrupted and it must be dropped first")
		case !create:
			return errors.New("the store was opened with WithoutMigration")
		case size > maxIndexedBytes:
			return errors.New("the outbox is so large that creating them here would block saves")
		}
		_, err = tx.Exec(ctx, "SET LOCAL lock_timeout = '400ms';\n"+strings.ReplaceAll(indexesSchema, "INDEX CONCURRENTLY", "INDEX"))
		return err
	})
	if err != nil {
		slog.WarnContext(ctx, "postgres: the outbox lacks indexes, so a backlog of messages will be slow; "+
			"apply indexes.sql from the store package's schema directory, then restart this program", "reason", err)
	}
	return err == nil
}
