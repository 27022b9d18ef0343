// Package daemon runs servers for tests. Each server has its own process, which can be
// killed, paused and restarted, and is killed when the test ends.
//
// The package starts no goroutines.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// readiness is how long a server may take to become ready.
const readiness = time.Minute

// Daemon is a server process. Its methods must be called from the test's goroutine.
type Daemon struct {
	t    testing.TB
	ctx  context.Context //nolint:containedctx // a Daemon lives only as long as its test
	log  string
	args []string
	cmd  *exec.Cmd // nil unless running
}

// New returns a Daemon for the command in args. The process inherits only PATH from the
// environment, and its output is appended to the file log.
func New(t testing.TB, log string, args ...string) *Daemon {
	t.Helper()
	d := &Daemon{t: t, ctx: t.Context(), log: log, args: args}
	t.Cleanup(d.Kill)
	return d
}

// Start starts the process.
func (d *Daemon) Start() {
	d.t.Helper()
	log, err := os.OpenFile(d.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	defer log.Close()
	d.cmd = exec.CommandContext(d.ctx, d.args[0], d.args[1:]...)
	d.cmd.Stdout, d.cmd.Stderr = log, log
	d.cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + filepath.Dir(d.log)}
	if err := d.cmd.Start(); err != nil {
		d.cmd = nil
		d.t.Fatal(err)
	}
}

// Await polls ready until it returns true. After a minute, it fails the test and prints
// the end of the log.
func (d *Daemon) Await(ready func(ctx context.Context) bool) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.ctx, readiness)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !ready(ctx) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			text, _ := os.ReadFile(d.log)
			d.t.Fatalf("%s is not ready after %v; last output in %s:\n%s",
				filepath.Base(d.args[0]), readiness, d.log, text[max(0, len(text)-2000):])
		}
	}
}

// Runs reports whether the process has been started and not killed.
func (d *Daemon) Runs() bool { return d.cmd != nil }

// Kill kills the process and waits for it to exit.
func (d *Daemon) Kill() {
	if d.cmd != nil {
		_ = d.cmd.Process.Kill()
		_ = d.cmd.Wait() // always reports the kill
		d.cmd = nil
	}
}

// Find returns the path of a program. It tries the program's environment variable (such
// as ETCD_BIN), then PATH, and then .bin/<name> at the repository root, which make <name>
// installs. If the program is missing, Find skips the test, or fails it if CI is "true".
func Find(t testing.TB, name string) string {
	t.Helper()
	variable := strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + "_BIN"
	if path := os.Getenv(variable); path != "" {
		return path
	}
	if path, err := exec.LookPath(name); err == nil {
		return path
	}
	path, err := made(name)
	if err != nil {
		skip := t.Skipf
		if os.Getenv("CI") == "true" {
			skip = t.Fatalf
		}
		skip("%s not found; run make %s or set %s: %v", name, name, variable, err)
	}
	return path
}

func made(name string) (string, error) {
	dir, err := os.Getwd()
	for ; err == nil; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			path := filepath.Join(dir, ".bin", name)
			_, err = os.Stat(path)
			return path, err
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("no go.mod in the working directory or its parents")
		}
	}
	return "", fmt.Errorf("get working directory: %w", err)
}
