package watch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/code"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/testcmd"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestWatch_NamesFailingExercisesInOneLine(t *testing.T) {
	failing := []*course.Exercise{{ID: "1.3", Title: "Mailbox"}, {ID: "1.4"}, {ID: "2.0"}}
	assert.Equal(t, "Mailbox no longer passes.", noLongerPass(failing[:1]))
	assert.Equal(t, "Mailbox and 2 more no longer pass.", noLongerPass(failing))
}

func TestWatch_NoticesEveryEditWhileIdle(t *testing.T) {
	root := tooltest.Workshop(t)
	exercises := clitest.App(t).Course.Exercises()
	notices := func(within time.Duration, edit func()) (noticed bool) {
		seen, err := learner.TakeSnapshot(exercises)
		require.NoError(t, err)
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second+within)
			defer cancel()
			time.AfterFunc(time.Second, edit)
			_, err := awaitChange(ctx, seen, nil)
			noticed = err == nil
		})
		return noticed
	}
	const added = "chapters/chapter9/02_two/sub/more.go"
	write := func(text string) func() {
		return func() {
			fixture.Write(t, root, added, text)
			assert.NoError(t, os.Chtimes(added, time.Time{}, time.Unix(1e9, 0)))
		}
	}
	assert.True(t, notices(poll, write("package a\n")), "a new file")
	assert.True(t, notices(poll, write("package ab\n")), "an edit")
	assert.True(t, notices(5*time.Second, write("package ac\n")), "the same size and time")
	assert.False(t, notices(5*time.Second, write("// Comment.\npackage ac\n")), "a comment")
	assert.False(t, notices(poll, write("// Comment.\npackage ad\n")), "an idle poll must not read the files")
	assert.True(t, notices(poll, func() { fixture.Write(t, root, added, "// Comment.\npackage ae\n") }), "the same size")
	require.NoError(t, os.Chtimes(added, time.Time{}, time.Now().Add(time.Hour)))
	assert.True(t, notices(2*glance, write("package af\n")), "the file that was saved last")
	assert.True(t, notices(poll, func() { assert.NoError(t, os.Remove(added)) }), "a removal")
}

func TestFindEditor(t *testing.T) {
	program := filepath.Join(t.TempDir(), "my editor.exe")
	require.NoError(t, os.WriteFile(program, nil, 0o700)) //nolint:gosec // it must be executable
	t.Setenv("VISUAL", "")
	t.Setenv("EDITOR", " ")
	_, err := findEditor()
	require.ErrorContains(t, err, "no editor is set")
	t.Setenv("EDITOR", "no-such-editor")
	_, err = findEditor()
	require.ErrorContains(t, err, `"no-such-editor" was not found`)
	for _, written := range []string{program, `"` + program + `"`, strings.ReplaceAll(program, " ", `\ `)} {
		t.Setenv("VISUAL", written+` -c 'set number' -a ""`)
		got, err := findEditor()
		require.NoError(t, err)
		assert.Equal(t, editor{program, "-c", "set number", "-a", ""}, got)
		assert.False(t, got.hasWindow())
	}
	assert.True(t, editor{"bin/Code.cmd", "-w"}.hasWindow())
}

func TestWatch_ASaveWithdrawsTheQuestion(t *testing.T) {
	tooltest.Workshop(t)
	w := &watcher{App: clitest.App(t)}
	var out strings.Builder
	w.Term.Out, w.work.shown = &out, w.Course.Exercises()[0]
	require.NoError(t, w.press(t.Context(), "d"))
	assert.True(t, strings.HasSuffix(out.String(), "[y/N] \n"), "watch must end the line, and not wait for the answer: %s", &out)
	w.takeScreen()
	require.NoError(t, w.press(t.Context(), "y"))
	assert.NotContains(t, out.String(), "+++ solution")
}

