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
	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/internal/soak"
)

func TestStart_AllCleansUpWhenItsTerminalCloses(t *testing.T) {
	if !soak.Long() {
		t.Skip("builds the tool")
	}
	bin := t.TempDir()
	tool := processtest.Build(t, "../..", "./cmd/workshop")
	workshop(t).writePrograms()
	for _, verb := range []string{"build", "test"} {
		t.Run(verb, func(t *testing.T) {
			// This go command creates a directory as the real one does, and runs until it is interrupted.
			scratch, started := t.TempDir(), filepath.Join(t.TempDir(), "started")
			require.NoError(t, syscall.Mkfifo(started, 0o600))
			fixture.Write(t, bin, "go", "#!/bin/sh\n[ $1 = "+verb+" ] || exit 0\nmkdir \"$GOTMPDIR/go-build\"\nexec sleep 60 3>'"+started+"'\n")
			require.NoError(t, os.Chmod(filepath.Join(bin, "go"), 0o700))
			cmd := exec.Command(tool, "start", "-all")
			cmd.Env = append(cmd.Environ(), "GOTMPDIR="+scratch, "PATH="+bin+":"+os.Getenv("PATH"))
			start := processtest.Start(t, cmd)
			running, err := os.Open(started) // blocks until the go command has opened it
			require.NoError(t, err)
			defer running.Close()

			require.NoError(t, start.Signal(syscall.SIGHUP))
			require.Error(t, start.Wait())
			left, err := os.ReadDir(scratch)
			require.NoError(t, err)
			assert.Empty(t, left)
		})
	}
}
