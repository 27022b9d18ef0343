package learner

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestPosition_AgendaRequiresOptionalExercise(t *testing.T) {
	c := tooltest.Course(t)
	day, err := agenda.Load(c, "one-day")
	require.NoError(t, err)
	planned, all := day.Exercises(c), States{}
	for _, e := range planned {
		all[e] = Untouched
	}
	last, tested := planned[len(planned)-1], planned[len(planned)-2]
	last.Level = course.Stretch
	all[planned[0]], all[tested] = Started, Passed // the class moved on from the first exercise
	at := NewPosition(c, progress.Progress{Agenda: day, Tested: tested.ID, Exercises: map[string]progress.Record{tested.ID: {Passed: "x"}}}, all)
	if got := at.Current(); got != last {
		t.Errorf("after %s, the current exercise is %s, want %s", at.LastTested.ID, got.ID, last.ID)
	}
}

func TestUpcoming_PassesOverTracks(t *testing.T) {
	tr := &Tracker{course: tooltest.Course(t), Store: progress.Open(t.TempDir())}
	bank, err := tr.course.Exercise("bank")
	require.NoError(t, err)
	assert.Equal(t, []string{"Bank", "Remote greeter", "Remote ask"}, course.Titles(tr.Upcoming(bank)))
}

func TestTracker_OnlyAClassReopensAFinishedDay(t *testing.T) {
	tr := NewTracker(tooltest.Course(t), progress.Open(t.TempDir()), io.Discard, nil)
	require.NoError(t, tr.Store.Change(func(p *progress.Progress) {
		p.Exercises["4.7"] = progress.Record{Passed: "fingerprint", Revision: 1, Recent: true} // before Wiring existed
	}))
	after := func(take func(agenda.Agenda) error, ids ...string) []string {
		require.NoError(t, take(agenda.Agenda{Name: "day", IDs: ids}))
		p, err := tr.Progress()
		require.NoError(t, err)
		return p.Agenda.IDs
	}

	assert.Equal(t, []string{"4.7"}, after(tr.Choose, "4.7", "4.20"))
	assert.Equal(t, []string{"4.20"}, after(tr.Choose, "4.20"), "an agenda without Eviction is not the finished day")
	assert.Equal(t, []string{"4.7"}, after(tr.Follow, "4.7"))
	assert.Equal(t, []string{"4.7", "4.20"}, after(tr.Follow, "4.7", "4.20"))
	assert.Equal(t, []string{"4.7", "4.20"}, after(tr.Choose, "4.7", "4.20"), "the class's Wiring stays")
}
