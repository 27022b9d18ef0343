package postgres_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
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
		require.ErrorContains(t, s.Save(t.Context(), withReply(change(1, `2`))), "restore", "another table's key is not enough")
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

// administer starts a server, and points PostgreSQL's programs at it. It also returns a connection string
// without a search path.
func administer(t *testing.T) (*postgrestest.Server, string) {
	t.Helper()
	server := postgrestest.Start(t, "fsync = off")
	url, _, _ := strings.Cut(server.URL(), " search_path=")
	config, err := pgx.ParseConfig(url)
	require.NoError(t, err)
	binary, err := servers.FindPostgres()
	require.NoError(t, err)
	t.Setenv("PATH", filepath.Dir(binary)+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("PGHOST", config.Host)
	t.Setenv("PGUSER", config.User)
	return server, url
}

func TestDocumentedRestore(t *testing.T) {
	if !soak.Long() {
		t.Skip("takes seconds of real time")
	}
	const member = " dbname=shop user=app"
	for _, scope := range []string{"ROLE app", "ROLE app IN DATABASE shop", "DATABASE shop"} {
		t.Run("a search path for "+scope, func(t *testing.T) {
			dir := t.TempDir()
			server, url := administer(t)
			server.Exec(url, "CREATE ROLE app LOGIN")
			server.Exec(url, "CREATE DATABASE shop OWNER app")
			server.Exec(url+member, "CREATE SCHEMA billing; ALTER "+scope+" SET search_path = billing")
			s := open(t, url+member)
			view := storetest.OpenView(t, s)
			require.NoError(t, errOf(view.Write(t.Context(), []byte("view"), 0)))
			storetest.RunDocumented(t, dir, "umask 077\npg_dumpall")
			position := saveAndFollow(t, s, "kept", 0)
			storetest.RunDocumented(t, dir, "umask 077\npg_dumpall")
			position = saveAndFollow(t, s, "lost", position)
			require.NoError(t, errors.Join(view.Close(t.Context()), s.Close()))

			restore := func(url, preparation string) {
				storetest.RunDocumented(t, dir, preparation)
				storetest.RunDocumented(t, dir, "pg_restore")
				if scope == "ROLE app" { // as in a backup from before positions.sql
					server.Exec(url+member, "DROP TABLE grain_origin; DROP FUNCTION grain_skip_positions CASCADE")
					server.Exec(url+" dbname=shop", storetest.Documented(t, "SELECT setval(oid"))
				}
				s := open(t, url+member)
				position = saveAndFollow(t, s, "new", position)
				identities, err := s.Identities(t.Context(), ada.Kind, "", "", 10)
				require.NoError(t, err)
				assert.Equal(t, []string{"kept", "new"}, identities)
				require.NoError(t, errOf(storetest.OpenView(t, s).Write(t.Context(), []byte("view"), 0)), "the old view should be gone")
			}
			restore(url, `psql --command="ALTER`)
			_, url = administer(t)
			restore(url, "psql --file")
		})
	}
}

// The administrator of a managed server is not a superuser.
func TestDocumentedRestore_WithoutSuperuser(t *testing.T) {
	dir := t.TempDir()
	manage := func() string {
		server, url := administer(t)
		// The role shop is the server's superuser, which cannot rename itself.
		server.Exec(url, "CREATE ROLE provider LOGIN SUPERUSER; CREATE ROLE admin LOGIN CREATEDB CREATEROLE")
		server.Exec(url+" user=provider", "ALTER ROLE shop RENAME TO bootstrap")
		t.Setenv("PGUSER", "admin")
		return url
	}
	const join = "psql --command='GRANT"
	url := manage()
	require.NoError(t, session(t, url+" user=admin")("CREATE ROLE shop LOGIN"))
	require.NoError(t, session(t, url+" user=provider")("CREATE DATABASE shop OWNER shop"))
	position := saveAndFollow(t, open(t, url+" dbname=shop"), "kept", 0)
	storetest.RunDocumented(t, dir, join)
	storetest.RunDocumented(t, dir, "umask 077\npg_dumpall")

	url = manage()
	for _, step := range []string{"psql --file", join, "pg_restore"} {
		storetest.RunDocumented(t, dir, step)
	}
	require.NoError(t, session(t, url+" user=admin")("ALTER ROLE shop LOGIN"))
	require.NoError(t, session(t, url+" user=admin dbname=shop")(storetest.Documented(t, "SELECT setval(oid")))
	saveAndFollow(t, open(t, url+" dbname=shop"), "new", position)
}
