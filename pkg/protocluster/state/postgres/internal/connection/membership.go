package connection

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// This file has the connection that a node keeps for the view, the row that lists the cluster's members. It is apart from the
// store's pool, so that membership never waits for saves.

var errViewStandby = errors.New("the server is a standby or is read-only, so its view may be out of date; connect to the primary")

// A MembershipConn is the connection through which one node reads and writes the membership view. It is safe for concurrent use.
type MembershipConn struct {
	pool      *pgxpool.Pool // has at most one connection
	tolerance accessTolerance
	stalls    stallGuard
}

// MembershipConn returns a new connection with the settings of p. It tolerates no standby, and a read-only role only if p does and
// the node is a client. From now on, p tolerates no more than that either, or the node could join through one server and
// answer from another that is out of date.
func (p *Pool) MembershipConn(ctx context.Context, isClient bool) (*MembershipConn, error) {
	pool, err := pgxpool.NewWithConfig(ctx, membershipConfig(p.main.Config()))
	if err != nil {
		return nil, err
	}
	p.NeedPrimary()
	if !isClient {
		p.tolerance.readOnly.Store(false)
	}
	s := &MembershipConn{pool: pool}
	s.tolerance.init(Access{ReadOnly: p.tolerance.readOnly.Load()})
	return s, nil
}

// membershipConfig adapts a copy of the store's configuration to a node's membership connection.
func membershipConfig(c *pgxpool.Config) *pgxpool.Config {
	c.MaxConns = 1
	c.MinConns = 0
	c.MinIdleConns = 0
	c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false } // polling tests the connection
	c.ConnConfig.Tracer = nil                                                            // every poll would start a trace
	c.ConnConfig.ConnectTimeout = cmp.Or(c.ConnConfig.ConnectTimeout, connectTimeout(c.ConnConfig))
	// With the simple protocol, a transaction is a single message. A node that freezes or
	// disappears therefore keeps no locks, and nothing is prepared in a pooler's session.
	c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	if c.ConnConfig.RuntimeParams == nil {
		c.ConnConfig.RuntimeParams = map[string]string{}
	}
	c.ConnConfig.RuntimeParams["client_encoding"] = "UTF8" // pgx requires both settings to quote arguments
	c.ConnConfig.RuntimeParams["standard_conforming_strings"] = "on"
	return c
}

// Send is like [Pool.Send], but only ctx bounds it, and its errors are those of a cluster.Store.
func (s *MembershipConn) Send(ctx context.Context, b *pgx.Batch, w Workload, access *Access) error {
	conn, err := s.stalls.acquire(ctx, s.pool, w)
	if err != nil {
		return viewError(ctx, err)
	}

	err = commit(ctx, conn, b)
	switch {
	case s.tolerance.rejects(*access):
		err = errViewStandby
	case err == nil:
		s.tolerance.noteSuccess(*access)
	case conn.Conn().IsClosed():
		s.stalls.noteAbandoned(conn, w)
	}

	onlyRejected := SQLState(err) != "" && SQLState(err) != codeReadOnly && !conn.Conn().IsClosed()
	if err == nil || onlyRejected {
		conn.Release()
	} else {
		discard(ctx, s.pool, conn) // a new connection may reach a new primary
	}
	return viewError(ctx, err)
}

// viewError adds the cause and the remedy to err.
func viewError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case sqlStateClass(err) == classLogin, SQLState(err) == CodeDenied:
		return fmt.Errorf("%w: %w", cluster.ErrDenied, Explain(err))
	case ctx.Err() != nil && !errors.Is(err, ctx.Err()):
		return fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return Explain(err)
}

// Close closes the connection without waiting for a silent server.
func (s *MembershipConn) Close(ctx context.Context) {
	s.stalls.close()
	for _, conn := range s.pool.AcquireAllIdle(ctx) {
		discard(ctx, s.pool, conn)
	}
	s.pool.Close()
}
