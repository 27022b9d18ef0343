//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/internal/servers"
)

// The demo stops all its child processes, even if it is interrupted partway through.
func TestDemo_StopsAllProcessesWhenInterrupted(t *testing.T) {
	member := processtest.Build(t, "../..", "./cmd/member")
	demo := processtest.Build(t, "../..", "./cmd/demo")
	for _, provider := range []string{"automanaged", "consul"} {
		t.Run(provider, func(t *testing.T) {
			cmd := exec.Command(demo, "-member", member, "-provider", provider, "-plain")
			if provider == "consul" {
				cmd.Args = append(cmd.Args, "-consul", consulOrSkip(t))
			}
			interrupt(t, cmd)
		})
	}
}

func interrupt(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	var stderr strings.Builder
	cmd.Stderr = &stderr
	demo := processtest.Start(t, cmd)
	demo.Expect(t.Context(), "kill -9")
	_ = demo.Signal(os.Interrupt)
	if err := demo.Wait(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(stderr.String(), "interrupt") {
		t.Errorf("the demo exited with %v and printed %q; want status 1 and a message about the interrupt", err, stderr.String())
	}

	started := regexp.MustCompile(`, process (\d+)`).FindAllStringSubmatch(demo.Output(), -1)
	if len(started) < 3 {
		t.Fatalf("the demo reported processes %v, want at least 3", started)
	}
	for _, match := range started {
		pid, _ := strconv.Atoi(match[1])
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
