//go:build integration

package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// sleeper starts a long-running process.
func sleeper(t *testing.T) *process {
	t.Helper()
	p := &process{name: "sleeper"}
	if err := p.start(func(string) {}, "sleep", "60"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.kill)
	return p
}

func TestProcess_KillWorksWhilePaused(t *testing.T) {
	p := sleeper(t)
	if err := p.stop(); err != nil {
		t.Fatal(err)
	}
	p.kill()
	if !p.exited() {
		t.Error("the paused process is still running after kill")
	}
}

func TestProcess_KilledIfNotReadyInTime(t *testing.T) {
	p := sleeper(t)
	ctx, cancel := context.WithTimeoutCause(t.Context(), 50*time.Millisecond, errTooLong)
	defer cancel()
	if err := p.ready(ctx, nil); err == nil || !strings.Contains(err.Error(), errTooLong.Error()) {
		t.Errorf("ready = %v, want the cause", err)
	}
	if !p.exited() {
		t.Error("the process is still running after ready timed out")
	}
}

func TestProcess_StartupErrorIncludesOutput(t *testing.T) {
	p := &process{name: "sh"}
	if err := p.start(func(string) {}, "sh", "-c", "echo no luck >&2; exit 3"); err != nil {
		t.Fatal(err)
	}
	err := p.ready(t.Context(), nil)
	for _, want := range []string{"sh exited during startup", "exit status 3", "no luck"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("ready = %v, want it to contain %q", err, want)
		}
	}
}

// The demo stops all its child processes, even if it is interrupted partway through.
func TestDemo_StopsAllProcessesWhenInterrupted(t *testing.T) {
	bin := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-o", bin, "../member", ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, provider := range []string{"automanaged", "consul"} {
		t.Run(provider, func(t *testing.T) { interrupt(t, bin, provider) })
	}
}

func interrupt(t *testing.T, bin, provider string) {
	t.Helper()
	args := []string{"-member", filepath.Join(bin, "member"), "-provider", provider, "-plain"}
	if provider == "consul" {
		args = append(args, "-consul", consulOrSkip(t))
	}
	demo := exec.CommandContext(t.Context(), filepath.Join(bin, "demo"), args...)
	out, err := demo.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	demo.Stderr = &stderr
	if err := demo.Start(); err != nil {
		t.Fatal(err)
	}
	var started []int
	number := regexp.MustCompile(`, process (\d+)`)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if match := number.FindStringSubmatch(lines.Text()); match != nil {
			pid, _ := strconv.Atoi(match[1])
			started = append(started, pid)
		}
		if strings.Contains(lines.Text(), "kill -9") {
			_ = demo.Process.Signal(os.Interrupt)
		}
	}
	if err := demo.Wait(); err == nil || demo.ProcessState.ExitCode() != 1 || !strings.Contains(stderr.String(), "interrupt") {
		t.Errorf("the demo exited with %v and printed %q; want status 1 and a message about the interrupt", err, stderr.String())
	}
	if len(started) < 3 {
		t.Fatalf("the demo reported processes %v, want at least 3", started)
	}
	for _, pid := range started {
		if err := syscall.Kill(pid, 0); err == nil {
			t.Errorf("process %d is still running after the demo", pid)
		}
	}
}

// consulOrSkip returns the absolute path of the Consul binary, or skips the test if there
// is none.
func consulOrSkip(t *testing.T) string {
	t.Helper()
	t.Chdir("../..")
	program, err := findServer("consul", "")
	if err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	program, err = filepath.Abs(program)
	if err != nil {
		t.Fatal(err)
	}
	return program
}
