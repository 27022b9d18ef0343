package testcmd

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// testChapter tests the exercises of c in order and prints a line for each, followed by the
// failure that the learner is working on. Unless o has options, it runs no tests whose result is known.
func testChapter(ctx context.Context, a *cli.App, c *course.Chapter, o suite.Options) error {
	if o.Run != "" {
		return cli.Usagef("-run needs one exercise; to see their names, run: go tool workshop list %s", c.Dir)
	}
	at, err := a.Tracker.Position()
	if err != nil {
		return err
	}
	route, err := at.PlannedIn(c)
	if err != nil {
		return err
	}

	run := &chapterRun{at: at, exercises: c.Filter(at.All), route: route}
	listed := slices.DeleteFunc(slices.Clone(run.exercises), run.leavesOut)
	a.Term.Println(a.Term.Paint(terminal.Bold, c.Heading()))
	if run.isNarrowed() {
		a.Term.Printf("Your agenda is %v.\n", at.Agenda)
	}
	a.Term.Printf("Compiling and testing. The first run can take a few minutes.\n\n")
	for _, e := range listed {
		if part := at.OpensSection(e, listed); part != nil {
			a.Term.Println(part.Caption())
		}
		if err := testInChapter(ctx, a, run, e, o); err != nil {
			return err
		}
	}
	return concludeChapter(ctx, a, run)
}

// concludeChapter prints what follows the lines of the exercises. It returns cli.ErrFailed if the chapter fails.
func concludeChapter(ctx context.Context, a *cli.App, run *chapterRun) error {
	if run.unraced != "" {
		a.Term.Printf("\n%s\n", a.Term.Wrap("Not checked for data races: "+run.unraced, ""))
	}
	for _, e := range run.solved {
		guide.PrintRealRun(a.Term, e)
	}

	at, err := a.Tracker.Position() // this run may have finished the agenda
	if err != nil {
		return err
	}
	guide.PrintDebriefs(a.Term, slices.DeleteFunc(slices.Clone(run.solved), at.LacksOwnLab)...)

	explained := run.toExplain(at.FinishedAgenda())
	for _, v := range run.failures {
		if news := v.News(); news != nil && v != explained {
			a.Term.Printf("\n%s\n%s\n", a.Term.Paint(terminal.Bold, v.Exercise.Title+":"), a.Term.Paint(terminal.Green, news.String()))
		}
	}
	if explained != nil {
		a.Tracker.MoveTo(explained.Exercise)
		a.NotifyRoom(ctx, explained)
		return chapterFailed(a, run, explained)
	}

	for _, v := range run.failures {
		if e := v.Exercise; run.isStarted(e) {
			a.Term.Printf("\nTo see why %s fails, run: go tool workshop test %s\n", e.Title, e.Name())
		}
	}
	for _, e := range run.route {
		if slices.Contains(run.solved, e) {
			a.Term.Printf("%s", report.RestOfLab(e))
		}
	}
	chapterPassed(a, run, at)
	return nil
}

