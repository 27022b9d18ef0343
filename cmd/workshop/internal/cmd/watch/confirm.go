package watch

import (
	"context"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// confirm checks the oldest early pass, that of e, for data races. If that withdraws the pass, its report takes the screen.
func (w *watcher) confirm(ctx context.Context, e *course.Exercise) error {
	v, err := w.Runner.Confirm(ctx)
	if w.explainsNoVerdict(e, err) {
		return nil
	}
	if err != nil {
		return err
	}

	if v.Kind == report.Passed {
		w.NotifyRoom(ctx, v)
		if v.RaceSkipReason != "" {
			w.Term.Println(w.Term.Wrap(e.Title+" was not checked for data races: "+v.RaceSkipReason, ""))
		}
		return nil
	}

	w.work = w.work.afterWithdrawal(e)
	w.heading = append(w.heading, w.withdrawal(v))
	w.takeScreen()
	w.NotifyRoom(ctx, v)
	return w.printScreen(ctx, v)
}

// withdrawal returns a line that says why v has replaced an early pass.
func (w *watcher) withdrawal(v *report.Verdict) string {
	reason := "the race detector found a data race"
	if v.Kind == report.BuildsOnUnsolved {
		reason = "it builds on " + v.Base
	}
	return w.Term.Paint(terminal.Red, w.Term.Wrap("The pass of "+v.Exercise.Title+" is withdrawn, because "+reason+".", ""))
}

// confirmAll checks the early passes that are left when the learner quits, so that they are saved.
func (w *watcher) confirmAll(ctx context.Context) error {
	for e := w.Runner.Unconfirmed(); e != nil; e = w.Runner.Unconfirmed() {
		w.Term.Println(w.Term.Wrap("The pass of "+e.Title+" is saved once it has been checked for data races. "+
			"If you press Ctrl-C, the next watch checks it.", ""))
		v, err := w.Runner.Confirm(ctx)
		if err != nil {
			return err
		}
		w.NotifyRoom(ctx, v)
		if v.Kind != report.Passed {
			w.Term.Printf("%s\nRun: go tool workshop test %s\n", w.withdrawal(v), e.Name())
		}
	}
	return nil
}
