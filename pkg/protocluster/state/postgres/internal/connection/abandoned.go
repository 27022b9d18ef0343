package connection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// This file keeps a stalled server, such as one whose disk hangs, from running out of connections. A transaction that times out
// loses its connection, but its session may remain on the server: it is abandoned. Later transactions then wait for a check of how
// many such sessions are still stuck, and fail unsent if those would fill the pool.

// selectStuck selects those of the sessions $1 that are still at work. It omits those that wait for their client or a standby,
// whose cancellation was lost, and which say nothing about new transactions. It avoids the view pg_stat_activity,
// whose planning needs statistics that an ANALYZE on the stalled disk may have locked.
const selectStuck = `SELECT pid FROM pg_stat_get_activity(NULL)
	WHERE pid = ANY ($1::bigint[]) AND datid = (SELECT datid FROM pg_stat_get_activity(pg_backend_pid()))
		AND starts_with(query, '` + Marker + `') AND state = 'active'
		AND wait_event_type IS DISTINCT FROM 'Client' AND wait_event IS DISTINCT FROM 'SyncRep'`

const (
	// cancelTime is how long a healthy server may take to end a session that pgx has canceled.
	cancelTime = 500 * time.Millisecond
	// stallPoll is how long a stalled server is left alone before the store looks at it, or its successor, again.
	stallPoll = time.Second
)

var (
	errStalled    = fmt.Errorf("%w: the server has stopped finishing transactions; check its disk", actor.ErrNotDelivered)
	errNoResponse = errors.New("no response from the server")
)

// A Workload is a group of transactions that a stall affects alike. Queries often survive one.
type Workload int

// The workloads.
const (
	Commits Workload = iota // transactions that may write, or wait for a standby
	Queries                 // transactions that only read
	workloadCount
)

// A stallGuard keeps transactions away from a server that can't finish them. The zero guard is ready to use, and is
// safe for concurrent use.
type stallGuard struct {
	mu         sync.Mutex
	needsCheck [workloadCount]bool // whether each workload's transactions must wait for a check
	sessions   []int64             // the process IDs of the abandoned sessions that may remain
	check      *stallCheck         // the latest one; nil until there has been one
	closed     bool
}

// A stallCheck runs in its own goroutine, so that no caller's deadline cuts it short.
type stallCheck struct {
	cancel context.CancelFunc
	done   chan struct{}

	// These are set before done is closed.
	err     error
	expires time.Time // until then, it stands for a new check
}

// noteAbandoned records that a transaction has lost its connection, which may have left its session behind.
func (g *stallGuard) noteAbandoned(conn *pgxpool.Conn, w Workload) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.needsCheck[w] = true
	g.sessions = append(g.sessions, int64(conn.Conn().PgConn().PID()))
}

// acquire is like the function acquire, but returns an error instead of a connection to a stalled server.
func (g *stallGuard) acquire(ctx context.Context, pool *pgxpool.Pool, w Workload) (*pgxpool.Conn, error) {
	if c := g.currentCheck(ctx, pool, w); c != nil {
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", errNoResponse, ctx.Err())
		case <-c.done:
		}
		if c.err != nil {
			return nil, c.err
		}
	}

	conn, err := acquire(ctx, pool)
	if err != nil { // a login may hang too, so let only the check attempt it
		g.mu.Lock()
		defer g.mu.Unlock()
		g.needsCheck[w] = true
	}
	return conn, err
}

// currentCheck returns the check that a transaction must wait for, or nil. It starts one if the last has expired.
func (g *stallGuard) currentCheck(ctx context.Context, pool *pgxpool.Pool, w Workload) *stallCheck {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.needsCheck[w] || g.closed {
		return nil
	}
	if g.check == nil || g.check.expired() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), Timeout)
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
	limit := int(pool.Stat().MaxConns())
	stuck := g.countStuck(ctx, conn)
	if stuck >= limit && background.Sleep(ctx, cancelTime) {
		stuck = g.countStuck(ctx, conn)
	}

	switch {
	case conn.Conn().IsClosed():
		discard(ctx, pool, conn)
		c.err = errNoResponse
	case stuck >= limit:
		pool.Reset() // only new connections can lead to a successor
		c.err = errStalled
		c.expires = time.Now().Add(stallPoll)
	}
}

// countStuck returns the number of abandoned sessions that remain, and forgets the others.
func (g *stallGuard) countStuck(ctx context.Context, conn *pgxpool.Conn) int {
	g.mu.Lock()
	asked := slices.Clone(g.sessions)
	g.mu.Unlock()
	stuck, _ := querySessions(ctx, conn, selectStuck, asked) // a role that may not look finds none
	if conn.Conn().IsClosed() {
		return 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sessions = slices.Concat(stuck, g.sessions[len(asked):]) // keep those that were abandoned during the query
	if len(g.sessions) == 0 {
		g.needsCheck = [workloadCount]bool{}
	}
	return len(stuck)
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
