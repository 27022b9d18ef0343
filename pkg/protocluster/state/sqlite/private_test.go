//go:build unix

package sqlite_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

// modes opens the database at path and the service's tables, and returns the modes of the files named shop.db* in dir.
func modes(t *testing.T, path, dir string) map[string]fs.FileMode {
	t.Helper()
	store, err := sqlite.Open(t.Context(), path)
	require.NoError(t, err)
	defer store.Close()
	_, err = service.DB(store).ExecContext(t.Context(), `CREATE TABLE orders (id text)`)
	require.NoError(t, err)

	found := map[string]fs.FileMode{}
	files, err := filepath.Glob(filepath.Join(dir, "shop.db*"))
	require.NoError(t, err)
	for _, file := range files {
		info, err := os.Stat(file)
		require.NoError(t, err)
		found[filepath.Base(file)] = info.Mode()
	}
	return found
}

func TestOpen_NewFilesArePrivate(t *testing.T) {
	want := map[string]fs.FileMode{
		"shop.db": 0o600, "shop.db-wal": 0o600, "shop.db-shm": 0o600,
		"shop.db-tables": 0o600, "shop.db-tables-wal": 0o600, "shop.db-tables-shm": 0o600,
	}
	dir := t.TempDir()
	assert.Equal(t, want, modes(t, filepath.Join(dir, "shop.db"), dir))

	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "link.db")
	require.NoError(t, os.Symlink(filepath.Join(dir, "shop.db"), link))
	assert.Equal(t, want, modes(t, link, dir), "through a link to a missing file")
}

func TestOpen_KeepsTheModeOfAnExistingFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "shop.db")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	require.NoError(t, os.Chmod(path, 0o660)) //nolint:gosec // shared with a group

	found := modes(t, path, dir)
	assert.Equal(t, []fs.FileMode{0o660, 0o660}, []fs.FileMode{found["shop.db"], found["shop.db-wal"]})
}
