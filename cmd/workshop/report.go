package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// graded is the report entry for one exercise.
type graded struct {
	ID            string       `json:"id"`
	Title         string       `json:"title"`
	Level         string       `json:"level"`
	Solved        bool         `json:"solved"`
	Unjudged      bool         `json:"unjudged,omitempty"` // the run had no verdict; Problem explains why
	Passed        int          `json:"passed"`             // number of passing tests
	Tests         []gradedTest `json:"tests"`
	Problem       string       `json:"problem,omitempty"` // why the tests could not run to completion
	Misconception string       `json:"misconception,omitempty"`
	Tampered      []string     `json:"tampered,omitempty"` // modifications to the tests
	Hints         int          `json:"hints"`
	Runs          int          `json:"runs"`
	ActiveMinutes int          `json:"activeMinutes"`

	exercise       *course.Exercise `json:"-"`
	RaceSkipReason string           `json:"-"` // see [suite.Result]
}

type gradedTest struct {
	Name    string `json:"name"`
	Outcome string `json:"outcome"` // pass, fail, skip, unfinished; "" if it did not run
}

// showReport runs the tests of all or the named exercises and prints the results as a table
// or as versioned JSON.
func showReport(ctx context.Context, a *app, args []string) error {
	var asJSON bool
	names, err := flags("report", args, func(f *flag.FlagSet) { f.BoolVar(&asJSON, "json", false, "print the report as JSON") })
	if err != nil {
		return err
	}
	exercises, err := selectExercises(a.course, names)
	if err != nil {
		return err
	}
	all, err := a.runner.grade(ctx, exercises, "Compiling and testing…")
	if err != nil {
		return err
	}
	if asJSON {
		encoder := json.NewEncoder(a.term.Out)
		encoder.SetIndent("", "  ")
		return encoder.Encode(struct {
			Version   int       `json:"version"`
			At        time.Time `json:"at"`
			Exercises []graded  `json:"exercises"`
		}{1, time.Now().UTC().Truncate(time.Second), all})
	}
	printGrades(a.term, all)
	return nil
}

// grade tests exercises together and records the outcomes. It shows note while the tests run.
func (rn *runner) grade(ctx context.Context, exercises []*course.Exercise, note string) ([]graded, error) {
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
	if slices.ContainsFunc(exercises, func(e *course.Exercise) bool { return e.Judged }) {
		defer rn.term.ShowElapsed(ctx)()
	}
	rn.term.ShowStatus(note)
	results, err := suite.Run(ctx, rn.course.Root, exercises, suite.Options{Passed: rn.tracker, Lab: rn.labOptions()})
	rn.term.EraseStatus()
	for i, r := range results {
		results[i] = cmp.Or(broken[r.Exercise], r) // r ran against stale generated code
	}
	if err == nil {
		err = rn.races(ctx, results)
	}
	if err != nil {
		return nil, err
	}
	p, err := rn.tracker.Store.Load()
	if err != nil && len(p.Exercises) > 0 {
		return nil, err
	}
	var all []graded
	for _, r := range results {
		if r.Solved() {
			if err := rn.checkRequiredParts(ctx, r); err != nil {
				return nil, err
			}
		}
		g, err := grade(r, p.Exercises[r.Exercise.ID])
		if err != nil {
			return nil, err
		}
		if unknown[r.Exercise] {
			g.Solved, g.Problem = false, "Failed to generate Go code from the .proto file."
		}
		if g.Solved || !g.Unjudged && p.Exercises[g.ID].Passed != "" {
			rn.recordGrade(r, g.Solved, before[r.Exercise])
			rn.saveVerdict(r, len(g.Tampered) == 0)
		}
		all = append(all, g)
	}
	return all, nil
}

// recordGrade saves the outcome of r in the learner's progress.
func (rn *runner) recordGrade(r *suite.Result, solved bool, tested learner.Fingerprints) {
	rn.tracker.Update(r.Exercise, func(record *progress.Record) {
		record.Tests = tested.Tests
		if solved {
			learner.RecordPass(record, r.Exercise, tested.Code, r.RaceSkipReason != "")
			record.Inputs = tested.Inputs
		} else {
			learner.RecordFailure(record, r)
		}
	})
}

func grade(r *suite.Result, record progress.Record) (graded, error) {
	e := r.Exercise
	g := graded{exercise: e, ID: e.ID, Title: e.Title, Level: string(e.Level), Passed: r.Count(),
		Hints: record.Hints, Runs: record.Runs, ActiveMinutes: int(record.Active.Minutes()), RaceSkipReason: r.RaceSkipReason}
	var err error
	if g.Tampered, err = checksum.Changes(e); err != nil {
		return g, err
	}
	g.Solved = r.Solved() && len(g.Tampered) == 0
	for _, name := range e.Tests {
		outcome := ""
		if t := r.Test(name); t != nil {
			outcome = string(t.Ended)
		}
		g.Tests = append(g.Tests, gradedTest{name, outcome})
	}
	if e.Judged {
		g.Tests, g.Passed = gradeStages(r.Lab)
	}
	if err := r.Unjudged(); err != nil {
		g.Unjudged, g.Problem = true, err.Error()
	} else if v := diagnose.Of(r); v != nil {
		g.Problem = v.Message
	} else if len(r.Unsolved) > 0 {
		g.Problem = fmt.Sprintf("It runs %s, which has not passed.", r.Unsolved[0].Title)
	}
	b, err := misconception.Match(r)
	if b != nil {
		g.Misconception = b.Misconception
	}
	return g, err
}

func printGrades(term *terminal.Terminal, all []graded) {
	solved, raceSkipReason := 0, ""
	term.Printf("%-15s %-8s %-7s %5s %5s  %s\n", "exercise", "state", "tests", "hints", "min", "note")
	for _, g := range all {
		raceSkipReason = cmp.Or(raceSkipReason, g.RaceSkipReason)
		state, remark := "failing", g.Misconception
		if g.Solved {
			state = "solved"
			solved++
		} else if g.Unjudged {
			state = "unjudged"
		}
		if g.Problem != "" {
			remark = g.Problem
		}
		if len(g.Tampered) > 0 {
			remark = "tests were modified"
		}
		term.Printf("%-15s %-8s %3d/%-3d %5d %5d  %s\n",
			g.Title, state, g.Passed, len(g.Tests), g.Hints, g.ActiveMinutes, remark)
	}
	term.Printf("%d of %d solved.\n", solved, len(all))
	if raceSkipReason != "" {
		term.Println(term.Wrap("Not checked for data races: "+raceSkipReason, ""))
	}
}
