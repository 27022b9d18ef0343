package report

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/trace"
)

// TracedTest returns a test that has a trace, or nil. It prefers the one whose report the test command
// shows, then the first failed one, then the first passing one.
func TracedTest(r *suite.Result) (passing *suite.Test) {
	if t := misconception.Evidence(r); t != nil && t.TraceFile != "" {
		return t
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

// FailedSimulation reports whether t has the trace of a seeded run that failed.
func FailedSimulation(t *suite.Test) bool {
	if t == nil || t.TraceFile == "" {
		return false
	}
	run, err := trace.ReadFile(t.TraceFile)
	return err == nil && run.Seed != 0 && run.Failure != nil
}

// PrintSimulation points to the trace of a failed simulation, unless shown is one. A test of a single
// function names a mistake best, but only a simulation shows what the mistake does to a whole system.
func PrintSimulation(term *terminal.Terminal, r *suite.Result, shown *suite.Test) {
	if FailedSimulation(shown) {
		return
	}
	for _, name := range slices.Backward(r.Exercise.Tests) { // later tests cover more
		// A TestLimitation demonstrates what even a correct solution can't prevent.
		if !strings.HasPrefix(name, "TestLimitation") && FailedSimulation(r.Test(name)) {
			term.Printf("Step through a simulation that fails too:\n  go tool workshop trace -run %s %s\n", name, r.Exercise.Name())
			return
		}
	}
}
