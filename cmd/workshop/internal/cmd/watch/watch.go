package watch

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// Run runs an exercise's tests on every save, until ctx is done or the learner quits.
// A [worklist] decides which tests to run.
func Run(ctx context.Context, a *cli.App, args []string) error {
	names, err := cli.ParseFlags("watch", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("watch", names)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		at, err := a.Tracker.Position()
		if err != nil {
			return err
		}
		if due := at.DueLabStep(); due != nil && e == at.Current() {
			e = due // its pass leads to the lab
		}
	}
	return RunFrom(ctx, a, e, "")
}

// RunFrom implements watch, starting with e. The address is that of the book, or "" if this process doesn't serve it.
func RunFrom(ctx context.Context, a *cli.App, e *course.Exercise, address string) error {
	w := &watcher{App: a, address: address, ahead: precompiler{compile: a.Runner.Compile}}
	defer a.Runner.DropLuckNotices() // each report has had its notice
	if err := w.watch(ctx, e); err != nil {
		return err
	}
	return w.saveEarlyPasses(ctx)
}

// watch sets up the keys, and runs the loop until ctx is done or the learner quits.
func (w *watcher) watch(ctx context.Context, e *course.Exercise) error {
	a := w.App
	watching, quit := context.WithCancel(ctx)
	defer quit()
	if a.Term.Device == nil {
		w.keys = a.Term.NextKey()
	} else {
		restore := w.useKeyboard(a.Term.Device, quit)
		defer restore()
		watching = context.WithValue(watching, terminal.RestoreKey{}, restore)
	}
	defer a.Term.OfferKeys(w.offerKey)()
	defer a.Runner.MarkRunning(watching, verdict.Watch)()
	err := w.loop(watching, e)
	if watching.Err() != nil {
		return ctx.Err() // nil if the learner has quit
	}
	return err
}

// loop tests e, and then responds to saves and keys.
func (w *watcher) loop(ctx context.Context, e *course.Exercise) error {
	var seen learner.Snapshot
	for {
		at, err := w.Tracker.Position()
		if err != nil {
			return err
		}
		now := at.Files // taken before the tests run, so that no save is missed
		if seen == nil {
			w.work = newWorklist(at, now, e)
		} else {
			w.work = w.work.afterSave(at, now.ChangedSince(seen, at.All))
		}
		seen = now
		keys := w.keys
		if w.work.next() == w.work.shown {
			keys = nil // a key refers to the verdict on the screen, so it waits for that
		}
		key, err := runUntilChange(ctx, seen, keys, func(ctx context.Context) error { return w.step(ctx, at) })
		if err == nil && key != "" && key != quitKey {
			if err = w.press(ctx, key); w.keyboard == nil {
				w.keys = w.Term.NextKey()
			}
		}
		if err != nil || key == quitKey {
			return err
		}
	}
}

// A watcher carries out a [worklist], and prints the results.
type watcher struct {
	*cli.App

	address  string
	work     worklist
	keys     <-chan string
	ahead    precompiler
	keyboard *keyboard // sends to keys; nil if those are lines of input
	heading  []string  // notices and lines about other stages, to print above the next report
	screen   screenState
}

// screenState describes what watch has printed since it last cleared the screen.
type screenState struct {
	verdict *report.Verdict         // nil if there is none
	offered map[terminal.Key]string // the command that each key stands for
	hinted  bool                    // there is a hint
	asking  bool                    // it asks whether to show the solution, so the next key is the answer

	playedLab    bool // it shows a run of a lab instead of the verdict
	awaitsChecks bool // it says that passes are still being checked
}

