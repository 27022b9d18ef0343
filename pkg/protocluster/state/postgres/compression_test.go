package postgres_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
)

func compression(t *testing.T, server *postgrestest.Server) {
	large := strconv.Quote(strings.Repeat("tea ", 10_000))
	for setting, want := range map[string]string{"": "lz4", " default_toast_compression=pglz": "pglz"} {
		url := server.URL()
		conn, err := pgx.Connect(t.Context(), url)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.PgConn().Conn().Close() })
		if _, err := conn.Exec(t.Context(), "SET default_toast_compression = lz4"); err != nil {
			t.Skipf("the server lacks lz4: %v", err)
		}
		store := open(t, url+setting)
		require.NoError(t, store.Save(t.Context(), change(0, large)))
		var method string
		require.NoError(t, conn.QueryRow(t.Context(), "SELECT pg_column_compression(state) FROM grain_state").Scan(&method))
		assert.Equal(t, want, method)
		loaded, err := store.Load(t.Context(), ada, actor.Token{})
		require.NoError(t, err)
		assert.Equal(t, large, string(loaded.State.JSON))
	}
}
