package watch

import (
	"context"

	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// labStepAfter returns the exercise whose lab comes next while shown has the screen, or nil.
// The lab of shown need not be due, because a pass out of order doesn't move the learner.
func labStepAfter(at *learner.Position, shown *course.Exercise) *course.Exercise {
	if due := at.DueLabStep(); due != nil {
		return due
	}
	if at.Way.HasLabStep(shown) && at.Way.AwaitsLab(shown) {
		return shown
	}
	return nil
}

// playLab runs the command line of a lab on a screen of its own. The lab gets the terminal as the shell left it,
// because it may read keys itself.
func (w *watcher) playLab(ctx context.Context, line string) {
	if w.keyboard != nil {
		w.keyboard.stop()
		defer w.keyboard.start()
	}
	w.Term.ClearScreen()
	w.Term.Measure()
	w.screen = screenState{verdict: w.screen.verdict, playedLab: true, offered: map[terminal.Key]string{terminal.LabKey: line}}
	w.runLine(ctx, line)
	if ctx.Err() == nil {
		w.Term.Printf("Save, or %s a key: n next, c play again, r run the tests, l list, q quit\n", w.keyVerb())
	}
}

// playScene runs the lab that the screen offers, or else the scene of the exercise that is shown.
func (w *watcher) playScene(ctx context.Context) {
	switch offered := w.screen.offered[terminal.LabKey]; {
	case offered != "":
		w.playLab(ctx, offered)
	case w.work.shown.Scene != "":
		w.playLab(ctx, "lab "+w.work.shown.Scene)
	default:
		w.Term.Println(w.work.shown.Title + " has no scene in the parts lab.")
	}
}

// list prints the learner's agenda if it is short, and otherwise the chapter of the exercise that is shown.
func (w *watcher) list() error {
	const shortAgenda = 12 // exercises
	at, err := w.Tracker.Position()
	if err != nil {
		return err
	}
	exercises := at.Planned
	if at.Agenda.IsZero() || len(exercises) > shortAgenda {
		if exercises, err = at.PlannedIn(w.work.shown.Chapter()); err != nil {
			return err
		}
	}
	guide.PrintOverview(w.App, at, exercises)
	return nil
}
