package main

import (
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/trace"
)

// A seed fixes a simulation's faults, but not the choices of select or the order of goroutines. The same code may therefore fail
// differently, or pass, when it runs again, so the tool remembers the failure that the learner has seen.

const passedByChance = "This code failed earlier, and hasn't changed. The failure still counts as a bug. " +
	"Look for a race, or for a select that has several ready cases."

// recordSimulation remembers the failure that r's report shows, if it is that of a simulation and only the tested code can have caused it.
func recordSimulation(record *progress.Record, r *suite.Result, o suite.Options, tested fingerprints) {
	hasOtherInputs := len(r.Exercise.Parts) > 0 || o.Faults != ""
	if t := tracedTest(r); !hasOtherInputs && failedSimulation(t) && t.Ended != suite.Passed {
		record.Seen = progress.Failure{Code: tested.code, Inputs: tested.inputs, Test: t.Name, Page: filepath.Base(t.TraceFile)}
	}
}

// seenFailure returns the test in the latest recorded failure of e, or nil if the code has changed since. Its TraceFile is
// empty if the trace has been removed, or replaced by that of a pass.
func (rn *runner) seenFailure(e *course.Exercise) *suite.Test {
	p, _ := rn.tracker.store.Load() // without progress, nothing has been seen
	seen := p.Exercises[e.ID].Seen
	if seen.Test == "" {
		return nil
	}
	if now, err := takeFingerprints(e); err != nil || now.code != seen.Code || now.inputs != seen.Inputs {
		return nil
	}
	t := &suite.Test{Name: seen.Test, Ended: suite.Failed, TraceFile: rn.savedFile(filepath.Join("traces", filepath.Base(seen.Page)))}
	if page, err := trace.ReadFile(t.TraceFile); err != nil || page.Failure == nil {
		t.TraceFile = ""
	}
	return t
}

// A history is what earlier runs add to a result. It is read from several files, so read it once for a verdict.
type history struct {
	round roundStatus
	seen  *suite.Test // the failure that preceded a pass of the same code, or nil
}

func (rn *runner) historyOf(r *suite.Result) history {
	if r.Solved() {
		return history{seen: rn.seenFailure(r.Exercise)}
	}
	return history{round: roundStatusOf(r)}
}

// printHistory follows the report of r with h.
func (rn *runner) printHistory(r *suite.Result, h history) {
	h.round.printNotice(rn.term, r.Exercise)
	if h.seen != nil {
		rn.term.printf("\n%s\n", rn.term.wrap(passedByChance, ""))
		if h.seen.TraceFile != "" {
			rn.term.printf("Step through that failure: go tool workshop trace %s\n", r.Exercise.Name())
		}
	}
	rn.printChanges(r)
}
