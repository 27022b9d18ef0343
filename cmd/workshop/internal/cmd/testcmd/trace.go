package testcmd

import (
	"context"
	"errors"
	"flag"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/browse"
)

// Trace opens the trace of an exercise's failure in a browser. It runs the tests first, unless
// the learner has seen a simulation fail with the same code.
func Trace(ctx context.Context, a *cli.App, args []string) error {
	o, compare, open := suite.Options{Fresh: true}, true, true
	var parsed *flag.FlagSet
	names, err := cli.ParseFlags("trace", args, func(f *flag.FlagSet) {
		parsed = f
		f.StringVar(&o.Run, "run", "", "run only the tests that match this `pattern`, and show one even if it passes")
		f.Uint64Var(&o.Seed, "seed", 0, "run only this `seed`; 0 means each test's default seeds")
		f.BoolVar(&compare, "compare", compare, "include a run of the reference solution with the same seed; off if it is the answer")
		f.BoolVar(&open, "open", open, "open the trace in a browser")
	})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("trace", names)
	if err != nil {
		return err
	}
	if err := cli.RequireTests(e); err != nil {
		return err
	}
	o.Run, err = testPattern(e, o.Run)
	if err != nil {
		return err
	}
	v := report.Of(a.Course, &suite.Result{Exercise: e}, report.History{}) // of no run, if the learner has seen the failure
	t := a.Runner.SeenFailure(e)
	if t == nil || t.TraceFile == "" || o.Run != "" || o.Seed != 0 {
		o.Trace = o.Run != ""
		if v, err = a.Runner.Try(ctx, e, o); err != nil {
			return err
		}
		t = v.Traced
	} else if err := runner.RemoveReference(t.TraceFile); err != nil {
		return err
	}
	switch {
	case t == nil && v.Ended == suite.Passed:
		return fmt.Errorf("no test of %s failed; to see a passing test that has a timeline, name it with -run", e.Title)
	case t == nil:
		v.Print(a.Term)
		return errors.New("there is no trace, because the tests stopped before they recorded a step")
	}
	if compare && e.HasCode() && (!e.Puzzle || cli.WasGiven(parsed, "compare")) {
		if err := a.Runner.AddReference(ctx, e, t); err != nil {
			fmt.Fprintf(a.Term.Stderr, "The trace omits the reference solution: %v\n", err)
		}
	}
	v.PrintNews(a.Term)
	report.PrintParts(a.Term, v.Result)
	a.Term.Printf("%s\n%s\n", a.Term.Paint(terminal.Bold, report.PhraseOf(t.Name)), t.TraceFile)
	if !open || browse.Open(ctx, t.TraceFile) != nil {
		a.Term.Println("Open this file in a browser.")
	}
	v.PrintSimulation(a.Term, t)
	return ctx.Err()
}
