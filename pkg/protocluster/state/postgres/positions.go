package postgres

import (
	"context"
	"log/slog"

	"github.com/jackc/pgx/v5"
)

// A restore or a failover can roll back the sequence of event positions, while readers remember the lost
// ones. Nothing in the data shows that. So before a store first adds events to a copy of the table, it
// advances the sequence to the server's time in microseconds, which rises faster than events are saved.
const (
	// eventsCopy identifies the running server and the file that holds the table.
	eventsCopy = `concat(extract(epoch FROM pg_postmaster_start_time()), ' ', pg_relation_filepath('grain_event'))`
	// skipPositions advances the sequence unless the copy is $1. It then returns the copy, and the statement
	// that grants the privilege if that is missing. CASE fixes the order of evaluation. The sequence must never move
	// backward: the lock $2 excludes other skips, and the margin allows for positions that are taken before setval.
	skipPositions = `SELECT ` + eventsCopy + `, CASE
			WHEN NOT has_sequence_privilege(name, 'UPDATE') THEN format('GRANT UPDATE ON SEQUENCE %s TO %I;', name, current_user)
			WHEN concat(set_config('lock_timeout', '1500ms', true), pg_advisory_xact_lock($2)) IS NULL THEN ''
			WHEN nextval(name) + 100000 > micros THEN ''
			ELSE left(setval(name, micros)::text, 0)
		END
		FROM pg_get_serial_sequence('grain_event', 'position') AS name, CAST(extract(epoch FROM now()) * 1e6 AS bigint) AS micros
		WHERE ` + eventsCopy + ` IS DISTINCT FROM $1`
)

// queueEventsLock adds the statements that must precede new events to p.
func (s *Store) queueEventsLock(ctx context.Context, p *pipeline) {
	type skip struct{ Copy, Grant string }
	var skips []skip
	queueRows(p, &skips, pgx.RowToStructByPos[skip], skipPositions, s.eventsCopy.Load(), int64(lockPositions))
	p.queue(shareEvents, int64(lockEvents))
	p.committed = func() {
		for _, done := range skips {
			s.eventsCopy.Store(&done.Copy)
			if done.Grant != "" {
				slog.WarnContext(ctx, "postgres: read models will miss events after a restore or an asynchronous failover, because "+
					"this role cannot skip the lost positions; run the statement in sql as the owner of the tables, "+
					"and rebuild the read models if the database has been rolled back", "sql", done.Grant)
			}
		}
	}
}
