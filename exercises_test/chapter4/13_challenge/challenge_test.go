package challenge_test

import (
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// seeds returns the number of seeds to try at a level. The race detector needs few, because the
// simulation has only one goroutine.
func seeds(level hazard) int {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return 5
	}
	return [...]int{none: 10, crash: 10, partition: 60, pause: 80, restart: 120, storm: 140, offset: 20, drift: 200, slow: 200}[level]
}

func check(t *testing.T, level hazard, circumstance string) {
	t.Helper()
	claim := "Each identity has one server at most, and service recovers, " + circumstance + "."
	story.Seeds(t, seeds(level), claim, func(_ *testing.T, s *story.Story, r *rand.Rand) { judge(s, newPlan(level, r)) })
}

func TestRules_HoldWithoutFaults(t *testing.T) { check(t, none, "without faults") }
func TestRules_HoldAfterCrash(t *testing.T)    { check(t, crash, "when a member crashes") }
func TestRules_HoldInPartitions(t *testing.T)  { check(t, partition, "when the network is partitioned") }
func TestRules_HoldInPauses(t *testing.T)      { check(t, pause, "when members pause") }
func TestRules_HoldAfterRestarts(t *testing.T) { check(t, restart, "when members restart") }
func TestRules_HoldOnLossyNetwork(t *testing.T) {
	check(t, storm, "when messages are lost, late or repeated")
}
func TestRules_HoldWithUnsetClocks(t *testing.T) {
	check(t, offset, "when clocks show different times")
}
func TestRules_HoldWithClockDrift(t *testing.T) {
	check(t, drift, "when clocks run at different rates")
}
func TestRules_HoldWithSlowClocks(t *testing.T) {
	check(t, slow, "when every clock is slow, even after a long outage")
}

func TestLimitation_StoppedClockDefeatsAnyDesign(t *testing.T) {
	premature := false
	story.Seeds(t, 1, "A member whose clock stops during a pause can't know that it was replaced.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		p := newPlan(none, r)
		p.faults, p.end = []fault{{hazard: pause, at: recovery + time.Second, lasts: forever, stopsClock: true}}, 3*recovery
		w := simulate(s, p)
		tell(s, w)
		v := w.violation
		if v == nil || !v.twice || v.paused == "" {
			if premature = simplestFailure(s, slow) != nil; !premature {
				s.Fatal(story.Failure{Happened: "No member took over from the paused one.", Read: "the-rules"})
			}
			return
		}
		s.Note(v.paused, "still serves %s, because its clock has stopped", identities[v.identity])
	})
	if premature {
		t.Skip("It runs once the other tests pass.")
	}
}
