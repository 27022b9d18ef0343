package watch

import (
	"cmp"
	"context"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/class"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/code"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

const (
	runKey  = string(terminal.RunKey) // also stands for an empty line
	quitKey = "q"

	keysAfterPass = "n next, d diff" // they always work, but are offered only then
	usualKeys     = "e edit, h hint, r run, l list, q quit"
	allKeys       = "The keys are: " + keysAfterPass + ", " + usualKeys + ",\nc cluster scene, t trace, f full report, p price."
)

// useKeyboard makes w take single keys from d, until stop is called. The quitKey calls quit at once, even during a run.
func (w *watcher) useKeyboard(d terminal.Device, quit func()) (stop func()) {
	keys := make(chan string, 1)
	w.keys = keys
	w.keyboard = &keyboard{device: d, pressed: func(key string) {
		if key == quitKey {
			quit()
			return
		}
		select {
		case keys <- key:
		default: // another key is waiting for the verdict
		}
	}}
	w.keyboard.start()
	return w.keyboard.stop
}

// press handles a key. Keys that only print something leave their output on the screen.
func (w *watcher) press(ctx context.Context, key string) error {
	if w.keyboard != nil {
		w.Term.Println(key) // the terminal doesn't echo it
	}
	if w.screen.asking {
		if w.screen.asking = false; !w.Term.Confirms(key) {
			return nil
		}
		return code.Diff(ctx, w.App, []string{"-yes", w.work.shown.ID})
	}
	e := w.work.shown
	offered := w.screen.offered[terminal.Key(key)]
	switch terminal.Key(key) {
	case terminal.OnwardKey:
		return w.moveOn(ctx)
	case terminal.LabKey:
		w.playScene(ctx)
	case terminal.RunKey:
		w.work = w.work.show(e)
	case "e":
		if err := w.edit(ctx, e); err != nil {
			w.Term.Println(w.Term.Wrap(fmt.Sprintf("Could not edit the file: %v.", err), "")) // keep watching
		}
	case terminal.DiffKey:
		return w.showSolution(ctx, e)
	case terminal.HintKey:
		w.showHint(ctx, e)
	case terminal.TraceKey:
		w.runLine(ctx, cmp.Or(offered, "trace "+e.ID)) // a lab has its own
	case terminal.PriceKey:
		w.runLine(ctx, "price "+e.ID)
	case terminal.FullReportKey:
		w.showFullReport()
	case "l":
		return w.list()
	case "?":
		if joined, err := room.Load(w.Course.Root); err == nil && joined == nil {
			w.Term.Println(allKeys)
		} else if err := class.Hand(ctx, w.App, nil); err != nil {
			w.Term.Println(err) // keep watching
		}
	default:
		if offered != "" {
			w.runLine(ctx, offered)
		} else {
			w.Term.Printf("Unknown key %q.\n%s\n", key, allKeys)
		}
	}
	return nil
}

// moveOn runs the lab if that is the next step, and otherwise shows the exercise that the learner should work on next.
func (w *watcher) moveOn(ctx context.Context) error {
	at, err := w.Tracker.Position()
	if err != nil {
		return err
	}
	following := at.Current()
	skipsLab := w.screen.playedLab && at.IsOpen(following) // a lab that can't run must not hold the learner up
	if due := labStepAfter(at, w.work.shown); due != nil && !skipsLab {
		w.playLab(ctx, "lab "+at.Way.LabAfter(due).Command)
		return nil
	}
	if !at.IsOpen(following) {
		w.Term.ClearScreen()
		w.Term.Println(w.Term.Wrap(guide.ProgressSummary(at), ""))
		guide.Proceed(w.App, at) // nothing is left
		w.printPendingChecks()
		w.Term.Printf("\nTo get back to your shell, %s q.\n", w.keyVerb())
		return nil
	}

	if v := w.screen.verdict; following == w.work.shown && v != nil && v.Kind != report.Passed {
		w.heading = append(w.heading, "This exercise has to pass before you move on.")
	}
	w.work = w.work.show(following)
	return nil
}

// edit opens e in the learner's editor, which gets the terminal as the shell left it.
func (w *watcher) edit(ctx context.Context, e *course.Exercise) error {
	file := fileToEdit(e)
	w.Term.Printf("Opening %s…\n", file)
	ed, err := findEditor()
	if err != nil {
		return err
	}
	if w.keyboard != nil && !ed.hasWindow() {
		w.keyboard.stop()
		defer w.keyboard.start()
	}
	return openInEditor(ctx, w.Term, ed, e.Path(file))
}

// showHint prints the next hint. If a run has erased the last one from the screen, it repeats that first.
func (w *watcher) showHint(ctx context.Context, e *course.Exercise) {
	level := 0
	if w.Term.IsScreen && !w.screen.hinted {
		level = code.ShownHintLevel(w.App, e)
	}
	w.screen.hinted = true
	w.runLine(ctx, fmt.Sprintf("hint -level %d %s", level, e.ID))
}

// showFullReport prints the report on the screen again, without shortening it.
func (w *watcher) showFullReport() {
	v := w.screen.verdict
	if v == nil {
		w.Term.Println("There is no report.")
		return
	}
	v.Print(w.Term)
	v.PrintLuckNotice(w.Term)
}

// showSolution is like the diff command, but doesn't wait for the answer to its question, so that saves are still noticed.
func (w *watcher) showSolution(ctx context.Context, e *course.Exercise) error {
	question, err := code.QuestionBeforeSolution(w.App, e)
	if err != nil {
		return err
	}
	if w.screen.asking = question != ""; w.screen.asking {
		w.Term.Pose(question)
		w.Term.Println() // a run's status line would erase a line that hasn't ended
		return nil
	}
	return code.Diff(ctx, w.App, []string{"-yes", e.ID})
}
