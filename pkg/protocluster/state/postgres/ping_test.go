package postgres_test

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// A member steps aside if its pings fail, which the application's own queries must not cause.
func TestPing_BypassesABusySharedPool(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	admin := server.URL()
	server.Exec(admin, "CREATE ROLE app LOGIN")
	server.Exec(admin, "CREATE DATABASE app OWNER app")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pool, err := pgxpool.New(ctx, admin+" user=app dbname=app search_path=public pool_max_conns=1")
	require.NoError(t, err)
	defer pool.Close()
	store, err := postgres.OpenPool(ctx, pool)
	require.NoError(t, err)
	defer store.Close()
	busy, err := pool.Acquire(ctx)
	require.NoError(t, err)
	defer busy.Release()

	backend := &storeclient.Backend{Store: store}
	require.NoError(t, backend.Ping(ctx, "cart"))
	server.Exec(admin, "ALTER ROLE app CONNECTION LIMIT 1")
	require.NoError(t, backend.Ping(ctx, "cart"), "with too many connections")
	server.Exec(admin, "ALTER ROLE app NOLOGIN")
	require.Error(t, backend.Ping(ctx, "cart"))
}
