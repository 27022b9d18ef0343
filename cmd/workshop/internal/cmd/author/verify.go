package author

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/selfcheck"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// verify checks the workshop's own exercises, running the checks selected by flags or, by
// default, all but the slow ones. It is meant for authors and CI, and ignores the
// learner's code.
func verify(ctx context.Context, a *cli.App, args []string) error {
	p := &selfcheck.Checker{Course: a.Course, Logf: func(format string, args ...any) { a.Term.Printf("      "+format+"\n", args...) }}
	chosen := map[string]*bool{}
	names, err := cli.ParseFlags("verify", args, func(f *flag.FlagSet) {
		for _, one := range p.All() {
			chosen[one.Name] = f.Bool(one.Name, false, one.Property)
		}
		f.IntVar(&p.Seeds, "seeds", 0, "number of `seeds` to run per test; 0 means each test's default")
		f.BoolVar(&p.Race, "race", false, "run solutions with the race detector")
		f.BoolVar(&p.Short, "short", false, "shorten the tests of the reference solutions, as the learner's check for data races does")
		f.IntVar(&p.Traces, "times", 0, "compare the traces of `n` runs of one seed; 0 means 20")
		f.IntVar(&p.Sample.OneIn, "sample", 1,
			"try only one in `n` mutants and incorrect and alternative solutions; -turn selects which")
		f.IntVar(&p.Sample.Turn, "turn", 0, "run `number`, which selects the sample and the seeds")
		f.BoolVar(&p.Load, "load", false, "compare traces under full CPU load")
	})
	if err != nil {
		return err
	}
	exercises, err := cli.SelectExercises(a.Course, names)
	if err != nil {
		return err
	}
	p.Select(exercises)
	some := false
	for _, yes := range chosen {
		some = some || *yes
	}
	red := false
	for _, one := range p.All() {
		hasNothingToRun := len(p.Exercises) == 0 && one.Name != "texts" // a lab judges all that were selected
		if some && !*chosen[one.Name] || !some && one.Slow || hasNothingToRun {
			continue
		}
		ok, err := runCheck(ctx, a.Term, one)
		if err != nil {
			return err
		}
		red = red || !ok
	}
	if red {
		return cli.ErrFailed
	}
	return nil
}

// runCheck runs one check, prints its result, and reports whether it passed.
func runCheck(ctx context.Context, term *terminal.Terminal, one selfcheck.Check) (ok bool, err error) {
	began := time.Now()
	found, err := one.Run(ctx)
	if err != nil {
		return false, fmt.Errorf("%s: %w", one.Name, err)
	}
	took := time.Since(began).Round(100 * time.Millisecond)
	if len(found.Problems) == 0 {
		term.Printf("ok    %-10s %s (%v)\n", one.Name, found.Summary, took)
		return true, nil
	}
	term.Printf("FAIL  %-10s expected: %s (%v)\n", one.Name, one.Property, took)
	for _, fault := range found.Problems {
		term.Printf("      %s\n", strings.ReplaceAll(fault, "\n", "\n      "))
	}
	return false, nil
}