func TestWatch_OneKeyAnswersTheQuestion(t *testing.T) {
	tooltest.Workshop(t)
	w := &watcher{App: clitest.App(t)}
	w.work.shown = w.Course.Exercises()[0]
	press := func(key string) tooltest.Output {
		text, err := w.Term.Capture(func() error { return w.press(t.Context(), key) })
		require.NoError(t, err)
		return tooltest.NewOutput(t, key, text)
	}
	press("d").Has("[y/N]")
	press("n").Has("Canceled.").Excludes("+++ solution")
	press("y").Has("Unknown key").Excludes("+++ solution")
}

func TestWatch_SaysWhyNextStays(t *testing.T) {
	tooltest.Workshop(t)
	w := &watcher{App: clitest.App(t)}
	w.work.shown = w.Course.Exercises()[0]
	w.screen.verdict = w.Runner.Judge(&suite.Result{Exercise: w.work.shown, Ended: suite.Broken}, "")
	require.NoError(t, w.press(t.Context(), "n"))
	assert.Equal(t, []string{"This exercise has to pass before you move on."}, w.heading)
}

func TestWatch_QuestionMarkListsTheKeysOutsideAClass(t *testing.T) {
	tooltest.Workshop(t)
	w := &watcher{App: clitest.App(t)}
	text, err := w.Term.Capture(func() error { return w.press(t.Context(), "?") })
	require.NoError(t, err)
	tooltest.NewOutput(t, "?", text).Has(usualKeys).Excludes("room", "Unknown")
}

// watcherAtTerminal returns a watcher that shows the first exercise to a learner who presses single keys.
func watcherAtTerminal(t *testing.T) *watcher {
	t.Helper()
	tooltest.Workshop(t)
	w := &watcher{App: clitest.App(t), keyboard: new(keyboard)}
	w.work.shown = w.Course.Exercises()[0]
	w.Term.Out, w.Term.IsScreen, w.Term.IsInteractive = io.Discard, true, true
	w.RunCommand = func(ctx context.Context, args []string) error {
		commands := map[string]func(context.Context, *cli.App, []string) error{"hint": code.Hint, "replay": testcmd.Replay, "trace": testcmd.Trace}
		return commands[args[0]](ctx, w.App, args[1:])
	}
	w.Term.OfferKeys(w.offerKey)
	return w
}

func pressKey(t *testing.T, w *watcher, key string) tooltest.Output {
	t.Helper()
	text, err := w.Term.Capture(func() error { return w.press(t.Context(), key) })
	require.NoError(t, err)
	return tooltest.NewOutput(t, key, text)
}

func TestWatch_RepeatsAnErasedHint(t *testing.T) {
	w := watcherAtTerminal(t)
	pressKey(t, w, "h").Has("hint 1 of 3", "press h")
	w.takeScreen()
	pressKey(t, w, "h").Has("hint 1 of 3")
	pressKey(t, w, "h").Has("hint 2 of 3")
	pressKey(t, w, "h").Has("hint 3 of 3", "press d")
}

func TestWatch_QuitsWhileAnotherKeyWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, d := new(watcher), newFakeDevice()
		run, quit := context.WithCancel(t.Context())
		stop := w.useKeyboard(d, quit)
		d.typeSlowly("h|n|q", time.Second)
		stop()
		require.Error(t, run.Err())
		assert.Equal(t, "h", <-w.keys)
	})
}

func TestWatch_TraceKeyRunsTheOfferedCommand(t *testing.T) {
	w := watcherAtTerminal(t)
	w.screen.offered = map[terminal.Key]string{"t": "trace no-such-exercise"}
	pressKey(t, w, "t").Has("no-such-exercise")
}

func TestWatch_RestoresTheTerminalAtTheEnd(t *testing.T) {
	tooltest.Workshop(t)
	a, d := clitest.App(t), newFakeDevice()
	a.Term.Out, a.Term.Device = io.Discard, d
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, RunFrom(ctx, a, a.Course.Exercises()[0], ""), context.Canceled)
	assert.EqualValues(t, 1, d.restores.Load())
}

