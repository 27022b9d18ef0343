package watch

import (
	"cmp"
	"context"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/class"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/code"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

const (
	runKey  = "r" // also stands for an empty line
	quitKey = "q"
	diffKey = "d"

	keysAfterPass = "n next, d diff" // they always work, but are offered only then
	usualKeys     = "e edit, h hint, r run, l list, q quit"
	allKeys       = "The keys are: " + keysAfterPass + ", " + usualKeys + ",\nt trace, f full report, p price."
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
	switch e := w.work.shown; key {
	case "n":
		at, err := w.Tracker.Position()
		if err != nil {
			return err
		}
		if following := at.Current(); at.IsOpen(following) {
			if r := w.screen.result; following == e && r != nil && !r.Solved() {
				w.heading = append(w.heading, "This exercise has to pass before you move on.")
			}
			w.work = w.work.show(following)
		} else {
			guide.Proceed(w.App, at) // nothing is left
		}
	case runKey:
		w.work = w.work.show(e)
	case "e":
		if err := w.edit(ctx, e); err != nil {
			w.Term.Println(w.Term.Wrap(fmt.Sprintf("Could not edit the file: %v.", err), "")) // keep watching
		}
	case diffKey:
		return w.showSolution(ctx, e)
	case "h":
		w.showHint(ctx, e)
	case "t":
		w.runLine(ctx, cmp.Or(w.screen.offered[key], "trace "+e.ID)) // a lab has its own
	case "p":
		w.runLine(ctx, "price "+e.ID)
	case "f":
		return w.showFullReport()
	case "l":
		return guide.List(ctx, w.App, []string{e.Chapter().ID}) // the full list would not fit on one screen
	case "?":
		if joined, err := room.Load(w.Course.Root); err == nil && joined == nil {
			w.Term.Println(allKeys)
		} else if err := class.Hand(ctx, w.App, nil); err != nil {
			w.Term.Println(err) // keep watching
		}
	default:
		if command := w.screen.offered[key]; command != "" {
			w.runLine(ctx, command)
		} else {
			w.Term.Printf("Unknown key %q.\n%s\n", key, allKeys)
		}
	}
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
func (w *watcher) showFullReport() error {
	if w.screen.result == nil {
		w.Term.Println("There is no report.")
		return nil
	}
	text, err := w.Term.Capture(func() error { return w.Runner.PrintReport(w.screen.result) })
	w.Term.Printf("%s", w.withKeys(text))
	return err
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
