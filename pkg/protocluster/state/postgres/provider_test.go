package postgres_test

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// Package viewstore runs the conformance suite and tests whole clusters.
func TestProvider(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	for name, test := range map[string]func(*testing.T, *postgrestest.Server){
		"without migration": viewWithoutMigration, "an exhausted pool": viewWithExhaustedPool, "a restricted role": viewDenied,
		"a standby": viewOnStandby, "a version from before a rollback": viewVersionsAfterRollback,
	} {
		t.Run(name, func(t *testing.T) { test(t, server) })
	}
}

func viewWithoutMigration(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	open(t, url) // creates only the tables for state
	s, err := postgres.Open(t.Context(), url, postgres.WithoutMigration())
	require.NoError(t, err)
	defer s.Close()
	_, err = s.Provider(t.Context())
	require.ErrorContains(t, err, "apply membership.sql")
	file, err := os.ReadFile("schema/membership.sql")
	require.NoError(t, err)
	server.Exec(url, string(file))
	_, err = storetest.OpenView(t, s).Write(t.Context(), []byte("view"), 0)
	require.NoError(t, err)
}

func viewWithExhaustedPool(t *testing.T, server *postgrestest.Server) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	pool, err := pgxpool.New(ctx, server.URL()+" pool_max_conns=1")
	require.NoError(t, err)
	defer pool.Close()
	s, err := postgres.OpenPool(ctx, pool)
	require.NoError(t, err)
	view := storetest.OpenView(t, s)
	tx, err := pool.Begin(ctx)
	require.NoError(t, err)
	defer tx.Rollback(ctx) //nolint:errcheck // only releases the connection
	_, err = tx.Exec(ctx, "LOCK grain_state")
	require.NoError(t, err)
	require.NoError(t, view.Announce(ctx, "a", nil))
	_, err = view.Write(ctx, []byte("view"), 0)
	require.NoError(t, err)
	record, err := view.Read(ctx)
	require.NoError(t, err)
	assert.Equal(t, "view", string(record.Data))
}

func viewDenied(t *testing.T, server *postgrestest.Server) {
	owner, user := restricted(t, server, "DELETE ON grain_event")
	_, err := open(t, user).Provider(t.Context())
	require.ErrorContains(t, err, "apply membership.sql")
	storetest.OpenView(t, open(t, owner))
	_, err = storetest.OpenView(t, open(t, user)).Read(t.Context())
	require.ErrorIs(t, err, cluster.ErrDenied)
	assert.ErrorContains(t, err, "grain_view")
}

// A standby may lag, so a read from it must not confirm a view.
func viewOnStandby(t *testing.T, server *postgrestest.Server) {
	view := storetest.OpenView(t, open(t, server.URL()))
	version, err := view.Write(t.Context(), []byte("view"), 0)
	require.NoError(t, err)
	server.RestartAs(true)
	_, err = view.Read(t.Context()) // finds that the connection is broken
	require.Error(t, err)
	_, err = view.Read(t.Context())
	assert.ErrorContains(t, err, "connect to the primary") //nolint:testifylint // the server must become the primary again
	_, err = view.Write(t.Context(), []byte("next"), version)
	assert.ErrorContains(t, err, "connect to the primary") //nolint:testifylint // as above
	server.RestartAs(false)
	_, err = view.Write(t.Context(), []byte("next"), version)
	require.NoError(t, err)
}

// With a counter, the first write after the rollback would get the version of the lost one.
func viewVersionsAfterRollback(t *testing.T, server *postgrestest.Server) {
	view := storetest.OpenView(t, open(t, server.URL()))
	first, err := view.Write(t.Context(), []byte("first"), 0)
	require.NoError(t, err)
	restore := server.Backup()
	lost, err := view.Write(t.Context(), []byte("lost"), first)
	require.NoError(t, err)
	before, err := view.Read(t.Context())
	require.NoError(t, err)
	restore()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	eventually(t, func() error { return view.Wait(ctx, before) })
	_, err = view.Write(ctx, []byte("fork"), first)
	require.NoError(t, err)
	_, err = view.Write(ctx, []byte("after the lost one"), lost)
	require.ErrorIs(t, err, cluster.ErrConflict)
}
