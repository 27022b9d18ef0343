package tooltest

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// PassingResult returns a result in which every test of e passes.
func PassingResult(e *course.Exercise) *suite.Result {
	r := &suite.Result{Exercise: e, Ended: suite.Passed}
	for _, name := range e.Tests {
		r.Tests = append(r.Tests, &suite.Test{Name: name, Ended: suite.Passed})
	}
	return r
}

// ResultInRound returns a result in which the rounds of e before round pass, and that one fails. If round is 0, the code doesn't compile.
func ResultInRound(e *course.Exercise, round int) *suite.Result {
	r := &suite.Result{Exercise: e, Ended: suite.Broken}
	for _, name := range e.Tests {
		if of := course.RoundOf(name); of > 0 && of <= round {
			r.Ended, r.Tests = suite.Failed, append(r.Tests, &suite.Test{Name: name, Ended: suite.Passed})
			if of == round {
				r.Tests[len(r.Tests)-1].Ended = suite.Failed
			}
		}
	}
	return r
}

// StagesWith returns a result of From scratch in which the named scenarios have the given outcomes.
// The stages after a failure are skipped.
func StagesWith(outcomes map[string]labproc.Outcome) *suite.Result {
	r := &suite.Result{Exercise: &course.Exercise{Title: "From scratch"}, Ended: suite.Passed, Lab: &scratch.Run{
		Options: scratch.Options{Command: "go tool workshop lab scratch", Consul: labproc.Fake},
		Server:  labproc.Server{Source: labproc.Fake},
	}}
	failedStage := len(scratch.Stages)
	for _, s := range scratch.Scenarios {
		result := scratch.Result{Scenario: s, Outcome: labproc.Passed, Summary: s.Success}
		if outcome, ok := outcomes[s.Name]; ok {
			result = scratch.Result{
				Scenario: s, Outcome: outcome, Summary: "summary of " + s.Name, Detail: "Detail of " + s.Name + ".", Question: s.Question,
				Trial: s.Name, Timeline: scratch.Timeline{{Text: "0.1s a call"}}, Member: "n2", Output: []string{"a log line"},
			}
		} else if s.Stage > failedStage {
			result.Outcome = labproc.Skipped
		}
		if result.Outcome == labproc.Failed {
			failedStage = s.Stage
		}
		if !result.Outcome.Passes() {
			r.Ended = suite.Failed
		}
		r.Lab.Results = append(r.Lab.Results, result)
	}
	return r
}
