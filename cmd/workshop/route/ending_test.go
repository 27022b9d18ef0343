package route_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

func TestEnding_SuggestsWhatIsStillOpen(t *testing.T) {
	c, err := course.Load("../../..")
	require.NoError(t, err)
	for name, suggestions := range map[string][]string{
		"whole-cluster": {"Wallet", "Kinds"},
		"cluster-day":   {"Docker lab", "Wallet", "Whole cluster"},
	} {
		a, err := agenda.Load(c, name)
		require.NoError(t, err)
		l := route.Learner{Agenda: a.IDs, AgendaName: name, Passes: map[string]route.Pass{}}
		for _, id := range a.IDs {
			assert.Nil(t, route.New(c, l).Ending(), "before %s", id)
			l.Passes[id] = route.Pass{RanLab: true}
		}

		end := route.New(c, l).Ending()
		assert.Equal(t, "You've finished the agenda "+name+"!", end.Heading)
		assert.Contains(t, end.Built, "You built")
		for _, want := range suggestions {
			lesson := route.New(c, l).Ending().Next[0].Lesson
			assert.Equal(t, want, lesson.Title)
			l.Passes[lesson.ID] = route.Pass{}
		}
	}
}

func TestEnding_WaitsForTheLab(t *testing.T) {
	c, err := course.Load("../../..")
	require.NoError(t, err)
	l := route.Learner{Agenda: []string{"4.11"}, AgendaName: "short", Tested: "4.11", Passes: map[string]route.Pass{"4.11": {}}}
	assert.Equal(t, "After the lab, you've finished the agenda short.", route.New(c, l).Ending().Heading)
}
