package postgres_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// Package service also rotates the certificate authority, under a whole cluster.
func TestCredentials(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	admin := server.URL()
	server.Exec(admin, "CREATE ROLE app LOGIN")
	server.Exec(admin, "CREATE DATABASE app OWNER app")
	server.RequirePassword("app")
	url := admin + " user=app dbname=app search_path=public pool_max_conns=1"
	accept := func(password string) { server.Exec(admin, "ALTER ROLE app PASSWORD '"+password+"'") }
	read := func(s *postgres.Store) error { return errOf(s.Feed(t.Context(), ada.Kind, 0, 1)) }
	logIn := func(s *postgres.Store) error {
		server.Stop()
		server.Restart()
		_ = read(s) // it may be the call that finds the connection closed
		return read(s)
	}

	t.Run("a password file", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "pgpass")
		offer := func(password string) {
			require.NoError(t, os.WriteFile(file, []byte("*:*:*:app:"+password+"\n"), 0o600))
		}
		accept("first")
		offer("first")
		s := open(t, url+" passfile="+file)
		view := storetest.OpenView(t, s)
		accept("second")
		requireOutage(t, logIn(s))
		requireOutage(t, s.Save(t.Context(), change(0, `1`)))
		offer("second")
		require.NoError(t, s.Save(t.Context(), change(0, `1`)))
		require.NoError(t, errOf(view.Read(t.Context())))
		require.NoError(t, os.Remove(file))
		require.NoError(t, logIn(s), "the last password should stay in use")
	})
	t.Run("an environment that describes another login", func(t *testing.T) {
		accept("first")
		t.Setenv("PGPASSWORD", "first")
		s := open(t, url)
		t.Setenv("PGPASSWORD", "other")
		require.NoError(t, logIn(s))
	})
	t.Run("a function", func(t *testing.T) {
		var token atomic.Pointer[string]
		option := postgres.WithPassword(func(_ context.Context, address, user string) (string, error) {
			assert.Regexp(t, ":5432$", address)
			assert.Equal(t, "app", user)
			if current := token.Load(); current != nil {
				return *current, nil
			}
			return "", errors.New("the vault is sealed")
		})
		require.ErrorContains(t, errOf(postgres.Open(t.Context(), url, option)), "the vault is sealed")
		accept("first")
		token.Store(new("first"))
		s, err := postgres.Open(t.Context(), url+" password=ignored", option)
		require.NoError(t, err)
		defer s.Close()
		token.Store(nil)
		requireOutage(t, logIn(s))
		accept("second")
		token.Store(new("second"))
		require.NoError(t, read(s))
		require.NoError(t, errOf(storetest.OpenView(t, s).Read(t.Context())))

		pool, err := pgxpool.New(t.Context(), admin)
		require.NoError(t, err)
		defer pool.Close()
		require.ErrorContains(t, errOf(postgres.OpenPool(t.Context(), pool, option)), "BeforeConnect")
	})
}
