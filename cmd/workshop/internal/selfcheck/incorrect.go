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
// the test names its misconception, and that it is not diagnosed as a different one.
func (p *Prover) wrong(ctx context.Context) (Found, error) {
	var f Found
	count := 0
	err := p.EachWrong(ctx, func(r *suite.Result, w course.Wrong) error {
		count++
		for _, fault := range faultsOfWrong(r, w) {
			f.fault("%s: incorrect solution %s %s", r.Exercise.ID, w.Misconception, fault)
		}
		diagnosed, err := misconception.Behind(r)
		if err == nil && diagnosed != nil && diagnosed.Misconception != w.Misconception {
			f.fault("%s: incorrect solution %s is diagnosed as a different misconception; run \"go tool workshop author "+
				"check\" to update its %s",
				r.Exercise.ID, w.Misconception, misconception.FailsFile)
		}
		return err
	})
	f.Summary = fmt.Sprintf("%s fail for the expected reason%s", plural(count, "incorrect solution"), p.part())
	return f, err
}

func faultsOfWrong(r *suite.Result, w course.Wrong) []string {
	if v := diagnose.Of(r); v != nil {
		return []string{"does not run to completion: " + ending(r)}
	}
	t := r.Test(w.Test)
	switch {
	case t == nil || t.Ended != suite.Failed:
		return []string{"does not fail " + w.Test}
	case t.Misconception != w.Misconception:
		return []string{fmt.Sprintf("fails %s with the misconception %q", w.Test, t.Misconception)}
	}
	var faults []string
	for _, t := range r.Tests {
		if t.Ended == suite.Failed {
			if fault := told(t); fault != "" {
				faults = append(faults, "fails "+t.Name+", which "+fault)
			}
		}
	}
	return faults
}

// EachWrong tests each sampled incorrect solution and calls f with the result. Each run
// covers one solution per exercise.
func (p *Prover) EachWrong(ctx context.Context, f func(r *suite.Result, w course.Wrong) error) error {
	for round := 0; ; round++ {
		plan := new(variant.Plan)
		var exercises []*course.Exercise
		for _, e := range p.written() {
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
		if !p.takes(round) {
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

// leastWrong is the minimum number of incorrect solutions per exercise.
const leastWrong = 3

// listed checks that the incorrect solutions in the manifest match the directories on
// disk.
func listed(e *course.Exercise) []string {
	var faults []string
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
		faults = append(faults, fmt.Sprintf("the manifest lists the incorrect solutions %s, but the directories are %s",
			strings.Join(names, ", "), strings.Join(folders, ", ")))
	}
	if e.Written() && len(names) < leastWrong {
		faults = append(faults, fmt.Sprintf("found %s, want at least %d", plural(len(names), "incorrect solution"), leastWrong))
	}
	if _, err := misconception.Load(e); err != nil {
		faults = append(faults, err.Error())
	}
	return faults
}
