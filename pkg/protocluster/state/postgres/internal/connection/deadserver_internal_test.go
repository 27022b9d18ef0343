package connection

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The transactions on a silent server time out one after another, and by then the pool may have connections to its successor.
func TestSend_ReplacesConnectionsOnceForTheTransactionsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config, err := pgxpool.ParseConfig("host=127.0.0.1 user=shop sslmode=disable pool_max_conns=8")
		require.NoError(t, err)
		config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialSilent(ctx, network, address)
			t.Cleanup(func() { _ = conn.Close() }) // pgx may wait for the server to hang up
			return conn, err
		}
		pool, err := pgxpool.NewWithConfig(t.Context(), config)
		require.NoError(t, err)
		defer pool.Close()

		p, results := &Pool{main: pool}, make(chan error)
		send := func(w Workload) {
			tx := Transaction{Workload: w}
			tx.Begin()
			go func() { results <- p.Send(t.Context(), &tx) }()
			synctest.Sleep(time.Second)
		}
		survivesNextTimeout := func() bool {
			conn, err := pool.Acquire(t.Context())
			require.NoError(t, err)
			assert.ErrorIs(t, <-results, context.DeadlineExceeded)
			used := conn.Conn()
			conn.Release()
			synctest.Wait()
			return !used.IsClosed()
		}

		send(Commits)
		send(Commits)
		assert.False(t, survivesNextTimeout(), "the first timeout")
		assert.True(t, survivesNextTimeout(), "a transaction that was in flight then")
		send(Queries) // commits would wait for a stall check
		assert.False(t, survivesNextTimeout(), "a later transaction")
	})
}
