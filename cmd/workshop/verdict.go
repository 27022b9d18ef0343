package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// verdict is the latest result of an exercise's tests. The book reads it from .workshop/verdicts/ID.json,
// and its trace, if it has one, from ID.html.
type verdict struct {
	Passed  bool      `json:"passed"`
	Time    time.Time `json:"time"`
	Summary string    `json:"summary"` // one line
	Output  string    `json:"output"`  // the report as plain text, in at most maxVerdict bytes
}

const maxVerdict = 64_000

// saveVerdict saves r for the book. A pass counts only if the tests are intact. A failure to save is only a warning.
func (rn *runner) saveVerdict(r *suite.Result, intact bool) {
	if err := rn.writeVerdict(r, intact); err != nil {
		fmt.Fprintf(rn.term.stderr, "The book won't show this result: %v\n", err)
	}
}

func (rn *runner) writeVerdict(r *suite.Result, intact bool) error {
	report, err := rn.term.capture(func() error { return rn.printReport(r) })
	if err != nil {
		return err
	}
	text, err := json.Marshal(verdict{
		Passed:  r.Solved() && intact,
		Time:    time.Now().UTC(),
		Summary: summarize(r, intact),
		Output:  plainReport(report),
	})
	if err != nil {
		return err
	}
	base := verdictBase(r.Exercise)
	if err := copyTrace(r, base+".html"); err != nil { // first, because a new verdict makes the book load it
		return err
	}
	return atomicfile.Write(base+".json", text)
}

// removeVerdict removes e's verdict and its trace. A failure is only a warning.
func (rn *runner) removeVerdict(e *course.Exercise) {
	base := verdictBase(e)
	if err := errors.Join(removeIfPresent(base+".json"), removeIfPresent(base+".html")); err != nil {
		fmt.Fprintf(rn.term.stderr, "The book may still show an earlier result: %v\n", err)
	}
}

// verdictBase returns the path of e's verdict files, without an extension.
func verdictBase(e *course.Exercise) string {
	return e.Path(progress.Dir, "verdicts", e.ID)
}

// printReport prints r, and any changes to the tests that may explain it.
func (rn *runner) printReport(r *suite.Result) error {
	err := printResult(rn.term, r, rn.raceSkipReason)
	rn.printChanges(r)
	return err
}

// summarize describes r in a few words.
func summarize(r *suite.Result, intact bool) string {
	switch v := diagnose.Of(r); {
	case !intact:
		return "the tests were modified"
	case r.Solved():
		return passSummary(r)
	case len(r.Unsolved) > 0:
		return "builds on " + title(r.Unsolved[0])
	case v != nil:
		return v.Kind.Title()
	}
	return fmt.Sprintf("%d of %d tests pass", r.Count(), len(r.Exercise.Tests))
}

var terminalControl = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0b-\x1f\x7f]`)

// plainReport removes the escape sequences from report, and as much of its middle as exceeds maxVerdict.
func plainReport(report string) string {
	report = terminalControl.ReplaceAllString(report, "")
	if len(report) > maxVerdict {
		const gap = "\n…\n"
		const half = (maxVerdict - len(gap)) / 2
		report = report[:half] + gap + report[len(report)-half:]
	}
	return strings.ToValidUTF8(report, "")
}

// copyTrace copies the trace of r's failure to file. If there is no such trace, it removes file.
func copyTrace(r *suite.Result, file string) error {
	if t := tracedTest(r); t != nil && t.Ended != suite.Passed {
		if page, err := os.ReadFile(t.TraceFile); err == nil {
			return atomicfile.Write(file, page)
		}
	}
	return removeIfPresent(file)
}

func removeIfPresent(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