// step runs the tests that are next. If there are none, it checks an early pass for data races, or else compiles what the
// learner will need, until ctx is done.
func (w *watcher) step(ctx context.Context, at *learner.Position) error {
	e := w.work.next()
	if e == nil {
		if early := w.Runner.Unconfirmed(); early != nil {
			return w.confirm(ctx, early)
		}
		defer w.ahead.start(ctx, w.Runner.BuildsOf(at.Way, w.Tracker.Upcoming(w.work.shown)))()
		<-ctx.Done()
		return nil
	}
	wasShown := e == w.work.shown
	if wasShown {
		w.takeScreen()
	}
	v, err := w.Runner.TryEarly(ctx, e)
	if runner.IsOutdated(err) {
		return nil // e is still in the queue
	}
	if w.explainsNoVerdict(e, err) {
		w.work = w.work.afterRun(at, e, testsNotRun, nil)
		return nil
	}
	if err != nil {
		return err
	}
	w.work = w.work.afterRun(at, e, outcomeOf(v), w.Tracker.StagesToRecheck(at, e))
	w.recheckWholes(e)
	switch isShown := e == w.work.shown; {
	case !isShown && wasShown:
		w.NotifyRoom(ctx, v)
		w.heading = append(w.heading, w.brief(v))
		return nil
	case !isShown:
		if at.IsOpen(e) || v.Kind != report.Passed { // a stage that still passes is no news
			w.Term.Println(w.brief(v))
			v.PrintNews(w.Term)
		}
		if at.IsOpen(e) && v.Kind == report.Passed {
			w.notifyRoomInPassing(ctx, v)
		}
		return nil
	case !wasShown:
		w.heading = append(w.heading, w.Term.Paint(terminal.Red, "The stage "+e.Title+" no longer passes."))
		w.takeScreen()
	}
	w.notePlace()
	w.NotifyRoom(ctx, v)
	return w.printScreen(ctx, v)
}

// explainsNoVerdict reports whether err means that another run of e may get a verdict. If so, it tells the learner.
func (w *watcher) explainsNoVerdict(e *course.Exercise, err error) bool {
	retry := " by pressing Enter."
	if e != w.work.shown {
		retry = ": go tool workshop test " + e.Name()
	}
	if _, unjudged := errors.AsType[*suite.UnjudgedError](err); unjudged {
		w.Term.Println(w.Term.Wrap("There is "+err.Error()+retry, ""))
		return true
	}
	if failure, ok := errors.AsType[*gobuild.DownloadError](err); ok {
		w.Term.Println(w.Term.Wrap("There is no verdict on "+e.Title+", because "+failure.Advice()+retry, ""))
		if failure.Cause != "" {
			w.Term.Printf("\n%s\n", w.Term.Wrap("The go command reported: "+failure.Cause, ""))
		}
		return true
	}
	return false
}

func outcomeOf(v *report.Verdict) outcome {
	switch {
	case v.Kind == report.Passed:
		return testsPassed
	case v.Ended == suite.Broken:
		return testsNotRun
	}
	return testsFailed
}

// notePlace records that the learner is working on the exercise on the screen, unless the worklist keeps their place.
func (w *watcher) notePlace() {
	if !w.work.keepsPlace {
		w.Tracker.MoveTo(w.work.shown)
	}
}

// takeScreen clears the screen for the report of the exercise that is shown.
func (w *watcher) takeScreen() {
	w.notePlace()
	w.screen = screenState{}
	w.Term.ClearScreen()
	w.Term.Measure()
	for _, line := range w.heading {
		w.Term.Println(line)
	}
}

// brief returns one line about v, whose exercise doesn't have the screen.
func (w *watcher) brief(v *report.Verdict) string {
	name, summary := w.Term.Paint(terminal.Bold, v.Exercise.Title+":"), v.Summary()
	if v.Counts() {
		return name + " " + w.Term.Paint(terminal.Green, summary)
	}
	return fmt.Sprintf("%s %s. Run: go tool workshop test %s", name, w.Term.Paint(terminal.Red, summary), v.Exercise.Name())
}

