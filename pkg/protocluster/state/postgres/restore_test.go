package postgres_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// pg_restore creates the tables, then loads the rows, and adds the keys last.
func TestRestoreInProgress(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	t.Run("the view has no key", func(t *testing.T) {
		url := server.URL()
		view := storetest.OpenView(t, open(t, url))
		server.Exec(url, "ALTER TABLE grain_view DROP CONSTRAINT grain_view_pkey")
		_, err := view.Write(t.Context(), []byte("view"), 0)
		require.ErrorContains(t, err, "restore")
		server.Exec(url, "ALTER TABLE grain_view ADD PRIMARY KEY (cluster)")
		_, err = view.Write(t.Context(), []byte("view"), 0)
		require.NoError(t, err)
	})
	t.Run("the state has no key", func(t *testing.T) {
		url := server.URL()
		s := open(t, url)
		require.NoError(t, s.Save(t.Context(), change(0, `1`)))
		server.Exec(url, "ALTER TABLE grain_state DROP CONSTRAINT grain_state_pkey")
		assert.ErrorContains(t, s.Save(t.Context(), change(0, `1`)), "restore") //nolint:testifylint // the next save is independent
		require.ErrorContains(t, s.Save(t.Context(), change(1, `2`)), "restore")
		server.Exec(url, "ALTER TABLE grain_state ADD PRIMARY KEY (kind, identity)")
		require.NoError(t, s.Save(t.Context(), change(1, `2`)))
	})
	t.Run("the view has duplicates", func(t *testing.T) {
		const fix = "DELETE FROM grain_view WHERE cluster = 'shop'; ALTER TABLE grain_view ADD PRIMARY KEY (cluster)"
		url := server.URL()
		view := storetest.OpenView(t, open(t, url))
		server.Exec(url, `ALTER TABLE grain_view DROP CONSTRAINT grain_view_pkey;
			INSERT INTO grain_view VALUES ('shop', 1, 'a'), ('shop', 2, 'b')`)
		_, err := view.Read(t.Context())
		require.ErrorContains(t, err, fix)
		server.Exec(url, fix)
		_, err = view.Read(t.Context())
		require.NoError(t, err)
	})
	t.Run("the version is missing", func(t *testing.T) {
		url := server.URL()
		open(t, url)
		server.Exec(url, "DELETE FROM grain_schema")
		_, err := postgres.Open(t.Context(), url)
		require.ErrorContains(t, err, "restore")
	})
}
