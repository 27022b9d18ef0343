package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// test runs the tests of an exercise or a chapter once.
func test(ctx context.Context, a *app, args []string) error {
	var o suite.Options
	names, err := flags("test", args, func(f *flag.FlagSet) {
		f.BoolVar(&o.Race, "race", false, "use the race detector right away, instead of only after the tests pass")
		f.StringVar(&o.Run, "run", "", "run only the tests that match this `pattern`")
		f.IntVar(&o.Seeds, "seeds", 0, "number of `seeds` to run; 0 means each test's default")
	})
	if err != nil {
		return err
	}
	if o.Seeds < 0 {
		return &usageError{"-seeds must not be negative; 0 means each test's default"}
	}
	if c := a.course.Chapter(strings.Join(names, " ")); c != nil {
		return a.testChapter(ctx, c, o)
	}
	e, err := a.one("test", names)
	if err != nil {
		return err
	}
	if err := matches(e, o.Run); err != nil {
		return err
	}
	r, err := a.try(ctx, e, o)
	if err != nil {
		return err
	}
	a.notifyRoom(ctx, r)
	if err := a.result(r); err != nil {
		return err
	}
	if !r.Solved() {
		return errFailed
	}
	if err := a.recheckStages(ctx, e); err != nil {
		return err
	}
	return a.solved(e)
}

// try runs an exercise's tests and records the attempt, marking the exercise as passed if
// it is solved.
func (a *app) try(ctx context.Context, e *course.Exercise, o suite.Options) (*suite.Result, error) {
	whole, err := a.untouched(e)
	if err != nil {
		return nil, err
	}
	return a.attempt(ctx, e, o, whole, func(*suite.Result) bool { return true })
}

// attempt is like try, but does not check for modified tests, and counts the run as work on
// e only if counts returns true. A pass is recorded only if the tests are intact.
func (a *app) attempt(ctx context.Context, e *course.Exercise, o suite.Options, intact bool,
	counts func(*suite.Result) bool,
) (*suite.Result, error) {
	if broken, err := a.generated(ctx, e); broken != nil || err != nil {
		return broken, err
	}
	before, err := progress.Fingerprint(e)
	if err != nil {
		return nil, err
	}
	tests, err := progress.TestsFingerprint(e)
	if err != nil {
		return nil, err
	}
	o.Width = a.width
	a.room.Begin(ctx)
	a.note(fmt.Sprintf("Compiling and testing %s (%.0f s timeout)…", title(e), suite.Timeout(e).Seconds()))
	results, err := suite.Run(ctx, a.course.Root, []*course.Exercise{e}, o)
	a.erase()
	if a.raceSkipReason = ""; err == nil && o.Seed == 0 && !o.Race {
		err = a.races(ctx, results)
	}
	if err != nil {
		return nil, err
	}
	r := results[0]
	if err := a.steps(ctx, r, o); err != nil {
		return nil, err
	}
	if !counts(r) {
		return r, nil
	}
	a.update(e, func(record *progress.Record) {
		record.Runs++
		record.Tests = tests
		if r.Solved() && intact && o.Seed == 0 {
			record.Passed, record.RaceUnchecked = before, a.raceSkipReason != ""
		} else if r.Ended != suite.Passed && e.IsStage() {
			record.Passed = ""
		}
	})
	return r, nil
}

// matches returns a usage error if pattern matches none of e's tests.
func matches(e *course.Exercise, pattern string) error {
	match, err := regexp.Compile(pattern)
	if err != nil {
		return &usageError{fmt.Sprintf("-run: %v", err)}
	}
	if !slices.ContainsFunc(e.Tests, match.MatchString) {
		return &usageError{fmt.Sprintf("no test in %s matches %q; the tests are %s", e.ID, pattern, strings.Join(e.Tests, ", "))}
	}
	return nil
}

