package postgres

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// countStuck counts the members' sessions whose transactions are about to be abandoned, or have been. It leaves those
// that wait for their client to terminateAbandoned.
const countStuck = `SELECT count(*) FROM pg_stat_activity
	WHERE datname = current_database() AND starts_with(query, '` + marker + `') AND state = 'active'
		AND wait_event_type IS DISTINCT FROM 'Client' AND xact_start < now() - interval '4s'`

const (
	// maxStuck is the number of stuck sessions from which a server counts as stalled. A few can be
	// stuck for reasons of their own, which must not stop all other work.
	maxStuck = 4
	// stallPoll is how long a stalled server is left alone before the store looks at it, or its successor, again.
	stallPoll = time.Second
)

var errStalled = fmt.Errorf("%w: the server has stopped finishing transactions; check its disk and its synchronous standby",
	actor.ErrNotDelivered)

// A stallGuard keeps transactions away from a server that can't finish them. A session that waits for the disk outlives
// its connection, so replacing such connections would use up max_connections. Yet only a new connection can find the
// server's successor. Once a transaction has been abandoned, each later one therefore first asks the server how many
// sessions are stuck, until there are none.
//
// Reads and writes have separate guards, because reads often survive a stall. A guard is safe for concurrent use.
type stallGuard struct {
	checkFrom atomic.Pointer[time.Time] // nil unless transactions must check; they fail before that time
}

// abandoned records that the connection of a transaction has been closed.
func (g *stallGuard) abandoned() { g.checkFrom.CompareAndSwap(nil, new(time.Now())) }

// acquire is like the function acquire, but returns errStalled instead of a connection to a stalled server.
func (g *stallGuard) acquire(ctx context.Context, pool *pgxpool.Pool) (*pgxpool.Conn, error) {
	from := g.checkFrom.Load()
	if from != nil && time.Now().Before(*from) {
		return nil, errStalled
	}
	conn, err := acquire(ctx, pool)
	if err != nil || g.checkFrom.Load() == nil { // it may have been set during the wait
		return conn, err
	}
	var stuck int
	err = conn.QueryRow(ctx, countStuck, pgx.QueryExecModeExec).Scan(&stuck)
	switch {
	case conn.Conn().IsClosed():
	case stuck >= maxStuck:
		g.checkFrom.Store(new(time.Now().Add(stallPoll)))
		pool.Reset() // the other connections lead to the same server
		err = errStalled
	case stuck == 0: // or the role may not look
		g.checkFrom.CompareAndSwap(from, nil)
		return conn, nil
	default:
		return conn, nil
	}
	discard(ctx, pool, conn)
	return nil, err
}
