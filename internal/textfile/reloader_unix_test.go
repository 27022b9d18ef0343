//go:build unix

package textfile_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/textfile"
)

// A tool that hands over a key through a pipe writes it once, so opening the pipe again would block.
func TestReloader_ReadsAPipeOnce(t *testing.T) {
	name, other := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "ca")
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name, []byte("secret"), 0o600) }()

	r := readerOf(name)
	r.Files = append(r.Files, other)
	for _, text := range []string{"old", "new"} {
		require.NoError(t, os.WriteFile(other, []byte(text), 0o600))
		got, err := r.Load()
		require.NoError(t, err)
		assert.Equal(t, "secret", string(*got))
	}
	assert.NoError(t, <-written)
}

func TestToken_RepeatsWhatAPipeHeld(t *testing.T) {
	name := filepath.Join(t.TempDir(), "token")
	for _, want := range []string{"first", "second"} {
		require.NoError(t, syscall.Mkfifo(name, 0o600))
		written := make(chan error, 1)
		go func() { written <- os.WriteFile(name, []byte(want+"\n"), 0o600) }()

		for range 3 {
			got, err := textfile.Token(name)
			require.NoError(t, err)
			assert.Equal(t, want, got)
		}
		require.NoError(t, <-written)
		require.NoError(t, os.Rename(name, name+want)) // so that the next pipe gets another inode
	}
}
