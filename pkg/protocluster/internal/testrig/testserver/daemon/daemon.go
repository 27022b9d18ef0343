// Package daemon runs servers for tests. Each server has its own process, which can be
// killed, paused and restarted. It is killed when the test ends, which also stops the
// goroutines that copy its output.
package daemon

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/servers"
)

// startTimeout is how long a server may take to become ready.
const startTimeout = time.Minute

// Daemon is a server process. Its methods must be called from the test's goroutine.
type Daemon struct {
	// Env is the environment of the process. By default, it inherits only PATH.
	Env []string

	t       testing.TB
	ctx     context.Context //nolint:containedctx // a Daemon lives only as long as its test
	log     *os.File
	program string
	args    []string
	process *process.Process // nil unless running
}

// New returns a Daemon that runs program and appends its output to the file log.
func New(t testing.TB, log, program string, args ...string) *Daemon {
	t.Helper()
	d := &Daemon{t: t, ctx: t.Context(), program: program, args: args}
	d.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + filepath.Dir(log)}
	var err error
	d.log, err = os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	d.check(err)
	t.Cleanup(func() {
		d.Kill()
		_ = d.log.Close()
	})
	return d
}

// Start starts the process, unless it is running.
func (d *Daemon) Start() {
	d.t.Helper()
	if d.Running() {
		return
	}
	cmd := exec.CommandContext(d.ctx, d.program, d.args...)
	cmd.Stdout, cmd.Env = d.log, d.Env
	var err error
	d.process, err = process.Start(cmd)
	d.check(err)
}

// Await polls ready until it returns true. It fails the test if the process exits or is
// not ready within a minute.
func (d *Daemon) Await(ready func(ctx context.Context) bool) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.ctx, startTimeout)
	defer cancel()
	d.check(d.process.Await(ctx, ready))
}

// Running reports whether the process has been started and not killed.
func (d *Daemon) Running() bool { return d.process != nil }

// Kill kills the process and waits for it to exit.
func (d *Daemon) Kill() {
	if d.Running() {
		d.process.Kill()
		d.process = nil
	}
}

// Pause suspends the process until Resume is called, or skips the test on a system that
// cannot pause processes. Calls to Pause and Resume must alternate.
func (d *Daemon) Pause() {
	d.t.Helper()
	err := d.process.Pause()
	if errors.Is(err, errors.ErrUnsupported) {
		d.t.Skip(err)
	}
	d.check(err)
}

// Resume undoes Pause.
func (d *Daemon) Resume() {
	d.t.Helper()
	d.check(d.process.Resume())
}

func (d *Daemon) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// Find returns the path that [servers.Find] reports, or calls [Missing].
func Find(t testing.TB, name string) string {
	t.Helper()
	path, err := servers.Find(name)
	if err != nil {
		Missing(t, "%v", err)
	}
	return path
}

// Missing reports that a server is not installed. It skips the test, or fails it if the CI
// environment variable is "true".
func Missing(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}
