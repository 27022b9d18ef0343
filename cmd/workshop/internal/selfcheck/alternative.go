package selfcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

const (
	alternativeSeeds = 20 // seeds per alternative solution
	alternativeRuns  = 3  // repetitions, for tests that have no seeds
)

// right checks that alternative solutions pass reliably, which shows that the tests
// require only the documented behavior and not a particular implementation.
func (p *Checker) right(ctx context.Context) (Result, error) {
	var f Result
	seeds := cmp.Or(p.Seeds, alternativeSeeds)
	how := suite.Options{
		Race: p.Race, Shuffle: true, Seeds: seeds, From: p.Sample.firstSeed(p.Seeds), Count: alternativeRuns, Price: !p.Race,
	}
	count := 0
	for round := 0; ; round++ {
		plan, names := new(variant.Plan), map[*course.Exercise]string{}
		var exercises []*course.Exercise
		for _, e := range p.written() {
			all, err := e.Alternatives()
			if err != nil {
				return f, err
			}
			if round < len(all) {
				exercises, names[e] = append(exercises, e), all[round]
				if err := plan.Right(e, all[round]); err != nil {
					return f, err
				}
			}
		}
		if len(exercises) == 0 {
			if err := p.assembled(ctx, &f); err != nil {
				return f, err
			}
			if err := p.unfinished(ctx, &f); err != nil {
				return f, err
			}
			if err := p.rounds(ctx, &f); err != nil {
				return f, err
			}
			f.Summary = fmt.Sprintf("passed with %d seeds: %s with an alternative design%s",
				seeds, plural(count, "solution"), p.Sample.suffix())
			return f, nil
		}
		if !p.Sample.hasIndex(round) {
			continue
		}
		results, err := p.run(ctx, plan, exercises, how)
		if err != nil {
			return f, err
		}
		for _, r := range results {
			count++
			p.count(build{r.Exercise, names[r.Exercise]}, r)
			if !r.Solved() {
				f.problem("%s: alternative solution %s fails: %s", r.Exercise.ID, names[r.Exercise], describeFailure(r))
			}
		}
	}
}

// everyPart makes an exercise run on the parts that the plan selects, without stand-ins.
type everyPart struct{}

func (everyPart) HasPassed(*course.Exercise) bool { return true }

// assembled checks that each lab, and each exercise that has parts, also works when it is assembled
// from alternative solutions. Each round uses the next alternative of every exercise, or the reference
// solution once they run out.
func (p *Checker) assembled(ctx context.Context, f *Result) error {
	standsAlone := func(e *course.Exercise) bool { return e.IsStage() || e.HasCode() && len(e.Parts) == 0 }
	for _, lab := range slices.DeleteFunc(slices.Clone(p.Exercises), standsAlone) {
		for round, more := 0, true; more; round++ {
			plan, err := planFor(p.Course, every)
			if err != nil {
				return err
			}
			more = false
			var names []string
			for _, e := range p.Course.All() {
				all, err := e.Alternatives()
				if err != nil {
					return err
				}
				if !slices.Contains(slices.Concat(lab.Needs, lab.Parts), e.ID) || round >= len(all) {
					continue
				}
				more, names = true, append(names, e.ID+" "+all[round])
				if err := plan.Right(e, all[round]); err != nil {
					return err
				}
			}
			if !more || !p.Sample.hasIndex(round) {
				continue
			}
			results, err := p.run(ctx, plan, []*course.Exercise{lab}, suite.Options{Passed: everyPart{}})
			if err != nil {
				return err
			}
			if r := results[0]; !r.Solved() {
				f.problem("%s fails with the alternative solutions %s: %s", lab.ID, strings.Join(names, ", "), describeFailure(r))
			}
		}
	}
	return nil
}