// testInChapter tests e, prints its line and adds its result to run.
func testInChapter(ctx context.Context, a *cli.App, run *chapterRun, e *course.Exercise, o suite.Options) error {
	before, wasEarly := run.at.States[e], a.Tracker.IsPresumed(e)
	label := run.label(e)
	if base := buildsOn(e, run.unsolved); base != nil {
		printVerdictLine(a.Term, e, terminal.Faint, "-", "builds on "+base.Title+label)
		return nil
	}

	mayBeExplained := run.isStarted(e) || run.requires(e) && !run.hasFailed()
	modified, err := checksum.Changes(e)
	if err != nil {
		return err
	}
	plain := o == suite.Options{} && len(modified) == 0
	isStub := before == learner.Untouched && e.HasCode() && !e.IsStage()
	switch {
	case plain && a.Tracker.StillPasses(e):
		printVerdictLine(a.Term, e, terminal.Green, "ok", "unchanged since it passed"+label)
		if run.at.Exercises[e.ID].RaceUnchecked {
			run.unraced = runner.NoCompiler
		}
		return nil
	case plain && isStub && !mayBeExplained:
		printVerdictLine(a.Term, e, terminal.Faint, "todo", "not started"+label)
		if run.requires(e) || e.InTrack() {
			run.unsolved = append(run.unsolved, e)
		}
		return nil
	}

	stopClock := a.Term.ShowElapsed(ctx)
	v, err := a.Runner.Attempt(ctx, e, o, func(v *report.Verdict) bool { return v.Kind == report.Passed || mayBeExplained })
	stopClock()
	if err != nil {
		return err
	}

	printVerdict(a.Term, v, label)
	if !v.Counts() {
		run.failures = append(run.failures, v)
		if run.requires(e) {
			run.unsolved = append(run.unsolved, e)
		}
	}
	if v.Kind == report.Passed && (before != learner.Passed || wasEarly) {
		run.solved = append(run.solved, e)
		a.Tracker.MoveTo(e)
		a.NotifyRoom(ctx, v)
	}
	run.unraced = cmp.Or(run.unraced, v.RaceSkipReason)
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

// printVerdict prints the line for v.
func printVerdict(term *terminal.Terminal, v *report.Verdict, label string) {
	color, mark, remark := terminal.Red, "FAIL", v.Summary()
	switch {
	case v.Modified != "":
	case v.Kind == report.Passed:
		color, mark = terminal.Green, "ok"
		if v.Count() == len(v.Exercise.Tests) {
			remark = v.Score()
		}
	case v.Kind == report.BuildsOnUnsolved, v.Kind == report.AwaitsStub:
		color, mark, remark = terminal.Faint, "-", "builds on "+v.Base
	case v.Kind == report.NotStarted:
		color, mark, remark = terminal.Faint, "todo", "not started"
	}
	if n := len(v.StandIns); n > 0 {
		remark += fmt.Sprintf(", with stand-ins for %d of its parts", n)
	}
	printVerdictLine(term, v.Exercise, color, mark, remark+label)
}

func printVerdictLine(term *terminal.Terminal, e *course.Exercise, color, mark, remark string) {
	term.Printf("  %s %-15s %s\n", term.Paint(color, fmt.Sprintf("%-5s", mark)), e.Title, remark)
}

// chapterFailed explains v, one of run's failures, and returns cli.ErrFailed. It also points to the lab of an exercise
// that has just passed, if the learner's route awaits that lab.
func chapterFailed(a *cli.App, run *chapterRun, v *report.Verdict) error {
	e := v.Exercise
	a.Term.Println()
	if err := a.Runner.WarnModified(e); err != nil {
		return err
	}
	opening := "The first failure is in"
	if run.isStarted(e) && v != run.failures[0] {
		opening = "You are working on"
	}
	v.PrintFailure(a.Term, fmt.Sprintf("%s %s.", opening, a.Term.Paint(terminal.Bold, e.Title)))

	at, err := a.Tracker.Position() // with the passes of this run
	if err != nil {
		return err
	}
	when := "Next"
	if justPassed := at.Way.LastWithLab(run.solved); at.Way.AwaitsLab(justPassed) {
		a.Term.Println()
		guide.PrintLabStep(a.Term, at.Way, justPassed)
		when = "After the lab, or to skip it"
	}
	a.Term.Printf("\n%s, read %s/README.md and run:\n  go tool workshop watch %s\n", when, e.TextDir(), e.Name())
	return cli.ErrFailed
}

// chapterPassed points to the reference solutions of a chapter, and ends with one thing to do: its last lab, the rest of
// its track, what follows the agenda, or the next chapter. The position is that after the run.
func chapterPassed(a *cli.App, run *chapterRun, at *learner.Position) {
	summary := "All required exercises pass."
	if run.isNarrowed() {
		summary = fmt.Sprintf("The chapter's exercises on the agenda %v pass.", at.Agenda)
	}
	first := run.route[0]
	a.Term.Printf("\n%s\nCompare with the solutions in %s/, as in:\n  go tool workshop diff %s\n",
		a.Term.Paint(terminal.Green, summary), path.Dir(first.SolutionDir()), first.Name())

	if e := at.Way.LastWithLab(run.route); at.Way.AwaitsLab(e) {
		if run.at.IsOpen(e) {
			a.Tracker.MoveTo(e) // so that "next" leads to the lab too
		}
		a.Term.Println()
		var part *course.Exercise
		if e.NeedsDocker() {
			part = at.Way.LastWithLab(run.route[:slices.Index(run.route, e)])
		}
		if slices.Contains(run.solved, part) && at.Way.AwaitsLab(part) {
			guide.PrintLabStep(a.Term, at.Way, part) // e passes as soon as its parts do, and their lab comes first
			a.Term.Println("  then   go tool workshop next")
			return
		}
		guide.PrintLabStep(a.Term, at.Way, e)
		if ranPartsLab := part != nil && !at.Way.AwaitsLab(part); ranPartsLab && e.NeedsDocker() && at.FinishedAgenda() {
			a.Term.Println("\nWithout Docker, you've finished your agenda. For what can follow, run:\n  go tool workshop next")
		}
		return
	}
	if e := at.Current(); e.Chapter() == first.Chapter() && e.InTrack() && at.LeadsTo(e) && at.IsOpen(e) {
		a.Term.Printf("\nTo continue the track, read %s and run:\n  go tool workshop watch %s\n", e.Page(), e.Name())
		return
	}
	if end := at.Way.Ending(); end != nil {
		a.Term.Println()
		guide.PrintEnding(a.Term, end)
		return
	}
	for _, later := range a.Course.Chapters[slices.Index(a.Course.Chapters, first.Chapter())+1:] {
		if len(later.Filter(at.Planned)) == 0 {
			continue
		}
		if at.Agenda.IsZero() {
			a.Term.Printf("\nNext, read chapters/%s/README.md and run:\n  go tool workshop watch %[1]s\n", later.Dir)
		} else {
			a.Term.Printf("\nNext, run:\n  go tool workshop watch %s\n", later.Dir)
		}
		break
	}
}
