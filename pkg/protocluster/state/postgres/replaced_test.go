package postgres_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// These are subtests of TestFailover, for a server that changes under a store.

// openPool opens a store on an application's pool.
func openPool(t *testing.T, config *pgxpool.Config) *postgres.Store {
	t.Helper()
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func poolConfig(t *testing.T, url string) *pgxpool.Config {
	t.Helper()
	config, err := pgxpool.ParseConfig(url + " connect_timeout=2 pool_ping_timeout=1s")
	require.NoError(t, err)
	return config
}

// PostgreSQL reports success for such a commit, although the standby lacks it.
func canceledWait(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	s := open(t, url+" client_min_messages=error")
	shared := openPool(t, poolConfig(t, server.URL()+" default_query_exec_mode=simple_protocol"))
	view := storetest.OpenView(t, s)
	admin, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer admin.Close(t.Context())
	server.Set("synchronous_standby_names", "missing")
	defer server.Set("synchronous_standby_names", "")
	for _, c := range []struct {
		name string
		call func() error
	}{
		{"Save", func() error { return s.Save(t.Context(), change(0, `1`)) }},
		{"a repeated Save", func() error { return s.Save(t.Context(), change(0, `1`)) }},
		{"Load", func() error { return errOf(s.Load(t.Context(), ada, actor.Token{})) }},
		{"Load on an application's pool", func() error { return errOf(shared.Load(t.Context(), ada, actor.Token{})) }},
		{"writing the view", func() error { return errOf(view.Write(t.Context(), []byte("view"), 0)) }},
	} {
		result := make(chan error, 1)
		go func() { result <- c.call() }()
		for len(result) == 0 {
			_, err := admin.Exec(t.Context(), `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'; SELECT pg_sleep(0.05)`)
			require.NoError(t, err)
		}
		err := <-result
		require.ErrorContains(t, err, "synchronous standby was canceled", c.name)
		require.NotErrorIs(t, err, actor.ErrNotDelivered, c.name)
	}
	server.Set("synchronous_standby_names", "")
	require.NoError(t, s.Save(t.Context(), change(0, `1`)))
}

// Once such a store has seen a writable server, it must notice the next switchover as any other does.
func openedReadOnly(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	require.NoError(t, errOf(open(t, url).Provider(t.Context())))
	defer server.Set("default_transaction_read_only", "off")
	server.Set("default_transaction_read_only", "on")
	s, joiner := open(t, url), open(t, url)
	storetest.OpenView(t, joiner) // a member must look for a successor from the start
	require.ErrorContains(t, errOf(joiner.Identities(t.Context(), ada.Kind, "", "", 1)), "connect to the primary")
	require.NoError(t, errOf(s.Load(t.Context(), ada, actor.Token{})))
	server.Set("default_transaction_read_only", "off")
	require.NoError(t, errOf(s.Load(t.Context(), ada, actor.Token{})))
	server.Set("default_transaction_read_only", "on")
	require.ErrorContains(t, errOf(s.FindReply(t.Context(), ada, "key")), "connect to the primary")
}

func openedOnStandby(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	require.NoError(t, errOf(open(t, url).Provider(t.Context())))
	server.RestartAs(true)
	member, follower, reader, joiner := open(t, url), open(t, url), open(t, url), open(t, url)
	storetest.OpenView(t, joiner) // once it has joined through the primary, it would answer from stale rows
	require.ErrorContains(t, errOf(joiner.Identities(t.Context(), ada.Kind, "", "", 1)), "connect to the primary")
	server.RestartAs(false)
	eventually(t, func() error { return errOf(follower.Feed(t.Context(), ada.Kind, 0, 1)) })
	eventually(t, func() error { return member.Save(t.Context(), change(0, `1`)) })
	eventually(t, func() error { return errOf(reader.Load(t.Context(), ada, actor.Token{})) })
	server.RestartAs(true)
	defer server.RestartAs(false)
	eventually(t, func() error { return errOf(reader.Load(t.Context(), ada, actor.Token{})) })
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		assert.ErrorContains(c, errOf(member.FindReply(t.Context(), ada, "key")), "connect to the primary")
		assert.ErrorContains(c, errOf(follower.Feed(t.Context(), ada.Kind, 0, 1)), "has become read-only")
	}, eventuallyTimeout, eventuallyPoll)
}

// Revoking a function stands in for a move to a server that rejects it.
func withoutWALFunctions(t *testing.T, server *postgrestest.Server) {
	server.Exec(server.URL(), "CREATE ROLE mover LOGIN")
	server.Exec(server.URL(), "CREATE DATABASE moved OWNER mover")
	admin := server.URL() + " dbname=moved search_path=public"
	url := admin + " user=mover"
	running := open(t, url)
	position := saveAndFollow(t, running, "before", 0)
	server.Exec(admin, "REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC")
	server.Stop() // a session checks the privilege only once
	server.Restart()
	position = saveAndFollow(t, running, "after", position)

	file, err := os.ReadFile("schema/positions.sql")
	require.NoError(t, err)
	function := regexp.MustCompile(`(?s)CREATE OR REPLACE FUNCTION.*END \$\$;`).Find(file)
	server.Exec(url, string(regexp.MustCompile(`EXCEPTION .*\n.*\n`).ReplaceAll(function, nil))) // as v0.5.0 defines it
	err = running.Save(t.Context(), withEvent("released", 0, `1`))
	requireOutage(t, err)
	require.ErrorContains(t, err, "positions.sql")

	logged := captureLog(t)
	assert.Equal(t, position+1, saveAndFollow(t, open(t, url), "upgraded", position))
	assert.Equal(t, 1, strings.Count(logged.String(), "read models will miss events"))
}
