package sqlite

import (
	"database/sql"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	driver "modernc.org/sqlite"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
)

func TestCost_Slow(t *testing.T) {
	storetest.TestCost(t, func(t *testing.T) storetest.Database {
		s, err := Open(t.Context(), filepath.Join(t.TempDir(), "cost.db"))
		require.NoError(t, err)
		t.Cleanup(func() { _ = s.Close() })
		s.reader.db.SetMaxOpenConns(1)
		return storetest.Database{Store: s, Grown: func(bool) {}, Key: "x'01'",
			Series: "(WITH RECURSIVE s (n) AS (SELECT %d UNION ALL SELECT n + 1 FROM s WHERE n < %d) SELECT n FROM s)",
			Exec: func(statements string) {
				_, err := s.writer.db.ExecContext(t.Context(), statements)
				require.NoError(t, err)
			},
			Pages: func() int { return pagesRead(t, s.reader.db) + pagesRead(t, s.writer.db) },
		}
	})
}

// pagesRead returns and resets the number of pages that the only connection of db has read.
func pagesRead(t *testing.T, db *sql.DB) (pages int) {
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	for _, op := range []driver.DBStatusOp{driver.DBStatusCacheHit, driver.DBStatusCacheMiss} {
		require.NoError(t, conn.Raw(func(conn any) error {
			n, _, err := conn.(driver.DBStatus).Status(op, true)
			pages += n
			return err
		}))
	}
	return pages
}
