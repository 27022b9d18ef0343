package selfcheck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// wrong checks that each incorrect solution fails the test listed in the manifest, that
// the test names its misconception, and that neither the diagnosis nor the first failure
// blames a different one.
func (p *Checker) wrong(ctx context.Context) (Result, error) {
	var f Result
	count := 0
	err := p.EachIncorrect(ctx, func(r *suite.Result, w course.Wrong) error {
		count++
		for _, problem := range incorrectProblems(r, w) {
			f.problem("%s: incorrect solution %s %s", r.Exercise.ID, w.Misconception, problem)
		}
		if w.Misconception == r.Exercise.Before {
			if err := p.earlierStages(ctx, &f, r.Exercise); err != nil {
				return err
			}
		}
		diagnosed, err := misconception.Match(r)
		if err == nil && diagnosed != nil && diagnosed.Misconception != w.Misconception {
			f.problem("%s: incorrect solution %s is diagnosed as a different misconception; run \"go tool workshop author "+
				"check\" to update %s",
				r.Exercise.ID, w.Misconception, r.Exercise.MisconceptionsPage())
		}
		return err
	})
	f.Summary = fmt.Sprintf("%s fail for the expected reason%s", plural(count, "incorrect solution"), p.Sample.suffix())
	return f, err
}

// earlierStages checks that the project as it stands before stage e passes the earlier
// stages, because the diff command shows it as their solution.
func (p *Checker) earlierStages(ctx context.Context, f *Result, e *course.Exercise) error {
	plan := new(variant.Plan)
	if err := plan.Wrong(e, e.Before); err != nil {
		return err
	}
	earlier, _ := e.Stages()
	results, err := p.run(ctx, plan, earlier, suite.Options{})
	for _, r := range results {
		if !r.Solved() {
			f.problem("%s: %s must pass the earlier stages, but fails %s: %s", e.ID, e.Before, r.Exercise.ID, describeFailure(r))
		}
	}
	return err
}

func incorrectProblems(r *suite.Result, w course.Wrong) []string {
	if diagnose.Of(r) != nil || r.Unjudged() != nil {
		return []string{"does not run to completion: " + describeFailure(r)}
	}
	t := r.Test(w.Test)
	switch {
	case t == nil || t.Ended != suite.Failed:
		return []string{"does not fail " + w.Test}
	case t.Misconception != w.Misconception:
		return []string{fmt.Sprintf("fails %s with the misconception %q", w.Test, t.Misconception)}
	}
	var problems []string
	if first := r.First(); first.Lesson && first.Misconception != w.Misconception && first.Name != w.Also {
		problems = append(problems, fmt.Sprintf("first fails %s, with a lesson about another mistake; guard that lesson with "+
			`Failure.If or, if it is true of this solution too, add "also": %[1]q to the solution's entry in the manifest`, first.Name))
	}
	for _, t := range r.Tests {
		if t.Ended == suite.Failed {
			if problem := checkReport(r.Exercise, t); problem != "" {
				problems = append(problems, "fails "+t.Name+", which "+problem)
			}
		}
	}
	return problems
}

// EachIncorrect tests each sampled incorrect solution and calls f with the result.
func (p *Checker) EachIncorrect(ctx context.Context, f func(r *suite.Result, w course.Wrong) error) error {
	err := p.eachIncorrect(ctx, p.independent(), f)
	for _, e := range p.written() {
		if err == nil && e.IsStage() { // stages share their files, so each needs an overlay of its own
			err = p.eachIncorrect(ctx, []*course.Exercise{e}, f)
		}
	}
	return err
}

// eachIncorrect tests one incorrect solution of every exercise in group per run.
func (p *Checker) eachIncorrect(ctx context.Context, group []*course.Exercise, f func(r *suite.Result, w course.Wrong) error) error {
	for round := 0; ; round++ {
		plan := new(variant.Plan)
		var exercises []*course.Exercise
		for _, e := range group {
			if round < len(e.Wrong) {
				exercises = append(exercises, e)
				if err := plan.Wrong(e, e.Wrong[round].Misconception); err != nil {
					return err
				}
			}
		}
		if len(exercises) == 0 {
			return nil
		}
		if !p.Sample.hasIndex(round) {
			continue
		}
		results, err := p.run(ctx, plan, exercises, suite.Options{})
		if err != nil {
			return err
		}
		for _, r := range results {
			if err := f(r, r.Exercise.Wrong[round]); err != nil {
				return err
			}
		}
	}
}

// minIncorrect is the minimum number of incorrect solutions per exercise.
const minIncorrect = 3

// listed checks that the incorrect solutions in the manifest match the patches, the directories
// and the sections of misconceptions.md.
func listed(e *course.Exercise) []string {
	var problems []string
	folders, err := e.Misconceptions()
	if err != nil {
		return []string{err.Error()}
	}
	var names []string
	for _, w := range e.Wrong {
		names = append(names, w.Misconception)
	}
	slices.Sort(names)
	if !slices.Equal(names, folders) {
		problems = append(problems, fmt.Sprintf("the manifest lists the incorrect solutions %s, but the patches and directories are %s",
			strings.Join(names, ", "), strings.Join(folders, ", ")))
	}
	if e.HasCode() && len(names) < minIncorrect {
		problems = append(problems, fmt.Sprintf("found %s, want at least %d", plural(len(names), "incorrect solution"), minIncorrect))
	}
	all, err := misconception.Load(e)
	if err != nil {
		return append(problems, err.Error())
	}
	var described []string
	for _, m := range all {
		described = append(described, m.Misconception)
	}
	if !slices.Equal(names, described) {
		problems = append(problems, fmt.Sprintf("the manifest lists the incorrect solutions %s, but %s describes %s",
			strings.Join(names, ", "), e.MisconceptionsPage(), strings.Join(described, ", ")))
	}
	return problems
}
