package servers

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNewest(t *testing.T) {
	dir := t.TempDir()
	assert.Empty(t, newest(dir))
	for _, step := range []struct{ install, want string }{
		{"9.6", "9.6"}, {"8.4", "9.6"}, {"15", "15"}, {"9.5", "15"}, {"other", "15"}, {"16", "16"},
	} {
		bin := filepath.Join(dir, step.install, "bin")
		require.NoError(t, os.MkdirAll(bin, 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(bin, "postgres"), nil, 0o600))
		assert.Equal(t, filepath.Join(dir, step.want, "bin", "postgres"), newest(dir), "after %s", step.install)
	}
}
