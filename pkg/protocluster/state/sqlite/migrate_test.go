package sqlite_test

import (
	"database/sql"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storetest"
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
	quick.Skip(t, "inserts 100,000 rows")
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

// A lock passes, so it must not look like a task for the administrator.
func TestOpen_FailsIfALockPreventsAMigration(t *testing.T) {
	quick.Skip(t, "waits five seconds for the lock")
	path := filepath.Join(t.TempDir(), "shop.db")
	require.NoError(t, open(t, path).Close())
	exec(t, path, "DROP INDEX grain_outbox_ready")
	other, err := sql.Open("sqlite", "file:"+path+"?_txlock=immediate")
	require.NoError(t, err)
	defer other.Close()
	tx, err := other.BeginTx(t.Context(), nil)
	require.NoError(t, err)

	_, err = sqlite.Open(t.Context(), path)
	require.ErrorContains(t, err, "another process has locked the file")
	require.NoError(t, tx.Rollback())
	require.NoError(t, open(t, path).Check())
}
