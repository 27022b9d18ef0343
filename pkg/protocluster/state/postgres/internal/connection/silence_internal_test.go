package connection

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The transactions on a silent server time out one after another, and by then a connection in use may lead to its successor.
func TestSend_ATimeoutClosesIdleConnectionsButSparesABusyOne(t *testing.T) {
	for busy, wantLeft := range map[bool]int32{false: 0, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			config, err := pgxpool.ParseConfig("host=127.0.0.1 user=shop sslmode=disable")
			require.NoError(t, err)
			config.ConnConfig.DialFunc = dialSilent
			pool, err := pgxpool.NewWithConfig(t.Context(), config)
			require.NoError(t, err)

			var tx Transaction
			tx.Begin()
			sent := make(chan error)
			go func() { sent <- (&Pool{main: pool}).Send(t.Context(), &tx) }()
			synctest.Wait()
			other, err := pool.Acquire(t.Context())
			require.NoError(t, err)
			if !busy {
				other.Release()
			}

			assert.ErrorIs(t, <-sent, context.DeadlineExceeded)
			other.Release()
			synctest.Wait()
			assert.Equal(t, wantLeft, pool.Stat().IdleConns(), "busy: %v", busy)

			pool.Close()
			synctest.Sleep(time.Minute) // pgx closes the connection in the background
		})
	}
}
