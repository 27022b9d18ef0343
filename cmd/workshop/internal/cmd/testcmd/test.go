package testcmd

import (
	"context"
	"flag"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Test runs the tests of an exercise or a chapter once.
func Test(ctx context.Context, a *cli.App, args []string) error {
	var o suite.Options
	names, err := cli.ParseFlags("test", args, func(f *flag.FlagSet) {
		f.BoolVar(&o.Race, "race", false, "use the race detector right away, instead of only after the tests pass")
		f.StringVar(&o.Run, "run", "", "run only the tests that match this `pattern`")
		f.IntVar(&o.Seeds, "seeds", 0, "number of `seeds` to run; 0 means each test's default")
	})
	if err != nil {
		return err
	}
	if o.Seeds < 0 {
		return cli.Usagef("-seeds must not be negative; 0 means each test's default")
	}
	if c := a.Course.Chapter(strings.Join(names, " ")); c != nil {
		return testChapter(ctx, a, c, o)
	}
	e, err := a.OneExercise("test", names)
	if err != nil {
		return err
	}
	o.Run, err = testPattern(e, o.Run)
	if err != nil {
		return err
	}
	a.Tracker.MoveTo(e)
	v, err := a.Runner.Try(ctx, e, o)
	if err != nil {
		return err
	}
	a.NotifyRoom(ctx, v)
	switch {
	case v.Lab != nil && v.Kind == report.Passed:
		return guide.PrintPassedStages(a, v)
	case v.Lab != nil:
		v.PrintFailedStage(a.Term)
		return cli.ErrFailed
	}

	v.Print(a.Term)
	v.RepeatRound(a.Term)
	if v.Kind == report.SelectedPassed {
		return nil
	}
	if v.Kind != report.Passed {
		return cli.ErrFailed
	}
	if err := recheckStages(ctx, a, e); err != nil {
		return err
	}
	return guide.PrintSolved(a, e)
}

// testPattern turns the value of -run into a pattern for go test. The value is such a pattern already, or part of a test's
// name as the screen shows it. It is a usage error if it selects none of e's tests.
func testPattern(e *course.Exercise, value string) (string, error) {
	if value == "" {
		return "", nil
	}
	if err := cli.RequireTests(e); err != nil {
		return "", err
	}

	top, _, _ := strings.Cut(value, "/") // the rest selects subtests
	pattern, err := regexp.Compile(top)
	if err != nil {
		return "", cli.Usagef("-run: %v", err)
	}
	if slices.ContainsFunc(e.Tests, pattern.MatchString) {
		return value, nil
	}

	var named []string
	for _, name := range e.Tests {
		if strings.Contains(strings.ToLower(report.PhraseOf(name)), strings.ToLower(value)) {
			named = append(named, name)
		}
	}
	if len(named) == 0 {
		return "", cli.Usagef("no test in %s matches %q; the tests are %s", e.Title, value, strings.Join(e.Tests, ", "))
	}
	return "^(" + strings.Join(named, "|") + ")$", nil
}

// Replay runs one seed and prints the full traces of the tests that -run selects or, by
// default, of the examples.
func Replay(ctx context.Context, a *cli.App, args []string) error {
	o := suite.Options{Trace: true, Fresh: true}
	rest, err := cli.ParseFlags("replay", args, func(f *flag.FlagSet) {
		f.StringVar(&o.Run, "run", "", "show the tests that match this `pattern`; the default is the first failure, "+
			"or else the exercise's limitation")
		f.StringVar(&o.Faults, "schedule", "", "schedule of `faults` for the nemesis exercise to replay (default $SCHEDULE)")
	})
	if err != nil {
		return err
	}
	if len(rest) == 0 {
		return cli.Usagef("replay needs a seed from a test failure and, optionally, an exercise: go tool workshop replay 42 failover")
	}
	if o.Seed, err = strconv.ParseUint(rest[0], 10, 32); err != nil || o.Seed == 0 {
		return cli.Usagef("invalid seed %q; the seed is a positive integer and comes first: go tool "+
			"workshop replay 1 kinds", rest[0])
	}
	e, err := a.OneExercise("replay", rest[1:])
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
	v, err := a.Runner.Try(ctx, e, o)
	if err != nil {
		return err
	}
	told, shown := 0, v.Tests
	if o.Run == "" {
		shown = examples(v)
	}
	for _, t := range shown {
		if text := strings.TrimSpace(strings.Join(t.Output, "\n")); text != "" {
			if told == 0 {
				report.PrintParts(a.Term, v.Result)
			}
			v.PrintOutput(a.Term, t)
			a.Term.Println()
			told++
		}
	}
	if told == 0 {
		v.Print(a.Term)
	}
	if v.Ended != suite.Passed {
		return cli.ErrFailed
	}
	return nil
}

// examples returns the test that best explains the failures in v, or else the tests that demonstrate a
// limitation. If there are none, it returns all tests.
func examples(v *report.Verdict) []*suite.Test {
	if v.Failure != nil {
		return []*suite.Test{v.Failure}
	}
	limitations := slices.DeleteFunc(slices.Clone(v.Tests), func(t *suite.Test) bool {
		return !strings.HasPrefix(t.Name, "TestLimitation")
	})
	if len(limitations) == 0 {
		return v.Tests
	}
	return limitations
}

// recheckStages reruns the unchecked stages before e. It reports those that fail and returns cli.ErrFailed if there are any.
func recheckStages(ctx context.Context, a *cli.App, e *course.Exercise) error {
	earlier := a.Tracker.UncheckedStages(e)
	if len(earlier) == 0 {
		return nil
	}
	all, err := a.Runner.Grade(ctx, earlier, "Rechecking the earlier stages…")
	for _, g := range all {
		if g.Unjudged {
			a.Term.Println(a.Term.Wrap(g.Problem, ""))
			err = cli.ErrFailed
		} else if !g.Solved {
			a.Term.Printf("The earlier stage %s fails. Run: go tool workshop test %s\n",
				a.Term.Paint(terminal.Red, g.Exercise.Title), g.Exercise.Name())
			err = cli.ErrFailed
		}
	}
	return err
}
