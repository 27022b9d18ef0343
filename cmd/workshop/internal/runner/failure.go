package runner

import (
	"os"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/trace"
)

// A seed fixes a simulation's faults, but not the choices of select or the order of goroutines. The same code may therefore fail
// differently, or pass, when it runs again, so the tool remembers the failure that the learner has seen.

// recordSimulation remembers the failure that v's report shows, if it is that of a simulation and only the tested code can have caused it.
func (rn *Runner) recordSimulation(record *progress.Record, v *report.Verdict, o suite.Options, tested learner.Fingerprints) {
	t, hasOtherInputs := v.SeededFailure(), len(v.Exercise.Parts) > 0 || o.Faults != ""
	if t == nil || hasOtherInputs {
		record.Seen.Page = "" // the learner has now seen another failure
		return
	}
	record.Seen = progress.Failure{Code: tested.Code, Inputs: tested.Inputs, Test: t.Name, Page: filepath.Base(t.TraceFile)}
	page, err := os.ReadFile(t.TraceFile)
	if err != nil || atomicfile.Write(rn.seenTrace(record.Seen), page) != nil {
		record.Seen.Page = "" // the trace command then runs the tests again
	}
}

// seenTrace returns the path of the copy of f's trace. The original is replaced when its test runs again.
func (rn *Runner) seenTrace(f progress.Failure) string {
	return rn.savedFile(filepath.Join("traces", "seen", filepath.Base(f.Page)))
}

// SeenFailure returns the test in the latest recorded failure of e, or nil if the code has changed since.
func (rn *Runner) SeenFailure(e *course.Exercise) *suite.Test {
	p, _ := rn.tracker.Store.Load() // without progress, nothing has been seen
	seen := p.Exercises[e.ID].Seen
	if seen.Test == "" {
		return nil
	}
	now, err := learner.TakeFingerprints(e)
	if err != nil {
		return nil
	}
	return rn.failedTest(seen, now)
}

// earlierFailure returns the test in seen if it passes in r, which ran the same code, or else nil.
func (rn *Runner) earlierFailure(r *suite.Result, seen progress.Failure, tested learner.Fingerprints) *suite.Test {
	if t := r.Test(seen.Test); t == nil || t.Ended != suite.Passed {
		return nil
	}
	return rn.failedTest(seen, tested)
}

// failedTest returns the test in f, or nil if it didn't run the code in now. Its TraceFile is
// empty if it left no trace, or that has been removed.
func (rn *Runner) failedTest(f progress.Failure, now learner.Fingerprints) *suite.Test {
	if now.Code != f.Code || now.Inputs != f.Inputs {
		return nil
	}
	t := &suite.Test{Name: f.Test, Ended: suite.Failed, TraceFile: rn.seenTrace(f)}
	if _, err := trace.ReadFile(t.TraceFile); err != nil {
		t.TraceFile = ""
	}
	return t
}

// PrintLuckNotices prints the luck notice of each run so far. It ends every command, so it doesn't matter which one ran the tests.
func (rn *Runner) PrintLuckNotices() {
	for _, v := range rn.lucky {
		v.PrintLuckNotice(rn.term)
	}
}

// DropLuckNotices discards the notices of the runs so far, for a command that has shown them itself.
func (rn *Runner) DropLuckNotices() { rn.lucky = nil }
