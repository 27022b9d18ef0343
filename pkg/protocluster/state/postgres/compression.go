package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"
)

const (
	// selectLZ4 reports whether the server supports lz4 and default_toast_compression is not configured.
	selectLZ4 = `SELECT EXISTS (SELECT FROM pg_settings
		WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals) AND source = 'default')`
	// useLZ4 applies to the rest of the transaction. A column's own method takes precedence.
	useLZ4 = `SELECT set_config('default_toast_compression', 'lz4', true)`
	// compressedFrom is about the size of the smallest row that the server compresses.
	compressedFrom = 2000
)

// checkLZ4 sets s.hasLZ4. With the default method, compressing a large state takes most of the time of its save.
func (s *Store) checkLZ4(ctx context.Context) {
	_ = s.pool.QueryRow(ctx, selectLZ4, pgx.QueryExecModeExec).Scan(&s.hasLZ4) // if the query is denied, lz4 is not used
}

// queueCompression adds useLZ4 to p if batch would gain from it.
func (s *Store) queueCompression(p *pipeline, batch []*saveCall) {
	if s.hasLZ4 && slices.ContainsFunc(batch, func(c *saveCall) bool { return c.In.size() >= compressedFrom }) {
		p.queue(useLZ4)
	}
}
