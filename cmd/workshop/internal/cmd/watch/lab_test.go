package watch

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// watcherOnTheDay returns a watcher of a learner who follows the default agenda at 80x24, and is shown the named exercise.
func watcherOnTheDay(t *testing.T, name string) *watcher {
	t.Helper()
	tooltest.CopyOfCourse(t, "slides")
	w := &watcher{App: clitest.App(t)}
	w.Term.Width, w.Term.Height, w.Term.IsInteractive = 80, 24, true
	w.Term.OfferKeys(w.offerKey)
	require.NoError(t, w.Tracker.Follow(agenda.Default(w.Course)))
	var err error
	w.work.shown, err = w.Course.Exercise(name)
	require.NoError(t, err)
	return w
}

// A pass out of order doesn't move the learner, so its lab is not the one that is due.
func TestWatch_NextRunsTheLabThatTheScreenOffers(t *testing.T) {
	t.Run("on the day", func(t *testing.T) { checkNextRunsTheLab(t, watcherOnTheDay(t, "first-cluster")) })
	t.Run("without Wiring", func(t *testing.T) {
		w := watcherOnTheDay(t, "eviction")
		day := agenda.Default(w.Course)
		day.Name, day.IDs = "own", slices.DeleteFunc(slices.Clone(day.IDs), func(id string) bool { return id == "4.20" })
		require.NoError(t, w.Tracker.Follow(day))
		checkNextRunsTheLab(t, w)
	})
}

// checkNextRunsTheLab passes the exercise that w shows, and checks that the key n then runs the parts lab once.
func checkNextRunsTheLab(t *testing.T, w *watcher) {
	t.Helper()
	e := w.work.shown
	now, err := learner.TakeSnapshot(w.Course.Exercises())
	require.NoError(t, err)
	w.Tracker.Presume(e, learner.Fingerprints{Code: now[e]})
	at, err := w.Tracker.Position()
	require.NoError(t, err)
	screen, _ := w.Term.Capture(func() error { w.printAfterPass(at, e); return nil })
	require.Contains(t, screen, "run    enter n")

	var ran []string
	w.RunCommand = func(_ context.Context, args []string) error {
		ran = append(ran, strings.Join(args, " "))
		return nil
	}
	pressKey(t, w, "n")
	pressKey(t, w, "n")
	assert.Equal(t, []string{"lab parts"}, ran, "the second key moves on")
	assert.NotEqual(t, e, w.work.shown)
}

func TestWatch_ListFitsTheScreen(t *testing.T) {
	w := watcherOnTheDay(t, "first-actor")
	list := func() tooltest.Output {
		text, err := w.Term.Capture(func() error { return w.press(t.Context(), "l") })
		require.NoError(t, err)
		assert.Less(t, terminal.RowsOf(text, 80), 24, text)
		return tooltest.NewOutput(t, "l", text)
	}
	list().Has(">          First actor", "Wiring", "wiring     not played")

	require.NoError(t, w.Tracker.Follow(agenda.Agenda{}))
	for _, e := range w.Course.Chapter("4").Filter(w.Course.Exercises()) {
		w.work.shown = e
		w.Tracker.MoveTo(e)
		list().Has(">          "+e.Title, "go tool workshop list")
	}
}
