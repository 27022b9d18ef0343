package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// learnerFrame matches a place in an exercise, in a stack trace.
var learnerFrame = regexp.MustCompile(`chapters/chapter4/0?(\d+)_\w+/[^/]+\.go:\d+`)

// crashReport matches the first line of the runtime's report, which may follow an unfinished line of other output.
var crashReport = regexp.MustCompile(`(panic|fatal error): .*`)

// An ending collects the evidence of why a member's process ended.
type ending struct {
	hang     string // the watchdog's report
	crash    string // the first line of a panic or a fatal error
	place    string // the innermost frame of the learner's code after either of those
	exercise string // that place is in
	lastLine string
}

// read takes note of a line of output.
func (e *ending) read(line string) {
	e.lastLine = line
	if !e.begun() {
		e.crash = crashReport.FindString(line)
	}
	if !e.begun() || e.place != "" {
		return
	}
	if frame := learnerFrame.FindStringSubmatch(line); frame != nil {
		e.place = frame[0]
		e.exercise = "4." + frame[1]
	}
}

// begun reports whether the process is printing its stacks.
func (e *ending) begun() bool { return e.hang != "" || e.crash != "" }

// explain returns a [*fatal] if the learner's code ended the named member, and otherwise a plain error.
// The status is the result of waiting for the process.
func (e *ending) explain(name string, status error) error {
	exit, _ := errors.AsType[*exec.ExitError](status)
	signaled := exit != nil && !exit.Exited()
	tasks := []wallet.Task{{Exercise: e.exercise}}
	switch {
	case e.place != "" && e.hang != "":
		return &fatal{
			Harm: wallet.Hangs, Summary: "hangs at " + path.Base(e.place), Tasks: tasks,
			Detail: fmt.Sprintf("%s on %s. It is at %s.", e.hang, name, e.place),
		}
	case e.place != "":
		return &fatal{
			Harm: wallet.Crashes, Summary: "panics at " + path.Base(e.place), Tasks: tasks,
			Detail: fmt.Sprintf("%s crashed at %s with %.200q.", name, e.place, e.crash),
		}
	case e.begun():
		return fmt.Errorf("%s failed outside your code with %.200q", name, e.hang+e.crash)
	case signaled:
		return fmt.Errorf("something other than the lab ended %s (%w)", name, status)
	}
	return &fatal{
		Harm: wallet.Crashes, Summary: "exits", Tasks: loggedBy(e.lastLine),
		Detail: fmt.Sprintf("%s exited, and its last output was %.200q. Look for os.Exit or log.Fatal in your code.", name, e.lastLine),
	}
}

// loggedBy returns the exercise that wrote a line with package log, or nil if that is unknown.
func loggedBy(line string) []wallet.Task {
	file, _, _ := strings.Cut(line, ":")
	return map[string][]wallet.Task{
		"placement.go": {{Exercise: wallet.PlacementExercise}},
		"lease.go":     {{Exercise: wallet.LeaseExercise}},
		"wallet.go":    {{Exercise: wallet.WalletExercise}},
		"balance.go":   {{Exercise: wallet.MemberExercise}},
	}[file]
}

// A fatal is a finding that ends a scenario.
type fatal wallet.Finding

func (f *fatal) Error() string { return f.Detail }
