package postgres_test

import (
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/statetest"
)

func TestOpen_ErrorsOmitPassword(t *testing.T) {
	t.Setenv("PGHOST", t.TempDir())
	for _, url := range []string{
		"password = secret port=x",
		"password='a secret",
		`password='a\' secret' port=x`,
		"password=a secret",
		"user= password=secret",
		"postgres://shop:secret",
		"postgres://shop:secret%zz@127.0.0.1:1/shop",
		"postgres://127.0.0.1:1/secret@127.0.0.1/shop",
		"postgress://shop:secret@127.0.0.1:1/shop?sslmode=disable",
	} {
		_, err := postgres.Open(t.Context(), url)
		require.Error(t, err, url)
		assert.NotContains(t, err.Error(), "secret")
	}
}

func pgBouncer(t *testing.T, server *postgrestest.Server) {
	url := server.PgBouncer(t)
	eventually(t, func() error {
		conn, err := pgx.Connect(t.Context(), url)
		if err != nil {
			return err
		}
		return conn.Close(t.Context())
	})
	statetest.TestStore(t, func(t testing.TB) state.Store {
		t.Helper()
		open(t, url)
		server.Exec(url, "TRUNCATE grain_map, grain_schedule, grain_hold, grain_pause, grain_outbox, grain_reply, grain_state, grain_event, grain_reminder; DROP FUNCTION grain_index_watch, grain_index_attach, grain_index_wait CASCADE;"+
			"DROP TABLE grain_index, grain_index_entry, grain_index_stale")
		return open(t, url)
	})
}

// Tables are created in the first schema, unless a schema on the path already has them.
func searchPath(t *testing.T, server *postgrestest.Server) {
	a, b := server.URL(), server.URL()
	_, nameA, _ := strings.Cut(a, "search_path=")
	_, nameB, _ := strings.Cut(b, "search_path=")
	require.NoError(t, open(t, a+","+nameB).Save(t.Context(), change(0, `1`)))
	require.NoError(t, open(t, a).Save(t.Context(), change(1, `2`)))
	require.NoError(t, open(t, b+","+nameA).Save(t.Context(), change(2, `3`)), "existing data must stay visible")
	require.NoError(t, open(t, b).Save(t.Context(), change(0, `1`)))
	require.NoError(t, open(t, b+","+nameA).Save(t.Context(), change(1, `2`)))
}

func concurrentCreation(t *testing.T, server *postgrestest.Server) {
	for _, level := range []string{"read committed", "repeatable read", "serializable"} {
		url := server.URL() + " lock_timeout=1 default_transaction_isolation='" + level + "'"
		var all sync.WaitGroup
		for range 6 {
			all.Go(func() {
				if s, err := postgres.Open(t.Context(), url); assert.NoError(t, err, level) {
					assert.NoError(t, s.Close())
				}
			})
		}
		all.Wait()
	}
}

// PostgreSQL's JSON operators fail on a value that contains \u0000 anywhere.
func documentedQuery(t *testing.T, server *postgrestest.Server) {
	page, err := os.ReadFile("../../../../docs/databases.md")
	require.NoError(t, err)
	const start = "SELECT identity, "
	_, query, ok := strings.Cut(string(page), start)
	require.True(t, ok)
	query, _, _ = strings.Cut(query, ";")

	url := server.URL()
	require.NoError(t, open(t, url).Save(t.Context(), change(0, `{"Cents":10,"Note":"\u0000 \\u0000"}`)))
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	var cents string
	require.NoError(t, conn.QueryRow(t.Context(), start+query).Scan(nil, &cents))
	assert.Equal(t, "10", cents)
}

func existingPool(t *testing.T, server *postgrestest.Server) {
	pool, err := pgxpool.New(t.Context(), server.URL()+" pool_max_conns=1")
	require.NoError(t, err)
	defer pool.Close()
	s, err := postgres.OpenPool(t.Context(), pool)
	require.NoError(t, err)
	require.NoError(t, s.Save(t.Context(), withEvent("ada", 0, `1`)))
	require.NoError(t, s.Close())
	var timeouts string
	require.NoError(t, pool.QueryRow(t.Context(), "SELECT current_setting('lock_timeout') || current_setting('statement_timeout')").
		Scan(&timeouts))
	assert.Equal(t, "00", timeouts, "the store must not change session settings")
}

// The error must name the lock, and not suggest that a schema file is missing.
func indexBehindWriter(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	s := open(t, url)
	require.NoError(t, session(t, url)("BEGIN; UPDATE grain_state SET version = version + 1"))
	_, err := s.OpenIndex(t.Context(), driver.IndexID{Kind: "account", Name: "first"})
	require.ErrorContains(t, err, "an open transaction is using grain_state")
	assert.NotContains(t, err.Error(), "lacks")
}
