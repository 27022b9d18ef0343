package explore

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
)

// A crashReporter prints the schedule of the current run if the test binary dies. Nothing in a process
// can recover from a panic on another goroutine, a fatal error or the timeout of go test, and the test's
// log is lost with it. So the reporter sends a note for each run to a child process, tail, which prints
// the last one when its input ends.
type crashReporter struct {
	t     *testing.T
	child *exec.Cmd
	notes io.Writer // nil if the child could not be started
}

// startCrashReporter returns a reporter that the caller must stop.
func startCrashReporter(t *testing.T) *crashReporter {
	t.Helper()
	c := &crashReporter{t: t, child: exec.CommandContext(t.Context(), "tail", "-n", "5")} // the lines of one note
	c.child.Stdout = os.Stderr
	if notes, err := c.child.StdinPipe(); err == nil && c.child.Start() == nil {
		c.notes = notes
	}
	return c
}

// begin announces a run. Without a child process, it writes to the test's log, which go test -v prints
// immediately.
func (c *crashReporter) begin(plan schedule) {
	command := replayCommand(c.t.Name(), plan)
	if c.notes == nil {
		if testing.Verbose() {
			c.t.Log(command)
		}
		return
	}
	_, _ = fmt.Fprintf(c.notes, "\ntestkit: the test binary exited while %s was running schedule %v\nTo replay it, run:\n\n\t%s\n",
		c.t.Name(), plan, command) // the search does not depend on the child
}

// stop ends the child process before it can print anything.
func (c *crashReporter) stop() {
	if c.notes != nil {
		_ = c.child.Process.Kill() // fails only if it has exited
		_ = c.child.Wait()         // reports the signal
	}
}
