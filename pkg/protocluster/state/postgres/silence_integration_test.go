//go:build integration

package postgres_test

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// The connections of an idle store fail in their pings, and must not keep their slots either.
func TestIdleStoreLeavesSilentPrimary(t *testing.T) {
	primary := postgrestest.Start(t, "fsync = off")
	standby, url := primary.StartStandby()
	s := open(t, url+" pool_max_conns=1")
	background.Sleep(t.Context(), 1100*time.Millisecond)
	primary.Freeze()
	standby.Promote()
	promoted := time.Now()
	eventually(t, func() error { return s.Save(t.Context(), change(0, `1`)) })
	assert.Less(t, time.Since(promoted), 10*time.Second)
}

// In an application's pool, pgx keeps the slot of a failed ping for 15 seconds.
func TestIdlePoolLeavesSilentPrimary(t *testing.T) {
	primary := postgrestest.Start(t, "fsync = off")
	standby, url := primary.StartStandby()
	pool, err := pgxpool.New(t.Context(), url+" connect_timeout=2 pool_ping_timeout=1s pool_min_conns=4 pool_max_conns=4")
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	defer s.Close()
	background.Sleep(t.Context(), 1100*time.Millisecond)
	primary.Freeze()
	standby.Promote()
	promoted := time.Now()
	for s.Save(t.Context(), change(0, `1`)) != nil {
		require.Less(t, time.Since(promoted), 25*time.Second)
	}
	t.Log("saves resumed after", time.Since(promoted))
}
