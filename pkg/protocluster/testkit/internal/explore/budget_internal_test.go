package explore

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAgenda_SpreadsLimitedRuns(t *testing.T) {
	var points []point
	for n := 1; n <= 40; n++ {
		points = append(points, point{boundary: beforeReceive, n: n}, point{boundary: beforeSave, n: n}, point{boundary: beforeReply, n: n})
	}
	singles := placements(points, nil)
	all := agenda(singles, 50, 49)
	assert.ElementsMatch(t, slices.Concat(singles, make([]injection, 50)), all)
	assert.Contains(t, all[:49], injection{}, "no random schedule")
	for _, a := range []action{lose, kill, move, outage, suspend, isolate} {
		for quarter := range 4 {
			assert.True(t, slices.ContainsFunc(all[:49], func(f injection) bool { return f.action == a && (f.at.n-1)/10 == quarter }),
				"no %s in quarter %d", a, quarter)
		}
	}
}

func TestScenario_Limits(t *testing.T) {
	assert.Equal(t, math.MaxInt, Scenario{}.runLimit())
	assert.Equal(t, 1200, Scenario{Budget: time.Minute}.runLimit())
	assert.Equal(t, 7, Scenario{Runs: 7, Budget: time.Minute}.runLimit())

	assert.Equal(t, 3*time.Minute, Scenario{}.timeLimit(9*time.Minute))
	assert.Equal(t, time.Minute, Scenario{}.timeLimit(30*time.Second))
	assert.Equal(t, time.Hour, Scenario{Budget: time.Hour}.timeLimit(9*time.Minute))
	assert.Zero(t, Scenario{MustFinish: true}.timeLimit(9*time.Minute))
}

func TestSearch_GivesUpBeforeTimeout(t *testing.T) {
	e := &search{began: time.Now().Add(-time.Hour)}
	assert.False(t, e.finished())
	e.timeLimit = time.Minute
	assert.True(t, e.finished())
	assert.True(t, e.report().Incomplete)
}
