package guide

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestList_ShowsALineUntilItsCodeChanges(t *testing.T) {
	root := tooltest.CopyOfCourse(t, "slides", "exercises_test/chapter4")
	a := clitest.App(t)
	require.NoError(t, a.Tracker.WelcomeNewcomer())
	show := func() (list tooltest.Output, row string) {
		text, err := a.Term.Capture(func() error { return List(t.Context(), a, nil) })
		require.NoError(t, err)
		at, err := a.Tracker.Position()
		require.NoError(t, err)
		return tooltest.NewOutput(t, "workshop list", text), LinesSummary(a.Term, at)
	}

	list, row := show()
	list.Has("First actor", "The parts lab     3 min", "The parts lab    10 min", "wiring     not played")
	assert.Empty(t, row)

	kinds, err := a.Course.Exercise("kinds")
	require.NoError(t, err)
	lease, err := a.Course.Exercise("lease")
	require.NoError(t, err)
	a.Tracker.RecordLine(kinds, labproc.Line{Outcome: labproc.Passed, Summary: "all were reached"})
	a.Tracker.RecordLine(lease, labproc.Line{Outcome: labproc.Failed, Summary: "a zombie answered"})
	list, row = show()
	list.Has("ok    kinds      all were reached", "FAIL  lease      a zombie answered")
	assert.Equal(t, "Lab ✓ kinds ○ placement ○ lookup ✗ lease ○ failover ○ eviction ○ wiring ○ wallet", row)
	assert.LessOrEqual(t, len([]rune(row)), 80)

	file := kinds.MainFile(kinds.LearnerDir())
	fixture.Write(t, root, file, fixture.Read(t, root, file)+"\nvar more int\n")
	list, _ = show()
	list.Has("kinds      not played with this code").Excludes("all were reached")
}

func TestNext_CountsTheRunsOfThePartsLab(t *testing.T) {
	w := newWalker(t)
	w.progress.Agenda.IDs = []string{"4.0", "4.1", "4.20"}
	w.pass("4.0", false)
	_, printed := w.next()
	printed.Has("1 of 5 required steps done", "Next, run the parts lab.")

	w.pass("4.20", false)
	w.pass("4.1", false)
	_, printed = w.next()
	printed.Has("3 of 4 required steps done", "The tests of Wiring pass. Next, run the parts lab.").Excludes("finished")

	w.pass("4.0", true)
	w.pass("4.20", true)
	_, printed = w.next()
	printed.Has("5 of 5 required steps done", "You've finished").Excludes("Next, run")
}

func TestNext_LeadsFromEvictionToThePartsLabWithoutWiring(t *testing.T) {
	w := newWalker(t)
	w.progress.Agenda.IDs = []string{"4.7"}
	w.pass("4.7", false)
	at, printed := w.next()
	printed.Has("1 of 2 required steps done", "The tests of Eviction pass. Next, run the parts lab.").Excludes("finished")
	assert.Len(t, labParts(at), 6)

	w.pass("4.7", true)
	_, printed = w.next()
	printed.Has("2 of 2 required steps done", "You've finished", "watch wiring").Excludes("Next, run")
}

func TestList_ShowsNoGreenLineForAPartThatHasNotPassed(t *testing.T) {
	c := tooltest.Course(t)
	kinds, err := c.Exercise("kinds")
	require.NoError(t, err)
	p := progress.Progress{Lines: map[string]progress.Line{kinds.ID: {Outcome: string(labproc.Passed), Code: "fingerprint"}}}

	for state, isGreen := range map[learner.State]bool{learner.Passed: true, learner.Started: false, learner.Changed: false} {
		at := learner.NewPosition(c, p, learner.States{kinds: state})
		at.Files = learner.Snapshot{kinds: "fingerprint"}
		assert.Equal(t, isGreen, lineOf(at, kinds).Outcome.Passes(), state)
	}
}
