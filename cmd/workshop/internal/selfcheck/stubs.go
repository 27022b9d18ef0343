package selfcheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// maxReportLines is the maximum length of a test report.
const maxReportLines = 25

// stubs checks that the stubs build and pass go vet, and that every test fails on them
// with a report that names no misconception.
func (p *Checker) stubs(ctx context.Context) (Result, error) {
	var f Result
	plan, err := planFor(p.Course, none)
	if err != nil {
		return f, err
	}
	overlay, err := plan.Write(p.Course.Root)
	if err != nil {
		return f, err
	}
	if failure, err := vet(ctx, p.Course.Root, overlay, p.Exercises); err != nil || failure != "" {
		f.problem("go vet failed on the stubs: %s", failure)
		return f, err
	}
	results, err := p.run(ctx, plan, p.Exercises, suite.Options{})
	if err != nil {
		return f, err
	}
	tests := 0
	for _, r := range results {
		tests += len(r.Tests)
		if v := diagnose.Of(r); v != nil || len(r.Missing()) > 0 || len(r.Extra()) > 0 {
			f.problem("%s: %s", r.Exercise.ID, describeFailure(r))
			continue
		}
		for _, t := range r.Tests {
			if problem := checkReport(r.Exercise, t); problem != "" {
				f.problem("%s: on the stub, %s %s", r.Exercise.ID, t.Name, problem)
			}
			if t.Misconception != "" {
				f.problem("%s: on the stub, %s reports the misconception %q; start the test with a Need that fails on the stub",
					r.Exercise.ID, t.Name, t.Misconception)
			}
		}
	}
	f.Summary = fmt.Sprintf("%s in %s fail on the stubs", plural(tests, "test"), plural(len(results), "exercise"))
	return f, nil
}

// checkReport returns what is wrong with a test's failure report, or "" if it is well formed.
func checkReport(e *course.Exercise, t *suite.Test) string {
	if t.Ended == suite.Skipped {
		return "" // a lab may skip tests of optional exercises
	}
	if t.Ended != suite.Failed {
		return "does not fail"
	}
	text := strings.Join(t.Output, "\n")
	switch lines := len(t.Output); {
	case lines > maxReportLines && !e.IsStage(): // a stage also prints the trace of its simulation
		return fmt.Sprintf("prints a report of %d lines, want at most %d", lines, maxReportLines)
	case !strings.Contains(text, "replay:") || !strings.Contains(text, "read:"):
		return "does not print a test report; use package story to report failures"
	}
	return ""
}

func vet(ctx context.Context, root, overlay string, exercises []*course.Exercise) (failure string, err error) {
	args := []string{"vet", "-overlay=" + overlay}
	for _, e := range exercises {
		args = append(args, "./"+e.LearnerDir(), "./"+e.TestDir())
	}
	return runGo(ctx, root, args...)
}

// runGo runs the go command and returns its output if it fails.
func runGo(ctx context.Context, root string, args ...string) (failure string, err error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	out, err := cmd.CombinedOutput()
	if _, complained := errors.AsType[*exec.ExitError](err); complained {
		return string(bytes.TrimSpace(out)), ctx.Err()
	}
	return "", err
}

// solutions checks that the reference solutions pass with the tests in random order.
func (p *Checker) solutions(ctx context.Context) (Result, error) {
	var f Result
	plan, err := planFor(p.Course, every)
	if err != nil {
		return f, err
	}
	how := suite.Options{Race: p.Race, Shuffle: true, Fresh: true, Price: !p.Race, Seeds: p.Seeds, From: p.Sample.firstSeed(p.Seeds)}
	how.Short, how.Timeout = p.Short, 20*time.Minute
	results, err := p.run(ctx, plan, p.Exercises, how)
	if err != nil {
		return f, err
	}
	var times []time.Duration
	tests := 0
	for _, r := range results {
		p.count(build{r.Exercise, ""}, r)
		times = append(times, r.Elapsed)
		tests += len(r.Tests)
		if !r.Solved() {
			f.problem("%s: the solution fails: %s", r.Exercise.ID, describeFailure(r))
		}
		for _, t := range r.Tests {
			if t.Ended == suite.Skipped && !p.Short {
				f.problem("%s: %s was skipped even though every exercise is solved", r.Exercise.ID, t.Name)
			}
			if printed := t.Printed(); r.Solved() && len(printed) > 0 {
				f.problem("%s: %s prints a line that a learner would be shown as their own: %s", r.Exercise.ID, t.Name, printed[0])
			}
		}
	}
	if failure, err := p.member(ctx, plan); err != nil || failure != "" {
		f.problem("cmd/member fails with the solutions: %s", failure)
		return f, err
	}
	slices.Sort(times)
	with := ""
	if p.Race {
		with = " with the race detector"
	}
	f.Summary = fmt.Sprintf("passed%s: %s in %s; median exercise %v, slowest %v", with,
		plural(tests, "test"), plural(len(results), "exercise"),
		times[len(times)/2].Round(10*time.Millisecond), times[len(times)-1].Round(10*time.Millisecond))
	return f, nil
}

// member runs the tests of cmd/member against the solutions, if the chapter 4 lab is
// among the exercises.
func (p *Checker) member(ctx context.Context, plan *variant.Plan) (failure string, err error) {
	if !slices.ContainsFunc(p.Exercises, func(e *course.Exercise) bool { return e.Level == course.Lab && e.Chapter().ID == "4" }) {
		return "", nil
	}
	overlay, err := plan.Write(p.Course.Root)
	if err != nil {
		return "", err
	}
	return runGo(ctx, p.Course.Root, "test", "-tags=chapter4", "-overlay="+overlay, "-run=Chapter4", "./cmd/member")
}
