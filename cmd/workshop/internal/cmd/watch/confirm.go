package watch

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// confirm checks the early pass of e for data races. If that withdraws the pass, its report takes the screen.
func (w *watcher) confirm(ctx context.Context, e *course.Exercise) error {
	v, err := w.Runner.Confirm(ctx, e)
	if runner.IsOutdated(err) {
		w.work = w.work.enqueue(e)
		return nil
	}
	if w.explainsNoVerdict(e, err) {
		w.screen.awaitsChecks = false
		return nil
	}
	if err != nil {
		return err
	}

	if v.Kind == report.Passed {
		w.recheckWholes(e)
		w.notifyRoomInPassing(ctx, v)
		if v.RaceSkipReason != "" {
			w.Term.Println(w.Term.Wrap(e.Title+" was not checked for data races: "+v.RaceSkipReason, ""))
		} else if w.screen.awaitsChecks && w.Runner.Unconfirmed() == nil {
			w.screen.awaitsChecks = false
			w.Term.Println("Your passes have been checked.")
		}
		return nil
	}

	w.work = w.work.afterWithdrawal(e)
	w.heading = append(w.heading, w.withdrawal(v))
	w.takeScreen()
	w.NotifyRoom(ctx, v)
	return w.printScreen(ctx, v)
}

// recheckWholes queues the exercises in which the learner's part now replaces the reference solution.
func (w *watcher) recheckWholes(part *course.Exercise) {
	for _, whole := range w.Tracker.WholesToRecheck(part) {
		w.work = w.work.enqueue(whole)
	}
}

// notifyRoomInPassing reports v to the room, and leaves the learner there on the exercise of the screen.
func (w *watcher) notifyRoomInPassing(ctx context.Context, v *report.Verdict) {
	w.NotifyRoom(ctx, v)
	if shown := w.screen.verdict; shown != nil && shown.Exercise != v.Exercise {
		w.NotifyRoom(ctx, shown)
	}
}

// printPendingChecks qualifies the news of a finished agenda or course, if that relies on early passes.
func (w *watcher) printPendingChecks() {
	if w.screen.awaitsChecks = w.Runner.Unconfirmed() != nil; w.screen.awaitsChecks {
		w.Term.Println("Your latest passes are still being checked for data races.")
	}
}

// withdrawal returns a line that says why v has replaced an early pass. An exercise that fails with a new part keeps its saved pass.
func (w *watcher) withdrawal(v *report.Verdict) string {
	reason := "its tests no longer pass"
	if v.Kind == report.BuildsOnUnsolved {
		reason = "it builds on " + v.Base
	} else if v.Crash != nil && v.Crash.Kind == diagnose.Race {
		reason = "the race detector found a data race"
	}
	text := "The pass of " + v.Exercise.Title + " is withdrawn, because " + reason + "."
	if w.Tracker.Saved().HasPassed(v.Exercise) {
		text = v.Exercise.Title + " has passed before, but " + reason + "."
	}
	return w.Term.Paint(terminal.Red, w.Term.Wrap(text, ""))
}

// saveEarlyPasses tests again each exercise whose early pass is unchecked when the learner quits, and each that has passed with a stand-in
// for one of those. It follows the order of the course, because an exercise may build on an earlier one.
func (w *watcher) saveEarlyPasses(ctx context.Context) error {
	w.Runner.AdoptEarlyPasses()
	var wholes []*course.Exercise
	for _, e := range w.Course.Exercises() {
		if !w.Runner.IsUnsettled(e) && !slices.Contains(wholes, e) {
			continue
		}
		w.Term.Println(w.Term.Wrap("The pass of "+e.Title+" still has to be checked for data races. "+
			"If you press Ctrl-C, you keep it, and the next watch checks it.", ""))
		v, err := w.Runner.Try(ctx, e, suite.Options{})
		for runner.IsOutdated(err) {
			v, err = w.Runner.Try(ctx, e, suite.Options{})
		}
		if _, unjudged := errors.AsType[*suite.UnjudgedError](err); unjudged {
			w.Runner.RemoveVerdict(e)
			w.Term.Println(w.Term.Wrap("There is "+err.Error()+": go tool workshop test "+e.Name(), ""))
			continue
		}
		if err != nil {
			return err
		}
		wholes = append(wholes, w.Tracker.WholesToRecheck(e)...)
		w.notifyRoomInPassing(ctx, v)
		if v.Kind != report.Passed {
			w.Term.Printf("%s\nRun: go tool workshop test %s\n", w.withdrawal(v), e.Name())
		}
	}
	return nil
}
