package postgres

import (
	"context"
	_ "embed"
	"errors"
	"log/slog"

	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed schema/positions.sql
var positionsSchema string

var errNoOrigin = errors.New("the database lacks the table grain_origin and its trigger")

// migratePositions applies positions.sql if its table is missing and create is true. It returns an
// error if the table is still missing.
func migratePositions(ctx context.Context, pool *pgxpool.Pool, create bool) error {
	return migrateOptional(ctx, pool, create, optionalTables{"grain_origin", positionsSchema, errNoOrigin})
}

// warnOfReuse logs one warning if positions.sql is missing, which matters only to readers of the feed.
func (s *Store) warnOfReuse(ctx context.Context) {
	if s.noOrigin != nil && !s.warnedOfReuse.Swap(true) {
		slog.WarnContext(ctx, "postgres: read models will miss events after a restore or an asynchronous failover; "+
			"apply positions.sql from the store package's schema directory, as the owner of the tables", "reason", s.noOrigin)
	}
}
