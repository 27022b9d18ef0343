//go:build unix

package textfile_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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
