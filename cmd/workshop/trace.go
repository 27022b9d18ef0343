package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"

	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// showTrace opens the trace of an exercise's failure in a browser. It runs the tests first, unless
// the learner has seen a simulation fail with the same code.
func showTrace(ctx context.Context, a *app, args []string) error {
	o, compare, open := suite.Options{Fresh: true}, true, true
	var parsed *flag.FlagSet
	names, err := flags("trace", args, func(f *flag.FlagSet) {
		parsed = f
		f.StringVar(&o.Run, "run", "", "run only the tests that match this `pattern`, and show one even if it passes")
		f.Uint64Var(&o.Seed, "seed", 0, "run only this `seed`; 0 means each test's default seeds")
		f.BoolVar(&compare, "compare", compare, "include a run of the reference solution with the same seed; off in part 2 of chapter 4")
		f.BoolVar(&open, "open", open, "open the trace in a browser")
	})
	if err != nil {
		return err
	}
	e, err := a.one("trace", names)
	if err != nil {
		return err
	}
	if err := needsTests(e); err != nil {
		return err
	}
	o.Run, err = testPattern(e, o.Run)
	if err != nil {
		return err
	}
	r, t := &suite.Result{Exercise: e}, a.runner.SeenFailure(e)
	if t == nil || t.TraceFile == "" || o.Run != "" || o.Seed != 0 {
		o.Trace = o.Run != ""
		if r, err = a.runner.Try(ctx, e, o); err != nil {
			return err
		}
		t = report.TracedTest(r)
	} else if err := runner.RemoveReference(t.TraceFile); err != nil {
		return err
	}
	switch {
	case t == nil && r.Ended == suite.Passed:
		return fmt.Errorf("no test of %s failed; to see a passing test that has a timeline, name it with -run", e.Title)
	case t == nil:
		return errors.Join(report.PrintResult(a.term, r, report.RoundStatusOf(r)),
			errors.New("there is no trace, because the tests stopped before they recorded a step"))
	}
	if compare && e.HasCode() && (!e.Puzzle || wasGiven(parsed, "compare")) {
		if err := a.runner.AddReference(ctx, e, t); err != nil {
			fmt.Fprintf(a.term.Stderr, "The trace omits the reference solution: %v\n", err)
		}
	}
	report.RoundStatusOf(r).PrintNews(a.term)
	report.PrintParts(a.term, r)
	a.term.Printf("%s\n%s\n", a.term.Paint(terminal.Bold, report.PhraseOf(t.Name)), t.TraceFile)
	if !open || browse(ctx, t.TraceFile) != nil {
		a.term.Println("Open this file in a browser.")
	}
	report.PrintSimulation(a.term, r, t)
	return ctx.Err()
}

// wasGiven reports whether the command line has the named flag.
func wasGiven(flags *flag.FlagSet, name string) (given bool) {
	flags.Visit(func(f *flag.Flag) { given = given || f.Name == name })
	return given
}

// browse opens file in $BROWSER, or else in the default browser. It does not wait for the browser.
func browse(ctx context.Context, file string) error {
	command := []string{"xdg-open"}
	switch {
	case os.Getenv("BROWSER") != "":
		command = []string{os.Getenv("BROWSER")}
	case runtime.GOOS == "darwin":
		command = []string{"open"}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	return exec.CommandContext(context.WithoutCancel(ctx), command[0], append(command[1:], file)...).Start()
}
