package main

import (
	"io"
	"os/exec"

	"github.com/protocluster/workshop/internal/process"
)

// start runs program and copies its output to out, which may be nil. The program gets an
// empty environment, so the user's settings cannot affect it.
func start(out io.Writer, program string, args ...string) (*process.Process, error) {
	cmd := exec.Command(program, args...) //nolint:noctx // stopped by a signal, not a context
	cmd.Env, cmd.Stdout = []string{}, out
	prepare(cmd)
	return process.Start(cmd)
}
