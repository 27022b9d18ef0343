package watch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestShortcuts_ReplaceOnlyTheCommandsForTheExerciseOnTheScreen(t *testing.T) {
	w := watcherAtTerminal(t)
	e, other := w.work.shown, w.Course.Exercises()[1]
	screen := func(r *suite.Result) tooltest.Output {
		return tooltest.NewOutput(t, "watch", w.Runner.Judge(r, "").Fit(w.Term, 0))
	}
	crashed := func(output string) *suite.Result {
		test := &suite.Test{Name: "TestX", Ended: suite.Failed, Seed: 7, Output: []string{output}}
		return &suite.Result{Exercise: e, Ended: suite.Failed, Tests: []*suite.Test{test}}
	}

	screen(crashed("panic: 1")).Has("replay:  press a\n")
	assert.Equal(t, "replay -run TestX 7 one", w.screen.offered[terminal.ReplayKey])
	screen(crashed("WARNING: DATA RACE")).Has("replay:  press a\n")
	assert.Equal(t, "test -race -run TestX one", w.screen.offered[terminal.ReplayKey])
	screen(&suite.Result{Exercise: e, Ended: suite.Passed, Partial: true}).Has("run them all: press r\n")

	stages := tooltest.StagesWith(map[string]labproc.Outcome{"memory": labproc.Failed})
	stages.Exercise = e
	screen(stages).Has("watch    press t\n")
	assert.Equal(t, "lab scratch -trace memory", w.screen.offered[terminal.TraceKey])

	screen(&suite.Result{Exercise: e, Ended: suite.Failed, Unsolved: []*course.Exercise{other}}).Has("go tool workshop test " + other.Name())

	w.Term.IsInteractive = false // a pipe gets the command
	screen(crashed("panic: 1")).Has("replay:  go tool workshop replay -run TestX 7 one\n")
}

func TestShortcuts_RunTheirCommandUntilTheScreenIsCleared(t *testing.T) {
	w := watcherAtTerminal(t)
	w.Term.Suggest(terminal.ReplayKey, "go tool workshop replay 0 one")
	pressKey(t, w, "a").Has(`invalid seed "0"`)
	w.takeScreen()
	pressKey(t, w, "a").Has("Unknown key")
}

func TestShortcuts_OfferKeysInTheirOwnOutput(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the go command")
	}
	w := watcherAtTerminal(t)
	fixture.Write(t, w.Course.Root, tooltest.One, "package one\n\nfunc Do(int) error { panic(1) }\n")
	pressKey(t, w, "t").Has("Compiling and testing", "replay:  press a").Excludes("go tool workshop")
	assert.Equal(t, "replay -run TestDo_RejectsNegative 1 one", w.screen.offered["a"])
	assert.Contains(t, learner.SavedVerdict(w.Course.Root, "9.1").Output, "go tool workshop replay", "the book has no keys")
}

func TestShortcuts_EndWithOneLuckNotice(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	w := watcherAtTerminal(t)
	e := w.work.shown
	tooltest.Solve(t, w.Course.Root)
	solved, err := learner.TakeFingerprints(e)
	require.NoError(t, err)
	w.Tracker.Update(e, func(r *progress.Record) {
		r.Seen = progress.Failure{Code: solved.Code, Inputs: solved.Inputs, Test: e.Tests[0]}
	})

	for range 2 {
		text, err := w.Term.Capture(func() error { w.runLine(t.Context(), "replay 1 one"); return nil })
		require.NoError(t, err)
		assert.Equal(t, 1, strings.Count(text, "One failed"), text)
	}
}
