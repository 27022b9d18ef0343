package main

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// usesProgress reports whether a command depends on which exercises are solved.
// The report command is not among them, because it reruns the tests anyway.
func usesProgress(command string) bool {
	switch command {
	case "start", "watch", "next", "list", "test", "hint", "diff", "price", "reset", "generate", "replay", "predict", "join":
		return true
	}
	return false
}

// recheck reruns solved exercises whose tests have been replaced by an update of
// the workshop, so that those that still pass remain solved. Each exercise is
// rechecked once per update. Errors other than cancellation are only warnings.
func (a *app) recheck(ctx context.Context) error {
	stale, err := a.stale()
	if err != nil || len(stale) == 0 {
		return nil //nolint:nilerr // the command itself reports unreadable files
	}
	fmt.Fprintln(a.stderr, a.wrap("The workshop has been updated. Rechecking the exercises you solved, which can take a few minutes…", ""))
	if _, err := a.grade(ctx, stale); err != nil && ctx.Err() == nil {
		fmt.Fprintln(a.stderr, err)
	}
	return ctx.Err()
}

// stale returns the exercises that passed an earlier version of their tests and
// have not been run since. It skips tests that the learner has modified.
func (a *app) stale() ([]*course.Exercise, error) {
	p, err := a.progress()
	if err != nil {
		return nil, err
	}
	var stale []*course.Exercise
	for _, e := range a.course.Exercises() {
		record := p.Exercises[e.ID]
		if record.Passed == "" {
			continue
		}
		tests, err := progress.TestsFingerprint(e)
		if err != nil {
			return nil, err
		}
		modified, err := checksum.Changes(e)
		if err != nil {
			return nil, err
		}
		if record.Tests != tests && len(modified) == 0 {
			stale = append(stale, e)
		}
	}
	return stale, nil
}

// recheckStages reruns the stages before e, which share its code. It reports those that
// fail and returns errFailed if there are any.
func (a *app) recheckStages(ctx context.Context, e *course.Exercise) error {
	earlier, _ := e.Stages()
	if len(earlier) == 0 {
		return nil
	}
	a.note("Rechecking the earlier stages…")
	all, err := a.grade(ctx, earlier)
	a.erase()
	for _, g := range all {
		if !g.Solved {
			fmt.Fprintf(a.out, "The earlier stage %s fails. Run: go tool workshop test %s\n", a.paint(red, g.ID+" "+g.Title), g.ID)
			err = errFailed
		}
	}
	return err
}