// untouched reports whether e's tests are unmodified, and prints a warning if they are
// not.
func (a *app) untouched(e *course.Exercise) (bool, error) {
	broken, err := checksum.Changes(e)
	if err != nil || len(broken) == 0 {
		return err == nil, err
	}
	var added []string // git checkout does not remove added files
	for _, fault := range broken {
		if name, ok := strings.CutSuffix(fault, " was added"); ok {
			added = append(added, name)
		}
	}
	text := fmt.Sprintf("In %s, %s. A passing result won't count until the tests are restored.", e.TestDir(), strings.Join(broken, ", "))
	if len(added) > 0 {
		text += fmt.Sprintf(" Move %s elsewhere.", strings.Join(added, ", "))
	}
	if len(added) < len(broken) {
		text += fmt.Sprintf(" Run \"git checkout %s\" to restore them.", e.TestDir())
	}
	fmt.Fprintf(a.out, "%s\n\n", a.wrap(text, ""))
	return false, nil
}

// solved prints the limitations of a solved exercise and introduces the next one.
func (a *app) solved(e *course.Exercise) error {
	a.printLimitations(e)
	following, err := a.current()
	if err != nil || following == e {
		return err
	}
	p, err := a.progress()
	if err != nil {
		return err
	}
	fmt.Fprintln(a.out)
	if s, err := a.state(following, p); err != nil || s == passed {
		a.printCompletion()
		return err
	}
	a.announce(following)
	return nil
}

// printLimitations prints what an exercise does not guarantee, and the commands for comparing
// solutions.
func (a *app) printLimitations(e *course.Exercise) {
	text, err := os.ReadFile(e.Path(e.TextDir(), "README.md"))
	if err == nil {
		if not := section(string(text), "## What this does not guarantee"); not != "" {
			fmt.Fprintf(a.out, "\nWhat this does not guarantee:\n%s\n", a.wrap(not, "  "))
		}
	}
	if e.HasCode() {
		fmt.Fprintf(a.out, "\nCompare with the reference solution: go tool workshop diff %s\n", e.ID)
		fmt.Fprintf(a.out, "Read the reference solution:         %s\n", mainFile(e, e.SolutionDir()))
	}
	if e.HasCostMetrics() {
		fmt.Fprintf(a.out, "See your solution's cost metrics:    go tool workshop price %s\n", e.ID)
	}
}

// replay runs one seed and prints the full traces of the tests that -run selects or, by
// default, of the examples.
func replay(ctx context.Context, a *app, args []string) error {
	o := suite.Options{Trace: true, Fresh: true}
	rest, err := flags("replay", args, func(f *flag.FlagSet) {
		f.StringVar(&o.Run, "run", "", "show the tests that match this `pattern`; the default is the first failure, "+
			"or else the exercise's limitation")
		f.StringVar(&o.Faults, "schedule", "", "schedule of `faults` for 5.4 to replay (default $SCHEDULE)")
	})
	if err != nil {
		return err
	}
	if len(rest) == 0 {
		return &usageError{"replay needs a seed from a test failure and, optionally, an exercise: go tool workshop replay 42 4.6"}
	}
	if o.Seed, err = strconv.ParseUint(rest[0], 10, 32); err != nil || o.Seed == 0 {
		return &usageError{fmt.Sprintf("invalid seed %q; the seed is a positive integer and comes first: go tool "+
			"workshop replay 1 4.1", rest[0])}
	}
	e, err := a.one("replay", rest[1:])
	if err != nil {
		return err
	}
	if err := matches(e, o.Run); err != nil {
		return err
	}
	r, err := a.try(ctx, e, o)
	if err != nil {
		return err
	}
	told, shown := 0, r.Tests
	if o.Run == "" {
		shown = examples(r)
	}
	for _, t := range shown {
		if text := strings.TrimSpace(strings.Join(t.Output, "\n")); text != "" {
			fmt.Fprintf(a.out, "%s\n%s\n\n", a.paint(bold, words(t.Name)), strings.Join(t.Output, "\n"))
			told++
		}
	}
	if told == 0 {
		if err := a.result(r); err != nil {
			return err
		}
	}
	if r.Ended != suite.Passed {
		return errFailed
	}
	return nil
}

// examples returns the first failing test of r, or else the tests that demonstrate a
// limitation. If there are none, it returns all tests.
func examples(r *suite.Result) []*suite.Test {
	if first := r.First(); first != nil {
		return []*suite.Test{first}
	}
	limitations := slices.DeleteFunc(slices.Clone(r.Tests), func(t *suite.Test) bool {
		return !strings.HasPrefix(t.Name, "TestLimitation")
	})
	if len(limitations) == 0 {
		return r.Tests
	}
	return limitations
}
