package watch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/quick"
)

func TestShortcuts_ReplaceOnlyTheCommandsForTheExerciseOnTheScreen(t *testing.T) {
	w := watcherAtTerminal(t)
	for _, c := range []struct{ label, command, key string }{
		{"Step through this failure: ", "trace one", "t"},
		{"  watch    ", "lab scratch -trace memory", "t"},
		{"  ", "trace -run TestX one", "s"},
		{"    replay:  ", "replay -run TestX 7 one", "a"},
		{"    replay:  ", "test -race -run TestX one", "a"},
		{"To finish the exercise, run them all: ", "test one", "r"},
		{"    hint:    ", "hint one", "h"},
		{"get the next hint:\n  ", "hint -round 2 one", "h"},
		{"Compare: ", "diff one", "d"},
		{"get those hints:\n  ", "hint -round 3 one", ""},
		{"Compare: ", "diff -stub one", ""},
		{"Compare: ", "diff two", ""},
		{"Compare: ", "diff one-more", ""},
	} {
		text := c.label + "go tool workshop " + c.command + "\n"
		if c.key == "" {
			assert.Equal(t, text, w.withKeys(text))
			continue
		}
		assert.Equal(t, c.label+"press "+c.key+"\n", w.withKeys(text))
		assert.Equal(t, c.command, w.screen.offered[c.key])
	}
	w.Term.IsInteractive = false
	assert.Equal(t, "go tool workshop diff one", w.withKeys("go tool workshop diff one"), "a pipe gets the command")
}

func TestShortcuts_RunTheirCommandUntilTheScreenIsCleared(t *testing.T) {
	w := watcherAtTerminal(t)
	w.withKeys("replay:  go tool workshop replay 0 one")
	pressKey(t, w, "a").Has(`invalid seed "0"`)
	w.takeScreen()
	pressKey(t, w, "a").Has("Unknown key")
}

func TestShortcuts_OfferKeysInTheirOwnOutput(t *testing.T) {
	quick.Skip(t, "runs the go command")
	w := watcherAtTerminal(t)
	fixture.Write(t, w.Course.Root, tooltest.One, "package one\n\nfunc Do(int) error { panic(1) }\n")
	pressKey(t, w, "t").Has("Compiling and testing", "replay:  press a").Excludes("go tool workshop")
	assert.Equal(t, "replay -run TestDo_RejectsNegative 1 one", w.screen.offered["a"])
	assert.Contains(t, learner.SavedVerdict(w.Course.Root, "9.1").Output, "go tool workshop replay", "the book has no keys")
}

func TestShortcuts_EndWithOneLuckNotice(t *testing.T) {
	quick.Skip(t, "compiles and runs exercises")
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
