//go:build integration

package integration_test

import (
	"context"
	"database/sql"
	"math/rand/v2"
	"path/filepath"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib" // registers the "pgx" driver
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
)

// A database is the backend of a state.Store, with fault injection.
type database interface {
	// where returns the argument for openStateStore.
	where() string
	// open connects to the database directly, bypassing the store.
	open() (*sql.DB, error)
	// takeAway makes the database unavailable for writes and returns a function that
	// restores it.
	takeAway(rng *rand.Rand) (back func())
}

// startDatabase starts the named database.
func startDatabase(t testing.TB, name string) database {
	t.Helper()
	if name == "postgres" {
		server := postgrestest.Start(t)
		return &postgresDatabase{server, server.URL()}
	}
	return &sqliteDatabase{t, filepath.Join(t.TempDir(), "shop.db")}
}

type postgresDatabase struct {
	*postgrestest.Server

	url string
}

func (d *postgresDatabase) where() string { return d.url }

func (d *postgresDatabase) open() (*sql.DB, error) { return sql.Open("pgx", d.url) }

// takeAway stops or kills the server, at random.
func (d *postgresDatabase) takeAway(rng *rand.Rand) (back func()) {
	if rng.IntN(2) == 0 {
		d.Stop()
	} else {
		d.Kill()
	}
	return d.Restart
}

type sqliteDatabase struct {
	testing.TB

	path string
}

func (d *sqliteDatabase) where() string { return d.path }

func (d *sqliteDatabase) open() (*sql.DB, error) {
	return sql.Open("sqlite", "file:"+d.path+"?_txlock=immediate&_pragma=busy_timeout(2000)")
}

// takeAway locks the database by holding a write transaction open in the test process. A
// member that is paused in the middle of a write has the same effect.
func (d *sqliteDatabase) takeAway(*rand.Rand) (back func()) {
	d.Helper()
	db, err := d.open()
	require.NoError(d, err)
	tx, err := db.BeginTx(context.WithoutCancel(d.Context()), nil)
	if err != nil {
		require.ErrorContains(d, err, "database is locked")
		d.Log("a member already holds the database lock")
		return func() { require.NoError(d, db.Close()) }
	}
	return func() {
		require.NoError(d, tx.Rollback())
		require.NoError(d, db.Close())
	}
}
