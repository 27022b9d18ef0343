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
	name := filepath.Join(t.TempDir(), "key")
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name, []byte("secret"), 0o600) }()

	r := readerOf(name)
	for range 2 {
		got, err := r.Load()
		require.NoError(t, err)
		assert.Equal(t, "secret", string(*got))
	}
	assert.NoError(t, <-written)
}
