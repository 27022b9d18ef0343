// Package selfcheck verifies the workshop itself. It checks that every stub fails, every
// solution passes, each incorrect solution fails for the expected reason, and no exercise
// depends on another.
//
// The checks use overlays to substitute stubs and solutions for the learner's files, so
// they neither depend on nor modify the learner's code. Each check runs go test offline
// and blocks until it finishes. The exception is the lab check, which needs Docker and
// about 30 seconds per scenario.
//
// A [Checker] is not safe for concurrent use.
package selfcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// Checker runs checks on a set of exercises.
type Checker struct {
	Course    *course.Course
	Exercises []*course.Exercise
	Seeds     int  // number of seeds per seeded test; 0 means the test's default
	Race      bool // run solutions with the race detector
	Short     bool // run the reference solutions' tests with -short, which lets them skip
	Traces    int  // number of runs whose traces are compared; 0 means 20
	Load      bool // compare traces under full CPU load
	Sample    Sample

	judged  []*course.Exercise     // those that their lab judges; its own tests cover everything but their texts
	counted map[build]*suite.Price // costs already measured by earlier checks

	// Logf prints progress messages during long checks.
	Logf func(format string, args ...any)
}

// Select chooses the exercises to check.
func (p *Checker) Select(exercises []*course.Exercise) {
	p.Exercises, p.judged = nil, nil
	for _, e := range exercises {
		if e.Judged {
			p.judged = append(p.judged, e)
		} else {
			p.Exercises = append(p.Exercises, e)
		}
	}
}

// Check is one check.
type Check struct {
	Name     string // its flag in "workshop verify"
	Property string // the property that it checks
	Run      func(ctx context.Context) (Result, error)
	Slow     bool // takes minutes, so it runs only when requested
}

// Result is the result of a check.
type Result struct {
	Summary  string   // what was checked, with counts
	Problems []string // the problems found
}

func (f *Result) problem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

// All returns all checks, fastest first.
func (p *Checker) All() []Check {
	return []Check{
		{Name: "texts", Property: "every exercise is complete, and its stub matches its solution", Run: p.texts},
		{Name: "stubs", Property: "every test fails on the stub with a test report", Run: p.stubs},
		{Name: "solutions", Property: "every reference solution passes", Run: p.solutions},
		{Name: "right", Property: "every alternative solution passes", Run: p.right},
		{Name: "prices", Property: "the cost of every correct solution is stable and not below the minimum", Run: p.prices},
		{Name: "wrong", Property: "every incorrect solution fails the expected test for the expected reason", Run: p.wrong},
		{Name: "order", Property: "after solving the first k exercises, exactly those pass", Run: p.order},
		{Name: "alone", Property: "every solution passes while all other exercises are stubs", Run: p.alone},
		{Name: "traces", Property: "the same seed produces the same trace", Run: p.traces},
		{Name: "mutants", Property: "the tests kill nine in ten mutants, and every survivor is documented", Run: p.mutants, Slow: true},
		{Name: "lab", Property: "a cluster built from the solutions passes every lab scenario", Run: p.lab, Slow: true},
	}
}

// written returns the exercises that have a solution.
func (p *Checker) written() []*course.Exercise {
	var all []*course.Exercise
	for _, e := range p.Exercises {
		if e.HasCode() {
			all = append(all, e)
		}
	}
	return all
}

// independent returns the exercises that have a solution of their own, which excludes the
// stages of a project.
func (p *Checker) independent() []*course.Exercise {
	return slices.DeleteFunc(p.written(), (*course.Exercise).IsStage)
}

// labs returns the exercises that have no solution.
func labs(all []*course.Exercise) []*course.Exercise {
	return slices.DeleteFunc(slices.Clone(all), (*course.Exercise).HasCode)
}

// planFor returns an overlay plan that uses the solution for each exercise that satisfies
// solved, and the stub for all others. It includes drafts that have a solution.
func planFor(c *course.Course, solved func(*course.Exercise) bool) (*variant.Plan, error) {
	plan := new(variant.Plan)
	for _, e := range c.All() {
		if files, err := e.GoFiles(e.SolutionDir()); err != nil || len(files) == 0 {
			if err == nil && (e.Draft || !e.HasCode()) {
				continue
			}
			return nil, errors.Join(err, fmt.Errorf("%s has no solution", e.ID))
		}
		use := plan.Stub
		if solved(e) {
			use = plan.Solution
		}
		if err := use(e); err != nil {
			return nil, err
		}
	}
	return plan, nil
}

// run tests exercises with plan's overlay in place of the learner's code.
func (p *Checker) run(ctx context.Context, plan *variant.Plan, exercises []*course.Exercise, o suite.Options) ([]*suite.Result, error) {
	overlay, err := plan.Write(p.Course.Root)
	if err != nil {
		return nil, err
	}
	o.Overlay, o.Offline = overlay, true
	if o.Timeout == 0 {
		o.Timeout = 5 * time.Minute
	}
	first := slices.IndexFunc(exercises, (*course.Exercise).IsStage)
	if first < 0 {
		return suite.Run(ctx, p.Course.Root, exercises, o)
	}
	results, err := suite.Run(ctx, p.Course.Root, exercises[:first], o)
	if err != nil {
		return nil, err
	}
	o.Seeds, o.Count = min(o.Seeds, 1), min(o.Count, 1) // a project's tests are too slow to repeat
	stages, err := suite.Run(ctx, p.Course.Root, exercises[first:], o)
	return append(results, stages...), err
}

func every(*course.Exercise) bool { return true }
func none(*course.Exercise) bool  { return false }

// describeFailure returns a one-line description of why r is not solved.
func describeFailure(r *suite.Result) string {
	if err := r.Unjudged(); err != nil {
		return err.Error()
	}
	if v := diagnose.Of(r); v != nil {
		return v.Message + " " + strings.Join(v.Where, "; ")
	}
	t := r.First()
	switch {
	case len(r.Missing()) > 0:
		return "these tests did not run: " + strings.Join(r.Missing(), ", ")
	case len(r.Extra()) > 0:
		return "these tests ran but are not listed in the manifest: " + strings.Join(r.Extra(), ", ")
	case t == nil:
		return "the result was " + string(r.Ended)
	}
	for _, line := range t.Output {
		if text := strings.TrimSpace(line); text != "" {
			return fmt.Sprintf("%s: %s", t.Name, text)
		}
	}
	return t.Name + " " + string(t.Ended)
}

// plural formats a count, as in "1 test" or "2 tests".
func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
