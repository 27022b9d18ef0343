package sqlite

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// On macOS, a plain fsync leaves the data in the drive's cache.
func TestOpen_EnablesFullFsync(t *testing.T) {
	s, err := Open(t.Context(), filepath.Join(t.TempDir(), "shop.db"))
	require.NoError(t, err)
	defer s.Close()
	var on bool
	require.NoError(t, s.writer.db.QueryRowContext(t.Context(), "PRAGMA fullfsync").Scan(&on))
	require.True(t, on)
}

func TestURI_UnixAndWindowsPaths(t *testing.T) {
	for path, want := range map[string]string{
		"/srv/shop 1.db":          "file:///srv/shop%201.db",
		"C:/Users/Ann Lee/50%.db": "file:///C:/Users/Ann%20Lee/50%25.db",
		"//server/share/shop.db":  "file:////server/share/shop.db",
	} {
		if got := fileURI(path); got != want {
			t.Errorf("uri(%q) = %q, want %q", path, got, want)
		}
	}
}
