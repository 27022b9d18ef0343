package postgres

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// countStuck counts the members' sessions whose transactions are about to be abandoned, or have been. It omits those that
// wait for their client or a standby, which a cancellation ends, and which say nothing about new transactions. It avoids
// the view pg_stat_activity, whose planning needs statistics that an ANALYZE on the stalled disk may have locked.
const countStuck = `SELECT count(*) FROM pg_stat_get_activity(NULL)
	WHERE datid = (SELECT datid FROM pg_stat_get_activity(pg_backend_pid()))
		AND starts_with(query, '` + marker + `') AND state = 'active' AND xact_start < now() - interval '4s'
		AND wait_event_type IS DISTINCT FROM 'Client' AND wait_event IS DISTINCT FROM 'SyncRep'`

const (
	// maxStuck is the number of stuck sessions from which a server counts as stalled. A few can be
	// stuck for reasons of their own, which must not stop all other work.
	maxStuck = 4
	// stallPoll is how long a stalled server is left alone before the store looks at it, or its successor, again.
	stallPoll = time.Second
)

var errStalled = fmt.Errorf("%w: the server has stopped finishing transactions; check its disk", actor.ErrNotDelivered)

// A workload is a group of transactions that a stall affects alike. Queries often survive one.
type workload int

const (
	commits workload = iota
	queries
	workloads
)

// A stallGuard keeps transactions away from a server that can't finish them. A session that waits for the disk outlives
// its connection, so replacing such connections would use up max_connections. Yet only a new connection can find the
// server's successor.
//
// Once a transaction has been abandoned, the later ones of its workload therefore wait for a check, which asks the server
// how many sessions are stuck, until there are none. Only one check runs at a time, in case that gets stuck too.
//
// The zero guard is ready to use, and is safe for concurrent use.
type stallGuard struct {
	mu       sync.Mutex
	suspects [workloads]bool
	check    *stallCheck // the latest one; nil until there has been one
	closed   bool
}

// A stallCheck runs in its own goroutine, so that no caller's deadline cuts it short.
type stallCheck struct {
	cancel context.CancelFunc
	done   chan struct{}

	// These are set before done is closed.
	err     error
	expires time.Time // until then, it stands for a new check
}

// suspect records that a transaction or a login may have left a session behind.
func (g *stallGuard) suspect(w workload) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.suspects[w] = true
}

// acquire is like the function acquire, but returns an error instead of a connection to a stalled server.
func (g *stallGuard) acquire(ctx context.Context, pool *pgxpool.Pool, w workload) (*pgxpool.Conn, error) {
	if c := g.checkFor(ctx, pool, w); c != nil {
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("no response from the server: %w", ctx.Err())
		case <-c.done:
		}
		if c.err != nil {
			return nil, c.err
		}
	}
	conn, err := acquire(ctx, pool)
	if err != nil {
		g.suspect(w)
	}
	return conn, err
}

// checkFor returns the check that a transaction must wait for, or nil.
func (g *stallGuard) checkFor(ctx context.Context, pool *pgxpool.Pool, w workload) *stallCheck {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.suspects[w] || g.closed {
		return nil
	}
	if g.check == nil || g.check.expired() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), batchTimeout)
		g.check = &stallCheck{cancel: cancel, done: make(chan struct{})}
		go g.run(ctx, pool, g.check)
	}
	return g.check
}

func (c *stallCheck) expired() bool {
	select {
	case <-c.done:
		return !time.Now().Before(c.expires)
	default:
		return false
	}
}

// run performs c.
func (g *stallGuard) run(ctx context.Context, pool *pgxpool.Pool, c *stallCheck) {
	defer close(c.done)
	defer c.cancel()
	conn, err := acquire(ctx, pool)
	if err != nil {
		c.err = err
		return
	}
	defer conn.Release()
	var stuck int
	switch err = conn.QueryRow(ctx, countStuck, pgx.QueryExecModeExec).Scan(&stuck); {
	case conn.Conn().IsClosed():
		discard(ctx, pool, conn)
		c.err = err
	case stuck >= maxStuck:
		pool.Reset() // only new connections can lead to a successor
		c.err, c.expires = errStalled, time.Now().Add(stallPoll)
	case stuck == 0: // or the role may not look
		g.mu.Lock()
		defer g.mu.Unlock()
		g.suspects = [workloads]bool{}
	}
}

// close ends the check in progress, and waits for it.
func (g *stallGuard) close() {
	g.mu.Lock()
	c := g.check
	g.closed = true
	g.mu.Unlock()
	if c != nil {
		c.cancel()
		<-c.done
	}
}
