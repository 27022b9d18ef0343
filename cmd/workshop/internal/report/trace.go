package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/trace"
)

// tracedTest returns a test that has a trace, or nil. It prefers the explained one, then the first failed one, then the first passing one.
func tracedTest(r *suite.Result, explained *suite.Test) (passing *suite.Test) {
	if explained != nil && explained.TraceFile != "" {
		return explained
	}
	for _, name := range r.Exercise.Tests {
		switch t := r.Test(name); {
		case t == nil || t.TraceFile == "":
		case t.Ended != suite.Passed:
			return t
		case passing == nil:
			passing = t
		}
	}
	return passing
}

// HasFailureTrace reports whether v.Traced is a failure that is worth stepping through.
func (v *Verdict) HasFailureTrace() bool {
	return v.Traced != nil && v.Traced.Ended != suite.Passed && !v.stoppedAtStub
}

func (v *Verdict) traceCommand(term *terminal.Terminal) string {
	return term.Suggest(terminal.TraceKey, "go tool workshop trace "+v.Exercise.Name())
}

// SeededFailure returns the simulation whose failure or crash the report shows, or nil. A timeout may be due to the machine.
func (v *Verdict) SeededFailure() *suite.Test {
	if crash := v.Crash; crash != nil && crash.In != nil && crash.In.Seed != 0 && !crash.TimedOut {
		return crash.In
	}
	if failedSimulation(v.Traced) && v.Traced.Ended != suite.Passed {
		return v.Traced
	}
	return nil
}

// failedSimulation reports whether t has the trace of a seeded run that failed.
func failedSimulation(t *suite.Test) bool {
	if t == nil || t.TraceFile == "" {
		return false
	}
	run, err := trace.ReadFile(t.TraceFile)
	return err == nil && run.Seed != 0 && run.Failure != nil
}

// PrintSimulation points to the trace of a failed simulation, unless shown is one. A test of a single
// function names a mistake best, but only a simulation shows what the mistake does to a whole system.
func (v *Verdict) PrintSimulation(term *terminal.Terminal, shown *suite.Test) {
	p := &page{term: term}
	v.addSimulation(p, shown)
	p.print()
}

func (v *Verdict) addSimulation(p *page, shown *suite.Test) {
	if failedSimulation(shown) {
		return
	}
	for _, name := range slices.Backward(v.Exercise.Tests) { // later tests cover more
		// A TestLimitation demonstrates what even a correct solution can't prevent.
		if !strings.HasPrefix(name, "TestLimitation") && failedSimulation(v.Test(name)) {
			command := p.term.Suggest(terminal.SimulationKey, fmt.Sprintf("go tool workshop trace -run %s %s", name, v.Exercise.Name()))
			p.add(row{text: "Step through a simulation that fails too:\n  " + command, rank: optional})
			return
		}
	}
}
