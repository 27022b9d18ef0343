package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres/internal/connection"
)

const (
	// viewPoll is the interval at which each node looks for a new view or join request.
	viewPoll = 250 * time.Millisecond
	// selectConnectionLimit returns the server's process ID, and the number of connections that the role may have.
	selectConnectionLimit = `SELECT pg_backend_pid(), least(
		current_setting('max_connections')::integer - current_setting('superuser_reserved_connections')::integer
			- coalesce(current_setting('reserved_connections', true)::integer, 0),
		(SELECT nullif(rolconnlimit, -1) FROM pg_roles WHERE rolname = session_user),
		(SELECT nullif(datconnlimit, -1) FROM pg_database WHERE datname = current_database()))`
)

// Provider returns a cluster provider that keeps the membership view in the store's database,
// and so supports strict kinds. It creates the tables of membership.sql if they are missing, or
// returns an error if the store was opened with [WithoutMigration].
//
// Each node opens one more connection with the settings of the store's pool, except its tracer,
// so that membership never waits for saves. It must lead to the primary, directly or through
// PgBouncer. If the database is unavailable, the members keep their leases for more than a
// minute. See docs/databases.md for the effects of a failover or a restore.
func (s *Store) Provider(ctx context.Context) (cluster.ViewStore, error) {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	if err := s.ensureApplied(ctx, schema.File{Name: "membership.sql", Objects: []string{"grain_view", "grain_join"}}); err != nil {
		return nil, fmt.Errorf("postgres: open %s: %w", s.where(), connection.Explain(err))
	}

	connections := viewstore.Connections{PerMember: int(s.pool.Config().MaxConns) + 1, Limit: connectionLimit(ctx, s.pool)}
	lasting := context.WithoutCancel(ctx)
	return viewstore.Provider(func(node cluster.Node) (*viewstore.Store, error) {
		conn, err := s.conns.MembershipConn(lasting, node.Client())
		if err != nil {
			return nil, fmt.Errorf("postgres: %w", err)
		}
		t := &viewTables{conn: conn, cluster: node.ClusterName()}
		return viewstore.New(node, viewstore.Config{
			Tables: t, Name: "postgres", Where: s.where(), Poll: viewPoll, Connections: connections,
		}), nil
	}), nil
}

// where names the store's database and its server.
func (s *Store) where() string { return connection.Where(s.pool.Config().ConnConfig) }

// connectionLimit returns the number of connections that the server accepts from all members together. It
// returns 0 if that is unknown, as it is behind a pooler.
func connectionLimit(ctx context.Context, pool *pgxpool.Pool) (limit int) {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return 0
	}
	defer conn.Release()
	var pid uint32
	err = conn.QueryRow(ctx, selectConnectionLimit, pgx.QueryExecModeExec).Scan(&pid, &limit)
	behindPooler := pid != conn.Conn().PgConn().PID() // a pooler gives its clients an invented process ID
	if err != nil || behindPooler {
		return 0
	}
	return limit
}