func TestWatch_RestoresTheTerminalForAnEditor(t *testing.T) {
	t.Setenv("VISUAL", `"`+os.Args[0]+`" -test.run=^$`)
	w, d := watcherAtTerminal(t), newFakeDevice()
	stop := w.useKeyboard(d, func() {})
	pressKey(t, w, "e").Has("Opening").Excludes("Could not")
	assert.EqualValues(t, 1, d.restores.Load())
	stop()
	assert.EqualValues(t, 2, d.restores.Load(), "it has read keys again")
}

func TestWatch_ScreenFitsAndEndsWithTheFileOrTheProgress(t *testing.T) {
	w := watcherAtTerminal(t)
	e := w.work.shown
	screen := func(r *suite.Result, rows int) tooltest.Output {
		w.Term.Width, w.Term.Height = 120, rows
		text, err := w.Term.Capture(func() error { return w.printScreen(t.Context(), w.Runner.Judge(r, "")) })
		require.NoError(t, err)
		assert.Less(t, terminal.RowsOf(text, 120), rows, text)
		return tooltest.NewOutput(t, "watch", text)
	}
	failed := &suite.Test{Name: e.Tests[0], Ended: suite.Failed, TraceFile: "trace.html", Output: slices.Repeat([]string{"      1  a step"}, 20)}
	screen(&suite.Result{Exercise: e, Ended: suite.Failed, Tests: []*suite.Test{failed}}, 12).
		Has("full report: press f", "File: "+tooltest.One+"\nSave, or press a key: t trace")
	pressKey(t, w, "f").Has(strings.Repeat("      1  a step\n", 20), "this failure: press t")

	passed := &suite.Test{Name: e.Tests[0], Ended: suite.Passed}
	screen(&suite.Result{Exercise: e, Ended: suite.Passed, Tests: []*suite.Test{passed}}, 10).
		Has("solution: press d", "required steps done.\nSave, or press a key: n next")
}

// A reportingDevice prints when it is restored, for a test whose process crashes.
type reportingDevice struct{ *fakeDevice }

func (reportingDevice) Restore() { fmt.Println("restored") }

func TestWatch_RestoresTheTerminalIfAGoroutinePanics(t *testing.T) {
	if os.Getenv("WATCH_TEST_PANICS") != "" {
		root := tooltest.Workshop(t)
		fixture.Write(t, root, tooltest.One, "not Go\n") // fails before anything is compiled
		a := clitest.App(t)
		a.Term.Out, a.Term.Device = io.Discard, reportingDevice{newFakeDevice()}
		a.Runner.Compile = func(context.Context, runner.Build) error { panic("in the precompiler") }
		t.Fatal(Run(t.Context(), a, []string{"one"}))
	}
	if testing.Short() {
		t.Skip("runs the go command")
	}
	crash := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
	crash.Env = append(crash.Environ(), "WATCH_TEST_PANICS=1", "TMPDIR="+t.TempDir())
	out, err := crash.CombinedOutput()
	require.Error(t, err)
	assert.Contains(t, string(out), "restored\npanic: in the precompiler")
}

func TestWatch_SaveCancelsRun(t *testing.T) {
	root := tooltest.Workshop(t)
	a := clitest.App(t)
	seen, err := learner.TakeSnapshot(a.Course.Exercises())
	if err != nil {
		t.Fatal(err)
	}
	key, err := runUntilChange(t.Context(), seen, nil, func(ctx context.Context) error {
		tooltest.Solve(t, root)
		<-ctx.Done() // simulates an infinite loop
		return ctx.Err()
	})
	require.NoError(t, err)
	assert.Empty(t, key)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if _, err := runUntilChange(stopped, seen, nil, func(ctx context.Context) error { return ctx.Err() }); !errors.Is(err, context.Canceled) {
		t.Errorf("error = %v, want context.Canceled", err)
	}
}

