package postgres_test

import (
	"context"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// Package integration promotes standbys under whole clusters.
func TestFailover(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	t.Run("a read-only primary", func(t *testing.T) { readOnlyPrimary(t, server) })
	t.Run("a missing standby", func(t *testing.T) { missingStandby(t, server) })
	t.Run("large states in a page", func(t *testing.T) { largePage(t, server) })
	t.Run("a pool without timeouts", func(t *testing.T) { poolWithoutTimeouts(t, server) })
	t.Run("lost positions", func(t *testing.T) { lostPositions(t, server) })
	t.Run("positions after an upgrade and a restart", func(t *testing.T) { steadyPositions(t, server) })
	t.Run("a role that cannot wait for a standby", func(t *testing.T) { awaitWithoutGrant(t, server) })
	t.Run("a canceled wait for the standby", func(t *testing.T) { canceledWait(t, server) })
	t.Run("a store that was opened read-only", func(t *testing.T) { openedReadOnly(t, server) })
	t.Run("a store that was opened on a standby", func(t *testing.T) { openedOnStandby(t, server) })
	t.Run("a server without the WAL functions", func(t *testing.T) { withoutWALFunctions(t, server) })
	t.Run("a read-only primary with a successor", func(t *testing.T) { readOnlyWithSuccessor(t, server) })
}

func errOf[T any](_ T, err error) error { return err }

func readOnlyPrimary(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	s := open(t, url)
	view := storetest.OpenView(t, s)
	require.NoError(t, errOf(view.Read(t.Context())))
	server.Set("default_transaction_read_only", "on")
	defer server.Set("default_transaction_read_only", "off")
	require.ErrorContains(t, errOf(view.Read(t.Context())), "connect to the primary")
	require.ErrorContains(t, errOf(s.Load(t.Context(), ada, actor.Token{})), "connect to the primary")
	require.NoError(t, errOf(s.Load(t.Context(), ada, actor.Token{})), "a new connection has found no successor")
	require.NoError(t, errOf(s.Identities(t.Context(), ada.Kind, "", "", 1)))
	require.ErrorIs(t, s.Save(t.Context(), change(0, `1`)), actor.ErrNotDelivered)
	require.ErrorContains(t, errOf(view.Read(t.Context())), "connect to the primary")
	require.NoError(t, errOf(open(t, url).Feed(t.Context(), ada.Kind, 0, 1)), "a store that was opened read-only can read")
}

// No handler may learn of a change that the synchronous standby lacks.
func missingStandby(t *testing.T, server *postgrestest.Server) {
	owner, reader := restricted(t, server, "INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA $schema")
	s, hasty := open(t, reader+" pool_max_conns=8 default_transaction_read_only=on"), open(t, owner+" synchronous_commit=local")
	server.Set("synchronous_standby_names", "missing")
	ctx := t.Context()
	assert.NoError(t, hasty.Save(ctx, withEvent("ada", 0, `1`))) //nolint:testifylint // the setting must be reset
	var released atomic.Bool
	var reads sync.WaitGroup
	for name, read := range map[string]func() error{
		"Load":         func() error { return errOf(s.Load(ctx, ada, actor.Token{})) },
		"Journal":      func() error { return errOf(s.Journal(ctx, ada, 0, 1)) },
		"Feed":         func() error { return errOf(s.Feed(ctx, ada.Kind, 0, 1)) },
		"Inbox":        func() error { return errOf(s.Inbox(ctx, driver.InboxQuery{To: ada, Now: time.Now(), Limit: 1})) },
		"FindReply":    func() error { return errOf(s.FindReply(ctx, ada, "key")) },
		"FindReminder": func() error { return errOf(s.FindReminder(ctx, ada, "name")) },
	} {
		reads.Go(func() {
			assert.NoError(t, read(), name)
			assert.True(t, released.Load(), "%s did not wait for the standby", name)
		})
	}
	server.Exec(owner, "SELECT pg_sleep(0.5)")
	released.Store(true)
	server.Set("synchronous_standby_names", "")
	reads.Wait()
}

func poolWithoutTimeouts(t *testing.T, server *postgrestest.Server) {
	logged := captureLog(t)
	config, err := pgxpool.ParseConfig(server.URL() + " pool_max_conns=1")
	require.NoError(t, err)
	var silent atomic.Bool
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if silent.Swap(false) {
			<-ctx.Done()
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	defer pool.Close()
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	defer s.Close()
	assert.Contains(t, logged.String(), "connect_timeout")

	silent.Store(true)
	pool.Reset()
	ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, errOf(s.Parked(ctx, 1)), actor.ErrNotDelivered)
	require.NoError(t, s.Save(t.Context(), change(0, `1`)))
}

// saveAndFollow saves an event, which must be the only one after the given position, and returns its position.
func saveAndFollow(t *testing.T, s state.Store, name string, after uint64) uint64 {
	t.Helper()
	eventually(t, func() error { return s.Save(t.Context(), withEvent(name, 0, `1`)) })
	events, err := s.Feed(t.Context(), ada.Kind, after, 10)
	require.NoError(t, err)
	require.Len(t, events, 1)
	return events[0].Position
}

func lostPositions(t *testing.T, server *postgrestest.Server) {
	owner, url := restricted(t, server, "ALL ON grain_origin")
	s := open(t, url+" pool_max_conns=1")
	first, second, snapshot := server.Backup(), server.Backup(), server.Backup()
	promote := func(restore func()) {
		restore()
		server.RestartAs(true)
		server.Promote()
	}
	position := saveAndFollow(t, s, "first", 0)
	assert.EqualValues(t, 1, position)
	promote(first)
	position = saveAndFollow(t, s, "from a running member", position)
	assert.Equal(t, position+1, saveAndFollow(t, open(t, url), "next", position))
	promote(second)
	position = saveAndFollow(t, open(t, url), "from a new member", position+1)
	snapshot()
	server.Exec(owner, storetest.Documented(t, "SELECT setval(oid"))
	saveAndFollow(t, open(t, url), "after the manual step", position)
}

// A read model may keep positions in a 32-bit column.
func steadyPositions(t *testing.T, server *postgrestest.Server) {
	logged, url := captureLog(t), server.URL()
	first, err := os.ReadFile("schema/1.sql")
	require.NoError(t, err)
	server.Exec(url, string(first))
	old, err := postgres.Open(t.Context(), url, postgres.WithoutMigration())
	require.NoError(t, err)
	defer old.Close()
	assert.EqualValues(t, 1, saveAndFollow(t, old, "old", 0))
	assert.EqualValues(t, 2, saveAndFollow(t, open(t, url), "upgraded", 1))
	server.Exec(url, "VACUUM FULL grain_event")
	server.Stop()
	server.Restart()
	assert.EqualValues(t, 3, saveAndFollow(t, open(t, url), "restarted", 2))
	assert.Equal(t, 1, strings.Count(logged.String(), "apply positions.sql"))
}

func awaitWithoutGrant(t *testing.T, server *postgrestest.Server) {
	logged := captureLog(t)
	server.Exec(server.URL(), "CREATE DATABASE hardened")
	admin := server.URL() + " dbname=hardened search_path=public"
	server.Exec(admin, `CREATE ROLE hardened LOGIN; GRANT ALL ON SCHEMA public TO hardened;
		DO $$ BEGIN EXECUTE (SELECT string_agg(format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', oid::regprocedure), ';')
			FROM pg_proc WHERE proname = 'pg_logical_emit_message'); END $$`)
	s := open(t, admin+" user=hardened")
	require.NoError(t, errOf(s.Load(t.Context(), ada, actor.Token{})))
	saveAndFollow(t, s, "first", 0)
	require.Contains(t, logged.String(), "GRANT EXECUTE")
	server.Exec(admin, grantStatements.FindString(logged.String()))
	logged.Reset()
	require.NoError(t, errOf(open(t, admin+" user=hardened").Load(t.Context(), ada, actor.Token{})))
	assert.Empty(t, logged.String())
}

// A store that only reads must find the successor too. Two schemas stand in for the servers.
func readOnlyWithSuccessor(t *testing.T, server *postgrestest.Server) {
	successor := server.URL()
	require.NoError(t, open(t, successor).Save(t.Context(), change(0, `1`)))
	config, err := pgxpool.ParseConfig(server.URL())
	require.NoError(t, err)
	var moved atomic.Bool
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		if moved.Load() {
			_, c.RuntimeParams["search_path"], _ = strings.Cut(successor, "search_path=")
			c.RuntimeParams["default_transaction_read_only"] = "off"
		}
		return nil
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	defer pool.Close()
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	defer s.Close()
	server.Set("default_transaction_read_only", "on")
	defer server.Set("default_transaction_read_only", "off")
	eventually(t, func() error { return errOf(s.Load(t.Context(), ada, actor.Token{})) })
	moved.Store(true)
	server.Exec(successor, "SELECT pg_sleep(1)")
	r, err := s.Load(t.Context(), ada, actor.Token{})
	require.NoError(t, err)
	assert.EqualValues(t, 1, r.Version)
}