// printScreen prints the report of v, shortened to fit, and what the learner can do next.
func (w *watcher) printScreen(ctx context.Context, v *report.Verdict) error {
	e := v.Exercise
	at, err := w.Tracker.Position()
	if err != nil {
		return err
	}
	w.screen.verdict = v
	footer := w.footer(ctx, at, v)
	broken := slices.DeleteFunc(slices.Clone(at.All), func(other *course.Exercise) bool {
		lostPass := at.States[other] == learner.Changed || at.IsUnfinished(other) && w.Runner.HasPassedEarly(other)
		return other == e || !lostPass || w.work.isQueued(other)
	})
	const cursorRow, rowsForOthers = 1, 3 // the results that are yet to come
	columns := max(w.Term.Width, 1)
	rows := w.Term.Height - cursorRow - terminal.RowsOfLines(w.heading, columns) - min(len(w.work.queue), rowsForOthers)
	w.heading = nil
	text := v.Fit(w.Term, rows-terminal.RowsOf(footer, columns)-min(len(broken), 1))
	if len(broken) > 0 {
		text += fmt.Sprintf("%s Run: go tool workshop test %s\n", w.Term.Paint(terminal.Red, noLongerPass(broken)), broken[0].Name())
	}
	if v.Kind == report.Passed {
		afterword, _ := w.Term.Capture(func() error {
			w.printAfterPass(at, e)
			if at.FinishedAgenda() {
				w.printPendingChecks()
			}
			return nil
		})
		text += afterword
	}
	if text += "\n" + footer; w.Term.Height > 0 && terminal.RowsOf(text, columns) > rows {
		text = strings.Replace(text, "\n\n", "\n", terminal.RowsOf(text, columns)-rows)
	}
	w.Term.Printf("%s", text)
	return nil
}

// footer returns the lines that end the screen: what to read, the progress after a pass or else the file to edit, and the keys.
func (w *watcher) footer(ctx context.Context, at *learner.Position, v *report.Verdict) string {
	lines, moves := w.whatToRead(at, v.Exercise), usualKeys
	isBetweenParts := v.Kind == report.Passed || v.Kind == report.NotStarted // a failure needs the row for itself
	if lab := guide.LinesSummary(w.Term, at); lab != "" && isBetweenParts && v.Exercise.Scene != "" {
		lines = append(lines, lab)
	}
	if v.Kind == report.Passed {
		lines, moves = append(lines, w.Term.Wrap(guide.ProgressSummary(at), "")), keysAfterPass+", "+moves
	} else {
		lines = append(lines, "File: "+fileToEdit(v.Exercise))
	}
	if v.HasFailureTrace() {
		moves = "t trace, " + moves
	}
	if w.Room.Begin(ctx) {
		moves += ", ? raise your hand"
	}
	return fmt.Sprintf("%s\nSave, or %s a key: %s\n", strings.Join(lines, "\n"), w.keyVerb(), moves)
}

// printAfterPass prints what there is to read about e, and what follows it.
func (w *watcher) printAfterPass(at *learner.Position, e *course.Exercise) {
	guide.PrintAfterPass(w.Term, at, e)
	switch following := at.StageAfter(e); {
	case at.LacksOwnLab(e) && at.FinishedAgenda():
		w.Term.Println()
		guide.PrintLabStep(w.Term, at.Way, e)
		w.Term.Printf("\n%s\nFor what comes next, %s n.\n", w.Term.Paint(terminal.Green, at.Way.Ending().Heading), w.keyVerb())
	case labStepAfter(at, e) != nil:
		w.Term.Println()
		guide.PrintLabStep(w.Term, at.Way, labStepAfter(at, e))
	case at.Way.AwaitsLab(e):
		w.Term.Println()
		guide.PrintLabStep(w.Term, at.Way, e)
	case following != nil && !at.IsOpen(e):
		w.Term.Printf("\nYour next save continues with %s. Read %s\n", w.Term.Paint(terminal.Bold, following.Title), following.Page())
	case at.FinishedAgenda():
		w.Term.Printf("\n%s For what comes next, %s n.\n", w.Term.Paint(terminal.Green, at.Way.Ending().Heading), w.keyVerb())
	default:
		guide.PrintDetours(w.Term, at)
	}
}

// noLongerPass returns a short sentence about one or more exercises that used to pass.
func noLongerPass(failing []*course.Exercise) string {
	if len(failing) == 1 {
		return failing[0].Title + " no longer passes."
	}
	return fmt.Sprintf("%s and %d more no longer pass.", failing[0].Title, len(failing)-1)
}

// whatToRead returns lines that point to the introductions before e, until the learner begins e, and to the book's address, if any.
func (w *watcher) whatToRead(at *learner.Position, e *course.Exercise) (lines []string) {
	if at.States[e] == learner.Untouched {
		introductions, _ := at.Way.Approach(e)
		for _, s := range introductions {
			lines = append(lines, "Read first: "+s.Page)
		}
	}
	if w.address != "" {
		lines = append(lines, w.Term.Paint(terminal.Faint, "The book is at "+w.address))
	}
	return lines
}
