package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A Grade is the entry for one exercise in the output of the report command.
type Grade struct {
	ID            string       `json:"id"`
	Title         string       `json:"title"`
	Level         string       `json:"level"`
	Solved        bool         `json:"solved"`
	Unjudged      bool         `json:"unjudged,omitempty"` // the run had no verdict; Problem explains why
	Passed        int          `json:"passed"`             // number of passing tests
	Tests         []GradedTest `json:"tests"`
	Problem       string       `json:"problem,omitempty"` // why the tests could not run to completion
	Misconception string       `json:"misconception,omitempty"`
	Tampered      []string     `json:"tampered,omitempty"` // modifications to the tests
	Hints         int          `json:"hints"`
	Runs          int          `json:"runs"`
	ActiveMinutes int          `json:"activeMinutes"`

	Exercise       *course.Exercise `json:"-"`
	RaceSkipReason string           `json:"-"` // see [suite.Result]
}

// A GradedTest is one test, or one stage of From scratch, in a [Grade].
type GradedTest struct {
	Name    string `json:"name"`
	Outcome string `json:"outcome"` // pass, fail, skip, unfinished; "" if it did not run
}

// Grade tests exercises together and records the outcomes. It shows note while the tests run.
func (rn *Runner) Grade(ctx context.Context, exercises []*course.Exercise, note string) ([]Grade, error) {
	before := map[*course.Exercise]learner.Fingerprints{}
	broken := map[*course.Exercise]*suite.Result{}
	unknown := map[*course.Exercise]bool{} // exercises whose generated code may be stale
	for _, e := range exercises {
		var err error
		if broken[e], err = rn.regenerate(ctx, e); err != nil {
			fmt.Fprintln(rn.term.Stderr, err)
			unknown[e] = true
		}
		if before[e], err = learner.TakeFingerprints(e); err != nil {
			return nil, err
		}
	}
	parts := rn.chooseParts(false, exercises...)
	results, err := rn.runTogether(ctx, exercises, parts, broken, note)
	if err != nil {
		return nil, err
	}
	p, err := rn.tracker.Store.Load()
	if err != nil && len(p.Exercises) > 0 {
		return nil, err
	}
	var all []Grade
	for _, r := range results {
		discardIfChanged(r, before[r.Exercise])
		v, err := rn.judgeWithParts(ctx, r, parts)
		if err != nil {
			return nil, err
		}
		g, err := gradeOf(v, p.Exercises[r.Exercise.ID])
		if err != nil {
			return nil, err
		}
		if unknown[r.Exercise] {
			g.Solved, g.Problem = false, "Failed to generate Go code from the .proto file."
		}
		if !g.Unjudged {
			rn.dropEarly(r.Exercise)
		}
		record := p.Exercises[g.ID]
		hadPass := record.Passed != "" || record.HasEarlyPass() || rn.HasPassedEarly(r.Exercise)
		if g.Solved || !g.Unjudged && hadPass {
			rn.recordGrade(v, g.Solved, before[r.Exercise])
			rn.WarnUnsaved(rn.Save(v))
		}
		all = append(all, g)
	}
	return all, nil
}

// runTogether tests exercises, and checks the passes for races. The results in broken, of failed code generation, replace those of the run.
func (rn *Runner) runTogether(ctx context.Context, exercises []*course.Exercise, parts partChoice,
	broken map[*course.Exercise]*suite.Result, note string,
) ([]*suite.Result, error) {
	if slices.ContainsFunc(exercises, func(e *course.Exercise) bool { return e.Judged }) {
		defer rn.term.ShowElapsed(ctx)()
	}
	rn.term.ShowStatus(note)
	results, err := rn.runSuite(ctx, exercises, suite.Options{Passed: parts, Lab: rn.ScratchOptions()})
	rn.term.EraseStatus()
	for i, r := range results {
		results[i] = cmp.Or(broken[r.Exercise], r) // r ran against stale generated code
	}
	if err == nil {
		err = rn.races(ctx, results, parts, raceNote(results))
	}
	return results, err
}

// judgeWithParts returns the verdict on r, after it has checked the parts that a pass requires.
func (rn *Runner) judgeWithParts(ctx context.Context, r *suite.Result, parts partChoice) (*report.Verdict, error) {
	if r.Solved() {
		if err := rn.checkRequiredParts(ctx, r, parts); err != nil {
			return nil, err
		}
	}
	modified, err := modifiedTests(r.Exercise)
	if err != nil {
		return nil, err
	}
	return rn.Judge(r, modified), nil
}

// recordGrade saves the outcome of v in the learner's progress.
func (rn *Runner) recordGrade(v *report.Verdict, solved bool, tested learner.Fingerprints) {
	rn.tracker.Update(v.Exercise, func(record *progress.Record) {
		record.Tests = tested.Tests
		if solved {
			recordPass(record, v, tested)
			record.Inputs = tested.Inputs
		} else {
			recordFailure(record, v, tested)
		}
	})
}

func gradeOf(v *report.Verdict, record progress.Record) (Grade, error) {
	e := v.Exercise
	g := Grade{Exercise: e, ID: e.ID, Title: e.Title, Level: string(e.Level), Passed: v.Count(),
		Hints: record.Hints, Runs: record.Runs, ActiveMinutes: int(record.Active.Minutes()), RaceSkipReason: v.RaceSkipReason}
	var err error
	if g.Tampered, err = checksum.Changes(e); err != nil {
		return g, err
	}
	g.Solved = v.Counts()
	for _, name := range e.Tests {
		outcome := ""
		if t := v.Test(name); t != nil {
			outcome = string(t.Ended)
		}
		g.Tests = append(g.Tests, GradedTest{name, outcome})
	}
	if e.Judged {
		g.Tests, g.Passed = gradeStages(v.Lab)
	}
	switch err := v.Unjudged(); {
	case err != nil:
		g.Unjudged, g.Problem = true, err.Error()
	case v.Kind == report.BuildsOnUnsolved:
		g.Problem = fmt.Sprintf("It runs %s, which has not passed.", v.Base)
	case v.Kind == report.Crashed:
		g.Problem = v.Crash.Message
	}
	if v.Misconception != nil {
		g.Misconception = v.Misconception.Misconception
	}
	return g, nil
}
