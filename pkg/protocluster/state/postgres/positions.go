package postgres

import (
	"context"
	_ "embed"
	"errors"
	"log/slog"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

// This file protects the positions of events, which order the feed that read models follow. After a restore or a failover, the
// sequence could hand out the positions of lost events again, and readers would skip the new events. The optional file
// positions.sql adds a trigger that detects this, and moves the sequence ahead.

//go:embed schema/positions.sql
var positionsSchema string

const (
	// selectSkipFunction returns the schema and the source of the trigger's function, if the role owns it and the server is writable.
	selectSkipFunction = `SELECT pronamespace::regnamespace::text, prosrc FROM pg_proc
		WHERE proname = 'grain_skip_positions'
			AND pronamespace = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass('grain_schema'))
			AND pg_has_role(proowner, 'USAGE') AND NOT current_setting('transaction_read_only')::boolean`
	// checkFailoverDetection fails on a server on which that function cannot detect a failover.
	checkFailoverDetection = `SELECT pg_walfile_name(pg_current_wal_lsn()) FROM pg_control_system()`
)

// migratePositions applies positions.sql, or updates its function, if the store may. It returns an error if the
// positions are not protected.
func (s *Store) migratePositions(ctx context.Context) error {
	err := s.ensureApplied(ctx, schema.File{Name: "positions.sql", Objects: []string{"grain_origin"}})
	if lack, ok := errors.AsType[*schema.LackError](err); ok {
		return lack.Cause // warnOfReuse names the file
	} else if err != nil {
		return err
	}

	err = withSchemaLock(ctx, s.pool, func(tx pgx.Tx) error {
		var schemaName, source string
		err := tx.QueryRow(ctx, selectSkipFunction, pgx.QueryExecModeExec).Scan(&schemaName, &source)
		// Up to v0.5.0, the function had no handler, and failed where checkFailoverDetection does.
		isOutdated := !strings.Contains(source, "EXCEPTION")
		if err == nil && isOutdated && !s.noMigration {
			_, err = tx.Exec(ctx, "SET LOCAL search_path = "+schemaName+";\n"+skipFunctionDefinition()) // regnamespace quotes the name
		}
		return err
	})
	if errors.Is(err, pgx.ErrNoRows) { // this role cannot update the function, so leave it as it is
		return nil
	}
	if err == nil {
		_, err = s.pool.Exec(ctx, checkFailoverDetection, pgx.QueryExecModeExec)
	}
	return err
}

// skipFunctionDefinition returns the statement of positions.sql that defines the trigger's function.
func skipFunctionDefinition() string {
	start := strings.Index(positionsSchema, "CREATE OR REPLACE FUNCTION")
	end := strings.Index(positionsSchema, "REVOKE ALL")
	return positionsSchema[start:end]
}

// warnOfReuse logs one warning if positions.sql is missing or ineffective, which matters only to readers of the feed.
func (s *Store) warnOfReuse(ctx context.Context) {
	if s.positionsErr != nil && !s.warnedOfReuse.Swap(true) {
		slog.WarnContext(ctx, "postgres: read models will miss events after a restore or an asynchronous failover; "+
			"apply positions.sql from the store package's schema directory, as the owner of the tables, on a server that allows "+
			"its functions", "reason", s.positionsErr)
	}
}
