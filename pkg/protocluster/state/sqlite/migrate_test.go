package sqlite_test

import (
	"database/sql"
	"os"
	osexec "os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

func bare(t *testing.T) storetest.Bare {
	t.Helper()
	path := filepath.Join(t.TempDir(), "shop.db")
	return storetest.Bare{
		Exec: func(statements string) { exec(t, path, statements) },
		Open: func(migrate bool) driver.Store {
			if migrate {
				return open(t, path)
			}
			return open(t, path, sqlite.WithoutMigration())
		},
	}
}

func TestCheck_NamesTheMissingFile(t *testing.T) { storetest.TestMissingFiles(t, bare(t)) }

func TestOpen_CompletesTheSchema(t *testing.T) {
	for i, name := range storetest.RequiredFiles(t) {
		t.Run("after "+name, func(t *testing.T) { storetest.TestMigration(t, bare(t), i+1) })
	}
}

func TestOpen_LeavesALargeOutboxToTheAdministrator(t *testing.T) {
	if testing.Short() {
		t.Skip("inserts 100,000 rows")
	}
	db, names := bare(t), storetest.RequiredFiles(t)
	db.Exec(storetest.SchemaFile(t, "1.sql") + storetest.SchemaFile(t, "effects.sql") +
		`WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n <= 100000)
		INSERT INTO grain_outbox (id, from_kind, from_identity, kind, identity, method, type, due, delayed, wake, attempts, error)
		SELECT n, '', '', '', '', '', '', '', 0, '1970-01-01 00:00:00.000', 0, '' FROM s`)
	require.ErrorContains(t, db.Open(true).Check(), "apply traces.sql, indexes.sql, senders.sql, failing.sql from")
	for _, name := range names[len(names)-4:] {
		require.ErrorContains(t, db.Open(true).Check(), "could not apply "+name+": the outbox is so large")
		db.Exec(storetest.SchemaFile(t, name))
	}
	require.NoError(t, db.Open(true).Check())
}

// A lock passes, so it must not look like a task for the administrator. Nor must it stop a program that only reads.
func TestCheck_FailsIfALockPreventsAMigration(t *testing.T) {
	if testing.Short() {
		t.Skip("waits five seconds for the lock")
	}
	path := filepath.Join(t.TempDir(), "shop.db")
	require.NoError(t, open(t, path).Close())
	exec(t, path, "DROP INDEX grain_outbox_ready")
	other, err := sql.Open("sqlite", "file:"+path+"?_txlock=immediate")
	require.NoError(t, err)
	defer other.Close()
	tx, err := other.BeginTx(t.Context(), nil)
	require.NoError(t, err)

	s := open(t, path)
	require.ErrorContains(t, s.Check(), "another process has locked the file")
	require.NotContains(t, s.Check().Error(), "schema directory")
	_, err = s.Identities(t.Context(), "account", "", "", 1)
	require.NoError(t, err)
	require.NoError(t, tx.Rollback())
	require.NoError(t, open(t, path).Check())
}

// A part of a file can leave triggers on a missing table, which would fail every save.
func TestSchema_CommandsApplyAllOrNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the program sqlite3")
	}
	if _, err := osexec.LookPath("sqlite3"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("sqlite3 is not installed; run apt-get install sqlite3")
	}
	dir := t.TempDir()
	shell := func(command string) (string, error) {
		cmd := osexec.CommandContext(t.Context(), "sh", "-c", command)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	tables := func() string {
		out, err := shell("sqlite3 shop.db .schema")
		require.NoError(t, err, out)
		return out
	}
	for _, name := range append(storetest.RequiredFiles(t), "membership.sql") {
		command, text, before := storetest.SchemaCommand(t, name), storetest.SchemaFile(t, name), tables()
		require.Contains(t, command, ".timeout")
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text+"SELECT * FROM missing;\n"), 0o600))
		_, err := shell(command)
		require.Error(t, err, name)
		require.Equal(t, before, tables(), name)

		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		out, err := shell(command)
		require.NoError(t, err, out)
	}
	require.NoError(t, open(t, filepath.Join(dir, "shop.db"), sqlite.WithoutMigration()).Check())
}
