package route_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

func TestSuggestion_RemainsUntilAllItsExercisesPass(t *testing.T) {
	c, err := course.Load("../../..")
	require.NoError(t, err)
	l := route.Learner{Agenda: []string{"4.19"}, Passes: map[string]route.Pass{"4.19": {}, "4.16": {}}}

	for _, open := range []string{"Kinds", "Lookup", "Failover", "Eviction", "Wiring"} {
		next := route.New(c, l).Ending().Next[0]
		require.Contains(t, next.Command, "cluster-day", "before %s", open)
		assert.Equal(t, open, next.Lesson.Title)
		l.Passes[next.Lesson.ID] = route.Pass{}
	}
	assert.NotContains(t, route.New(c, l).Ending().Next[0].Command, "cluster-day")
}
