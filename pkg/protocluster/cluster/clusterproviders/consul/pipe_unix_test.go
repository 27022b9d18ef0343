//go:build unix

package consul_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A tool that hands over a secret through a pipe writes it once.
func TestTokenFile_Pipe(t *testing.T) {
	for _, variable := range []bool{false, true} {
		name := filepath.Join(t.TempDir(), "token")
		require.NoError(t, syscall.Mkfifo(name, 0o600))
		written := make(chan error, 1)
		go func() { written <- os.WriteFile(name, []byte("secret\n"), 0o600) }()
		option := consul.WithTokenFile(name)
		if variable {
			option = consul.WithTokenFile("")
			t.Setenv("CONSUL_HTTP_TOKEN_FILE", name)
		}

		require.NoError(t, consul.New(option).Check(t.Context(), remote.TCP{}))
		require.NoError(t, <-written)
		inBubble(t, func(t *testing.T, b *fixture) {
			b.Permit("secret", "key:read")
			for range 2 {
				_, err := b.store.Read(b.within(time.Second))
				assert.NoError(t, err)
			}
		}, option)
	}
}
