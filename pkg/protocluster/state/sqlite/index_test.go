package sqlite_test

import (
	"database/sql"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
)

func TestIndex_UnderLoad(t *testing.T) {
	storetest.TestIndexUnderLoad(t, open(t, filepath.Join(t.TempDir(), "shop.db")))
}

func TestIndex_UnreadableRow(t *testing.T) {
	storetest.TestIndexWithUnreadableRow(t, open(t, filepath.Join(t.TempDir(), "shop.db")))
}

func TestIndex_AfterEdits(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	storetest.TestIndexAfterEdits(t, open(t, path), func(statements string) { exec(t, path, statements) }, "DELETE FROM grain_state")
}

func TestIndex_Rebuild(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	db, err := sql.Open("sqlite", path)
	require.NoError(t, err)
	defer db.Close()
	storetest.TestIndexRebuild(t, open(t, path), func(statements string) {
		_, err := db.ExecContext(t.Context(), statements)
		require.NoError(t, err)
	})
}
