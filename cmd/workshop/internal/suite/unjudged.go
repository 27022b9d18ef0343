package suite

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// UnjudgedError reports a run that shows neither that an exercise is solved nor that it isn't.
type UnjudgedError struct {
	ID     string // of the exercise
	Title  string
	Reason string // a clause
	Remedy string // what to do before the next run, in the imperative, or ""
}

func (e *UnjudgedError) Error() string {
	steps := "run the tests again"
	if e.Remedy != "" {
		steps = e.Remedy + " and " + steps
	}
	return fmt.Sprintf("no verdict on %s, because %s; nothing was recorded, so %s", e.Title, e.Reason, steps)
}

// Discard makes r a run without a verdict, whatever its tests did. See [UnjudgedError] for reason and remedy.
func (r *Result) Discard(reason, remedy string) {
	r.Ended = Failed
	r.noVerdict = &UnjudgedError{ID: r.Exercise.ID, Title: r.Exercise.Title, Reason: reason, Remedy: remedy}
}

// Unjudged returns an [*UnjudgedError] if r was discarded, or if the machine, rather than the code, may have made the run fail.
// If the exercise's lab could not run, it returns the lab's error.
func (r *Result) Unjudged() error {
	if r.Ended != Failed || r.noVerdict != nil {
		return r.noVerdict
	}
	if cause := r.startError(); cause != "" {
		return &UnjudgedError{
			ID: r.Exercise.ID, Title: r.Exercise.Title,
			Reason: "Go could not start the test program in its temporary directory (" + cause + ")",
			Remedy: "set GOTMPDIR to a directory in which programs may run",
		}
	}

	lines, reason := slices.Clone(r.Output), ""
	if r.Lab != nil && r.Lab.Featured().Outcome == labproc.Unjudged {
		reason = r.Lab.Featured().Detail
	}
	for _, t := range r.Tests {
		lines = append(lines, t.Output...)
		if t.unjudged != "" && r.First() == nil {
			reason = t.unjudged
		}
	}
	for _, line := range lines {
		switch {
		case strings.HasPrefix(line, "panic: test timed out"), strings.HasPrefix(line, "*** Test killed"):
			reason = "the tests got too little CPU time to finish"
		case line == "signal: killed" && reason == "":
			reason = "the tests were killed, perhaps because your code or another program used up the memory"
		}
	}
	if reason == "" {
		return nil
	}
	return &UnjudgedError{ID: r.Exercise.ID, Title: r.Exercise.Title, Reason: reason, Remedy: "close other programs"}
}

// startFailure matches the go command's report of a program that the system refuses to run, as on a noexec mount.
var startFailure = regexp.MustCompile(`^fork/exec .*\.test(?:\.exe)?: (.+)$`)

// startError returns why the test program could not be started, or "" if it was.
func (r *Result) startError() string {
	for _, line := range r.Output {
		if m := startFailure.FindStringSubmatch(line); m != nil && len(r.Tests) == 0 {
			return m[1]
		}
	}
	return ""
}
