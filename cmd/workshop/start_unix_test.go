//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/internal/soak"
)

func TestStart_AllCleansUpWhenItsTerminalCloses(t *testing.T) {
	if !soak.Long() {
		t.Skip("builds the tool")
	}
	bin := t.TempDir()
	tool := filepath.Join(bin, "workshop")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", tool, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	workshop(t).writePrograms()
	for _, verb := range []string{"build", "test"} {
		t.Run(verb, func(t *testing.T) {
			// This go command creates a directory as the real one does, and runs until it is interrupted.
			scratch, started := t.TempDir(), filepath.Join(t.TempDir(), "started")
			require.NoError(t, syscall.Mkfifo(started, 0o600))
			fixture.Write(t, bin, "go", "#!/bin/sh\n[ $1 = "+verb+" ] || exit 0\nmkdir \"$GOTMPDIR/go-build\"\nexec sleep 60 3>'"+started+"'\n")
			require.NoError(t, os.Chmod(filepath.Join(bin, "go"), 0o700))
			start := exec.CommandContext(t.Context(), tool, "start", "-all")
			start.Env = append(start.Environ(), "GOTMPDIR="+scratch, "PATH="+bin+":"+os.Getenv("PATH"))
			require.NoError(t, start.Start())
			running, err := os.Open(started) // blocks until the go command has opened it
			require.NoError(t, err)
			defer running.Close()

			require.NoError(t, start.Process.Signal(syscall.SIGHUP))
			require.Error(t, start.Wait())
			left, err := os.ReadDir(scratch)
			require.NoError(t, err)
			assert.Empty(t, left)
		})
	}
}
