//go:build unix

package daemon_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/daemon"
)

func TestDaemon_KillAndRestart(t *testing.T) {
	t.Setenv("SECRET", "x")
	log := filepath.Join(t.TempDir(), "log")
	d := daemon.New(t, log, "/bin/sh", "-c", `echo "ready $SECRET"; exec sleep 60`)
	for n := 1; n <= 2; n++ {
		d.Start()
		d.Await(func(context.Context) bool {
			text, err := os.ReadFile(log)
			return err == nil && strings.Count(string(text), "ready \n") == n
		})
		d.Halt()
		d.Resume()
		assert.True(t, d.Runs())
		d.Kill()
		assert.False(t, d.Runs())
	}
}

func TestFind_PrefersEnvironmentVariable(t *testing.T) {
	t.Setenv("KUBE_APISERVER_BIN", "/x/y")
	assert.Equal(t, "/x/y", daemon.Find(t, "kube-apiserver"))
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	program := filepath.Join(dir, "some-server")
	require.NoError(t, os.WriteFile(program, nil, 0o700))
	assert.Equal(t, program, daemon.Find(t, "some-server"))
}
