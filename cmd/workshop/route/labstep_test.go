package route_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

func TestRoute_PartsLabFollowsEvictionWithoutWiring(t *testing.T) {
	c := readCourse(t)
	released, current := route.Pass{Recent: true}, route.Pass{Recent: true, Edition: course.Edition}
	for _, tt := range []struct {
		name, agenda string
		eviction     route.Pass
		want         string
		isDue        bool
	}{
		{"an agenda without Wiring", "4.0 4.7", current, "First cluster; The parts lab, first run; Eviction; The parts lab", true},
		{"a course that waives Wiring", "", released, "Eviction; The parts lab; Wallet; Balance", true},
		{"a course that requires Wiring", "", current, "Eviction; Wiring; Wallet; The parts lab; Balance", false},
		{"a class that takes a waived Wiring", "4.7 4.20", released, "Eviction; Wiring; The parts lab", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := route.Learner{Agenda: strings.Fields(tt.agenda), Tested: "4.7", Passes: map[string]route.Pass{"4.7": tt.eviction}}
			r := route.New(c, l)
			assert.Contains(t, titles(r.Stops()...), tt.want)
			assert.Equal(t, tt.isDue, r.Resume().Kind == route.Lab)

			tt.eviction.RanLab = true
			l.Passes["4.7"] = tt.eviction
			r = route.New(c, l)
			steps := r.LabSteps()
			require.NotEmpty(t, steps)
			assert.Equal(t, tt.isDue, steps[len(steps)-1].State == route.StepDone)
			assert.Nil(t, r.DueLab())
		})
	}
}

func TestRoute_PartsLabFollowsWiringOnceWalletIsBehind(t *testing.T) {
	c := readCourse(t)
	for name, wallet := range map[string]route.Pass{
		"in the order of v0.17.0": {Recent: true, Edition: 1},
		"with the half day's lab": {Recent: true, Edition: course.Edition, RanLab: true},
	} {
		passes := map[string]route.Pass{"4.16": wallet, "4.20": {Recent: true, Edition: course.Edition}}
		r := route.New(c, route.Learner{Tested: "4.20", Passes: passes})
		assert.Equal(t, "The parts lab", r.Resume().Title, name)
	}
}

// In v0.17.0, Wallet and Balance came before Failover.
func TestRoute_ReturnsToThePartsThatTheDockerLabRuns(t *testing.T) {
	l := route.Learner{Tested: "4.17", Passes: map[string]route.Pass{}}
	for id := range strings.FieldsSeq("4.0 4.1 4.3 4.4 4.14 4.15 4.16 4.17") {
		l.Passes[id] = route.Pass{Recent: true, Edition: 1, RanLab: true}
	}
	assert.Equal(t, "Failover", route.New(readCourse(t), l).Resume().Title)
}
