package wire_test

import (
	"database/sql"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	_ "modernc.org/sqlite"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func TestStoreFailed_SQLite(t *testing.T) {
	for source, want := range map[string]bool{filepath.Join(t.TempDir(), "missing", "shop.db"): true, ":memory:": false} {
		db, err := sql.Open("sqlite", source)
		require.NoError(t, err)
		_, err = db.ExecContext(t.Context(), "DELETE FROM orders")
		require.Error(t, err)
		assert.Equal(t, want, wire.StoreFailed(err), err)
		assert.Equal(t, want, wire.StoreFailed(wire.UnpackFailure(wire.PackFailure(err))), "on another node: %v", err)
		require.NoError(t, db.Close())
	}
}
