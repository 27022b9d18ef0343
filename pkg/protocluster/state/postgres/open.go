package postgres

import (
	"context"
	"embed"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
)

//go:embed schema/*.sql
var schemas embed.FS

const (
	// most identities are read or written by one statement.
	most = 500
	// parallel batches of each sort are on their way at a time. While they are, others
	// gather for the next.
	parallel = 2
	// within is how long one may take.
	within = 5 * time.Second
)

// Option sets one property of a Store.
type Option func(*options)

type options struct{ byHand bool }

// WithoutMigration has Open make or change no tables, but check that they are there: an
// administrator has applied the files in the folder schema.
func WithoutMigration() Option { return func(o *options) { o.byHand = true } }

// Open connects to the database that url names, such as
// postgres://shop:secret@db.example:5432/shop, or as key=value pairs; what it does not say
// is taken from the variables that PostgreSQL's own programs read, such as PGPASSWORD. It
// makes the tables if need be. Close the store after the nodes that use it have left.
func Open(ctx context.Context, url string, opts ...Option) (*Store, error) {
	var o options
	for _, opt := range opts {
		if opt != nil {
			opt(&o)
		}
	}
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		return nil, fmt.Errorf("postgres: %w", err) // without the password
	}
	if err := migrate(ctx, pool, !o.byHand); err != nil {
		pool.Close()
		return nil, fmt.Errorf("postgres: open %s: %w", where(pool), explained(err))
	}
	s := &Store{pool: pool}
	s.loads = group.Group[cluster.Identity, load, state.Record]{
		Run: sparing(s, s.load), Alone: refused, Most: most, Parallel: parallel, Within: within,
	}
	s.saves = group.Group[cluster.Identity, *state.Change, struct{}]{
		Run: sparing(s, s.save), Alone: refused, Most: most, Parallel: parallel, Within: within,
	}
	return s, nil
}

// where names the database without the password.
func where(pool *pgxpool.Pool) string {
	c := pool.Config().ConnConfig
	return fmt.Sprintf("%s on %s:%d", c.Database, c.Host, c.Port)
}

// lock is a number for pg_advisory_lock that nobody else is likely to use, and one more.
const (
	lockSchema = 0x6772_6169_6e00 + iota
	lockEvents
)

// migrate brings the tables to the version that this program knows.
func migrate(ctx context.Context, pool *pgxpool.Pool, create bool) error {
	steps, err := schema.Steps(schemas)
	if err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock($1)", int64(lockSchema)); err != nil { // others may start as well
			return err
		}
		version, there := 0, false
		if err := tx.QueryRow(ctx, "SELECT to_regclass('grain_schema') IS NOT NULL").Scan(&there); err != nil {
			return err
		}
		if there {
			if err := tx.QueryRow(ctx, "SELECT max(version) FROM grain_schema").Scan(&version); err != nil {
				return err
			}
		}
		missing, err := schema.Missing(steps, version, create)
		if err != nil {
			return err
		}
		for _, step := range missing {
			if _, err := tx.Conn().PgConn().Exec(ctx, step).ReadAll(); err != nil { // several statements
				return fmt.Errorf("make the tables: %w", err)
			}
		}
		return nil
	})
}

// Close closes the connections, once what is under way is done.
func (s *Store) Close() error {
	s.loads.Close()
	s.saves.Close()
	s.pool.Close()
	return nil
}
