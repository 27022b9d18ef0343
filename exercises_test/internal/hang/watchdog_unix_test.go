//go:build unix

package hang

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestWatchdog(t *testing.T) {
	const variable = "HANG_TEST"
	shell := func(script string) { _ = exec.CommandContext(t.Context(), "sh", "-c", script).Run() }
	switch os.Getenv(variable) {
	case "deadlock":
		<-make(chan int)
	case "suspended":
		shell("kill -STOP $PPID; sleep 1; kill -CONT $PPID; sleep 0.2")
		return
	case "recursion":
		var recur func()
		recur = func() { recur() }
		recur()
	case "progress":
		for range 20 {
			Progress()
			<-time.After(interval)
		}
		return
	}
	for mode, want := range map[string]string{
		"deadlock": Message + "blocked for 500ms", "suspended": "PASS", "progress": "PASS", "recursion": "stack exceeds 16777216-byte limit",
	} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestWatchdog$")
			cmd.Env = append(os.Environ(), variable+"="+mode, LimitVariable+"=500ms")
			if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
				t.Errorf("output does not contain %q:\n%s", want, out)
			}
		})
	}
}