func TestEnding_LeadsOnFromTheAfternoon(t *testing.T) {
	c := tooltest.Course(t)
	e, err := c.Exercise(report.WholeClusterID)
	require.NoError(t, err)
	at := learner.NewPosition(c, progress.Progress{
		Agenda:    agenda.Agenda{Name: "short", IDs: []string{e.ID}},
		Exercises: map[string]progress.Record{e.ID: {Passed: "x"}},
	}, learner.States{e: learner.Passed})

	var out strings.Builder
	a := &cli.App{Course: c, Term: &terminal.Terminal{Out: &out}}
	(&watcher{App: a}).printAfterPass(at, e)
	tooltest.NewOutput(t, "watch", out.String()).Has("You've finished the agenda short! For what comes next")

	out.Reset()
	guide.Proceed(a, at)
	tooltest.NewOutput(t, "next", out.String()).Has("You built a cluster", "go tool workshop watch wallet", "start -agenda all")
}

func TestWatch_NamesTheRound(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	clitest.FailRound(t, e, 4)
	w := &watcher{App: clitest.App(t)}
	w.Term.Width = 100
	r := tooltest.ResultInRound(e, 1)
	v := w.Runner.Judge(r, "")
	v.Earlier = &suite.Test{Name: e.Tests[1]}
	text := v.Fit(w.Term, 100)
	tooltest.NewOutput(t, "watch", text).Has("round 4 of 6, ", "Round 1 passed before", "still counts")

	r.Partial = true
	assert.NotContains(t, w.Runner.Judge(r, "").Summary(), "round", "a pattern may have left out earlier rounds")
}

func TestVerdict_AnnouncesEachRoundOnce(t *testing.T) {
	root, e := tooltest.WholeCluster(t)
	fixture.Replace(t, root, e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	clitest.FailRound(t, e, 1)
	assert.NotContains(t, learner.SavedVerdict(root, e.ID).Output, "passes.")

	for i, news := range []string{
		"Round 3 passes.",
		"Round 4 passes. Now see a zombie: go tool workshop lab whole",
		"Round 5 passes. See your lease stop the zombie: go tool workshop lab whole",
	} {
		v := clitest.Save(t, tooltest.ResultInRound(e, 4+i))
		assert.Contains(t, learner.SavedVerdict(root, e.ID).Notes, news)
		screen := v.Fit(new(terminal.Terminal), 100)
		assert.Contains(t, screen, news+"\n\nWhole cluster: round")

		clitest.FailRound(t, e, 4+i)
		assert.NotContains(t, learner.SavedVerdict(root, e.ID).Output, "passes.")
	}
}

func TestStages_WatchKeepsTheCause(t *testing.T) {
	tooltest.FromScratch(t)
	w := &watcher{App: clitest.App(t)}
	w.Term.Width, w.Term.Height = 80, 24
	e, err := w.Course.Exercise(scratch.Exercise)
	require.NoError(t, err)
	r := tooltest.StagesWith(map[string]labproc.Outcome{"kill": labproc.Failed})
	r.Lab.Results[2].Timeline = slices.Repeat(scratch.Timeline{{Text: "0.3s n1: GET kv/a -> " + strings.Repeat("x", 90)}}, 22)
	for want, r := range map[string]*suite.Result{
		`(?s)FAIL  Stage 1.*Detail of kill.*Are the balance.*a log line`: r, `all 4 stages pass\n$`: tooltest.StagesWith(nil),
	} {
		r.Exercise = e
		text := w.Runner.Judge(r, "").Fit(w.Term, 21)
		assert.Regexp(t, want, text)
		assert.LessOrEqual(t, terminal.RowsOfLines(strings.Split(strings.TrimSpace(text), "\n"), 80), 21)
	}
	assert.Contains(t, w.Runner.Judge(r, "").Fit(new(terminal.Terminal), 0), "What led to it", "a pipe gets the whole report")
}
