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
		"cluster-day":   {"Balance", "Docker lab", "Whole cluster"},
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
			l.Passes[lesson.ID] = route.Pass{RanLab: true}
		}
	}
}

func TestEnding_WaitsForTheLab(t *testing.T) {
	c, err := course.Load("../../..")
	require.NoError(t, err)
	l := route.Learner{Agenda: []string{"4.11"}, AgendaName: "short", Tested: "4.11", Passes: map[string]route.Pass{"4.11": {}}}
	assert.Equal(t, "After the lab, you've finished the agenda short.", route.New(c, l).Ending().Heading)
}

func TestEnding_WaitsForThePartsLabAfterEviction(t *testing.T) {
	c := readCourse(t)
	l := route.Learner{Agenda: []string{"4.7"}, AgendaName: "short", Tested: "4.7", Passes: map[string]route.Pass{"4.7": {}}}
	assert.Equal(t, "After the lab, you've finished the agenda short.", route.New(c, l).Ending().Heading)

	l.Agenda = append(l.Agenda, "4.11")
	assert.Contains(t, route.New(c, l).EarlyEnding().Heading, "After the parts lab")
	l.Passes["4.7"] = route.Pass{RanLab: true}
	assert.Contains(t, route.New(c, l).EarlyEnding().Heading, "Apart from the Docker lab")
}

func TestEnding_SuggestsTheDockerLabUntilItHasRun(t *testing.T) {
	c := readCourse(t)
	for ranLab, want := range map[bool]string{false: "Docker lab", true: "Whole cluster"} {
		passes := map[string]route.Pass{"4.20": {RanLab: true}, "4.16": {}, "4.17": {}, "4.11": {RanLab: ranLab}}
		l := route.Learner{Agenda: []string{"4.20"}, Passes: passes}
		assert.Equal(t, want, route.New(c, l).Ending().Next[0].Lesson.Title)
	}
}

func TestEnding_CreditsWiringOnlyOnceItHasPassed(t *testing.T) {
	c := readCourse(t)
	l := route.Learner{Agenda: []string{"4.7"}, Passes: map[string]route.Pass{"4.7": {}}}
	assert.NotContains(t, route.New(c, l).Ending().Built, "wired")
	l.Passes["4.20"] = route.Pass{}
	assert.Contains(t, route.New(c, l).Ending().Built, "and wired them into a member.")
}
