//go:build integration

package main

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/protocluster/workshop/internal/servers"
)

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
	program, err := servers.Find("consul")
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
