package selfcheck

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// order checks that solving the exercises in order makes them pass in order. At each step
// it tests only the exercise just solved and the next one, since other steps cover the
// rest.
func (p *Checker) order(ctx context.Context) (Result, error) {
	var f Result
	all := p.independent()
	for k := range len(all) + 1 {
		solved := map[*course.Exercise]bool{}
		for _, e := range all[:k] {
			solved[e] = true
		}
		around := all[max(k-1, 0):min(k+1, len(all))]
		if err := p.exactly(ctx, &f, around, solved, fmt.Sprintf("after solving the first %d", k)); err != nil {
			return f, err
		}
	}
	f.Summary = fmt.Sprintf("%s passed in order", plural(len(all), "exercise"))
	return f, nil
}

// alone checks that no exercise depends on another exercise's solution.
func (p *Checker) alone(ctx context.Context) (Result, error) {
	var f Result
	all := p.independent()
	for _, e := range all {
		if err := p.exactly(ctx, &f, []*course.Exercise{e}, map[*course.Exercise]bool{e: true}, "with "+e.ID+" alone"); err != nil {
			return f, err
		}
	}
	f.Summary = fmt.Sprintf("%s passed independently", plural(len(all), "solution"))
	return f, nil
}

// exactly runs the tests of some, and reports any exercise that fails with its solution
// or passes without it.
func (p *Checker) exactly(ctx context.Context, f *Result, some []*course.Exercise, solved map[*course.Exercise]bool, when string) error {
	plan, err := planFor(p.Course, func(e *course.Exercise) bool { return solved[e] })
	if err != nil {
		return err
	}
	results, err := p.run(ctx, plan, some, suite.Options{})
	if err != nil {
		return err
	}
	for _, r := range results {
		switch {
		case solved[r.Exercise] && !r.Solved():
			f.problem("%s, %s fails: %s", when, r.Exercise.ID, describeFailure(r))
		case !solved[r.Exercise] && r.Solved():
			f.problem("%s, %s passes without its solution", when, r.Exercise.ID)
		}
	}
	return nil
}
