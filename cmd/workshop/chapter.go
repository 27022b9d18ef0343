package main

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// testChapter tests the exercises of c in order and prints a line for each, followed by the
// first failure of a required exercise.
func (a *app) testChapter(ctx context.Context, c *course.Chapter, o suite.Options) error {
	if o.Run != "" {
		return &usageError{fmt.Sprintf("-run needs one exercise, such as %s.1", c.ID)}
	}
	exercises, before, err := a.tracker.chapterStates(c)
	if err != nil {
		return err
	}
	a.term.printf("%s\nCompiling and testing. The first run can take a few minutes.\n\n", a.term.paint(bold, c.Heading()))
	var failure *suite.Result
	var unfinished []*course.Exercise // optional exercises that are started and fail
	var unsolved []*course.Exercise   // required exercises that fail
	unraced := ""
	for _, e := range exercises {
		if base := buildsOn(e, unsolved); base != nil {
			printVerdictLine(a.term, e, faint, "-", "builds on "+base.ID)
			continue
		}
		optional := e.Level == course.Stretch || before.skipped(e, exercises)
		modified, err := checksum.Changes(e)
		if err != nil {
			return err
		}
		r, err := a.runner.attempt(ctx, e, o, len(modified) == 0, func(r *suite.Result) bool {
			return r.Solved() && before[e] != passed || !r.Solved() && !optional && failure == nil
		})
		if err != nil {
			return err
		}
		switch solved := printVerdict(a.term, r, before[e], optional, len(modified) > 0); {
		case !solved && !optional:
			failure, unsolved = cmp.Or(failure, r), append(unsolved, e)
		case !solved && before[e] != untouched:
			unfinished = append(unfinished, e)
		}
		unraced = cmp.Or(unraced, a.runner.raceSkipReason)
	}
	if unraced != "" {
		a.term.printf("\n%s\n", a.term.wrap("Not checked for data races: "+unraced, ""))
	}
	if failure != nil {
		a.notifyRoom(ctx, failure)
		return a.chapterFailed(failure)
	}
	for _, e := range unfinished {
		a.term.printf("\nTo see why the optional %s fails, run: go tool workshop test %s\n", title(e), e.ID)
	}
	a.chapterPassed(exercises)
	return nil
}

// buildsOn returns the first of the unsolved exercises whose code e's tests run, or nil.
func buildsOn(e *course.Exercise, unsolved []*course.Exercise) *course.Exercise {
	for _, base := range unsolved {
		if e.IsStage() || !e.HasCode() && slices.Contains(e.Needs, base.ID) {
			return base
		}
	}
	return nil
}

// printVerdict prints the line for r and reports whether its exercise counts as solved.
func printVerdict(term *terminal, r *suite.Result, s state, optional, modified bool) (solved bool) {
	e := r.Exercise
	color, mark, remark := red, "FAIL", fmt.Sprintf("%d of %d tests pass", r.Count(), len(e.Tests))
	switch v := diagnose.Of(r); {
	case modified:
		remark = "the tests were modified"
	case r.Solved():
		color, mark, solved = green, "ok", true
	case v != nil:
		remark = v.Kind.Title()
	case r.First() != nil && r.First().Awaits != "" && r.First().Awaits != e.ID && !e.IsStage():
		color, mark, remark = faint, "-", "builds on "+r.First().Awaits
	case s == untouched && e.HasCode() && r.Count() == 0:
		color, mark, remark = faint, "todo", "not started"
	}
	if optional {
		remark += " (optional)"
	}
	printVerdictLine(term, e, color, mark, remark)
	return solved
}

func printVerdictLine(term *terminal, e *course.Exercise, color, mark, remark string) {
	term.printf("  %s %-5s %-20s %s\n", term.paint(color, fmt.Sprintf("%-5s", mark)), e.ID, e.Title, remark)
}

// chapterFailed explains the first failure of a chapter and returns errFailed.
func (a *app) chapterFailed(r *suite.Result) error {
	e := r.Exercise
	a.term.println()
	if _, err := a.runner.testsIntact(e); err != nil {
		return err
	}
	if v := diagnose.Of(r); v != nil {
		printInterrupted(a.term, r, v)
	} else if r.First() != nil {
		a.term.printf("The first failure is in %s.\n", a.term.paint(bold, title(e)))
		if err := printFirstFailure(a.term, r); err != nil {
			return err
		}
	}
	a.runner.printChanges(r)
	a.term.printf("\nNext, read %s/README.md and run:\n  go tool workshop watch %s\n", e.TextDir(), e.ID)
	return errFailed
}

// chapterPassed points to the reference solutions of a chapter's exercises, and to the next chapter.
func (a *app) chapterPassed(exercises []*course.Exercise) {
	first := exercises[0]
	a.term.printf("\n%s\n\nCompare with a reference solution: go tool workshop diff %s\nRead the reference solutions:      %s/\n",
		a.term.paint(green, "All required exercises pass."), first.ID, path.Dir(first.SolutionDir()))
	if later := a.course.Chapters[slices.Index(a.course.Chapters, first.Chapter())+1:]; len(later) > 0 {
		a.term.printf("\nNext, read chapters/%s/README.md and run:\n  go tool workshop watch %[1]s\n", later[0].Dir)
	}
}
