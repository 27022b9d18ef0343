package postgres_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

const (
	someSettings = `concat_ws(' ', current_setting('lock_timeout'), current_setting('statement_timeout'), current_setting('enable_seqscan'))`

	limited, unlimited = "500ms 5s off", "0 0 on"
)

// sessionSettings returns someSettings as they are between the transactions of a store that has one connection.
func sessionSettings(t *testing.T, s *postgres.Store) (settings string) {
	t.Helper()
	require.NoError(t, s.Pool().QueryRow(t.Context(), "SELECT "+someSettings, pgx.QueryExecModeExec).Scan(&settings))
	return settings
}

// requireLimits makes each save fail unless it runs within the limits.
const requireLimits = "ALTER TABLE grain_state ADD CHECK (" + someSettings + " = '" + limited + "')"

func TestSessions(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	const one = " pool_max_conns=1"
	t.Run("only a direct connection keeps the limits", func(t *testing.T) {
		for _, c := range []struct{ name, url, want string }{
			{"direct", server.URL(), limited},
			{"PgBouncer", server.PgBouncer(t), unlimited},
			{"a mode for poolers", server.URL() + " default_query_exec_mode=cache_describe", unlimited},
		} {
			s := open(t, c.url+one)
			server.Exec(c.url, requireLimits)
			for from := range uint64(3) {
				require.NoError(t, s.Save(t.Context(), change(from, `1`)), c.name)
			}
			assert.Equal(t, c.want, sessionSettings(t, s), c.name)
		}
	})
	t.Run("the first transaction fails", func(t *testing.T) {
		url := server.URL()
		s := open(t, url+one)
		server.Exec(url, requireLimits)
		require.ErrorIs(t, s.Save(t.Context(), change(0, `invalid`)), state.ErrRefused)
		require.NoError(t, s.Save(t.Context(), change(0, `1`)))
		require.NoError(t, s.Save(t.Context(), change(1, `2`)))
	})
	t.Run("a later connection leads to a pooler", func(t *testing.T) {
		direct, err := pgx.ParseConfig(server.URL())
		require.NoError(t, err)
		url := server.PgBouncer(t)
		pooled, err := pgx.ParseConfig(url)
		require.NoError(t, err)
		dir, err := os.MkdirTemp("", "pg") //nolint:usetesting // the path of a socket must be short
		require.NoError(t, err)
		defer os.RemoveAll(dir)
		pointTo := func(c *pgx.ConnConfig) {
			link := filepath.Join(dir, fmt.Sprint(".s.PGSQL.", pooled.Port))
			_ = os.Remove(link) // it may not exist yet
			require.NoError(t, os.Symlink(filepath.Join(c.Host, fmt.Sprint(".s.PGSQL.", c.Port)), link))
		}
		require.NoError(t, open(t, url).Close())
		pointTo(direct)
		s := open(t, url+one+" host="+dir)
		pointTo(pooled)
		s.Pool().Reset()
		require.NoError(t, s.Save(t.Context(), change(0, `1`)))
		assert.Equal(t, unlimited, sessionSettings(t, s))
	})
	t.Run("a migration has its own limits", func(t *testing.T) {
		url := server.URL() + " lock_timeout=7s"
		s := openTag(t, url+one)
		require.Equal(t, limited, sessionSettings(t, s))
		server.Exec(url, "DELETE FROM grain_index")
		server.Exec(url, "ALTER TABLE grain_index ADD CHECK (kind = '' OR "+someSettings+" = '7s 30s on')") // the other row is a marker
		require.NoError(t, errOf(s.OpenIndex(t.Context(), tag)))
		assert.Equal(t, limited, sessionSettings(t, s))
	})
	t.Run("a save finds a read-only server", func(t *testing.T) {
		s := open(t, server.URL()+one)
		require.NoError(t, s.Save(t.Context(), change(0, `1`)))
		server.Set("default_transaction_read_only", "on")
		defer server.Set("default_transaction_read_only", "off")
		err := s.Save(t.Context(), change(1, `2`))
		require.ErrorIs(t, err, actor.ErrNotDelivered)
		require.ErrorContains(t, err, "connect to the primary")
	})
}
