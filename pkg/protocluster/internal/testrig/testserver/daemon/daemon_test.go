//go:build unix

package daemon_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/daemon"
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
		d.Pause()
		d.Resume()
		assert.True(t, d.Running())
		d.Kill()
		assert.False(t, d.Running())
	}
}
