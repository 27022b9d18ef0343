//go:build unix

package sqlite_test

import (
	"os"
	osexec "os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

func TestProvider_LostFile(t *testing.T) {
	for name, lose := range map[string]func(path string) error{
		"deleted":           os.Remove,
		"deleted log":       func(path string) error { return os.Remove(path + "-wal") },
		"deleted directory": func(path string) error { return os.RemoveAll(filepath.Dir(path)) },
		"moved directory":   func(path string) error { return os.Rename(filepath.Dir(path), filepath.Dir(path)+"-moved") },
		"replaced": func(path string) error {
			require.NoError(t, os.WriteFile(path+".new", nil, 0o600))
			return os.Rename(path+".new", path)
		},
	} {
		t.Run(name, func(t *testing.T) {
			const want = "was deleted, moved or replaced"
			path := filepath.Join(t.TempDir(), "shop.db")
			s := open(t, path)
			view := storetest.OpenView(t, s)
			version, err := view.Write(t.Context(), []byte("view"), 0)
			require.NoError(t, err)
			require.NoError(t, s.Save(t.Context(), change(0, `1`)))
			require.NoError(t, lose(path))

			err = s.Save(t.Context(), change(1, `2`))
			require.ErrorIs(t, err, actor.ErrNotDelivered)
			require.NotErrorIs(t, err, state.ErrRefused)
			require.ErrorContains(t, err, want)
			_, err = s.Load(t.Context(), ada, actor.Token{})
			require.ErrorContains(t, err, want)
			_, err = view.Read(t.Context())
			require.ErrorContains(t, err, want)
			_, err = view.Write(t.Context(), []byte("next"), version)
			require.ErrorContains(t, err, want)
		})
	}
}

// The second store needs its own process, because SQLite's file locks belong to the process.
func TestOpen_DeletedWhileInUse(t *testing.T) {
	const variable = "SQLITE_TEST_DELETED_FILE"
	if path := os.Getenv(variable); path != "" {
		_, err := sqlite.Open(t.Context(), path)
		require.ErrorContains(t, err, "stop that process")
		return
	}
	path := filepath.Join(t.TempDir(), "shop.db")
	s := open(t, path)
	require.NoError(t, s.Save(t.Context(), change(0, `1`)))
	require.NoError(t, os.Remove(path))
	second := osexec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	second.Env = append(os.Environ(), variable+"="+path)
	out, err := second.CombinedOutput()
	assert.NoError(t, err, "%s", out)
}
