package window

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
)

// A mesh is a few grains, in which each message causes at most one more, for any of them. Producers fill whatever has room.
type mesh struct {
	queued  [4]int8
	sending [4]int8 // one more than the receiver of each running handler, or zero if the grain is idle
}

const meshLimit = 4

func (m mesh) fill(grain int) float64 { return float64(m.queued[grain]) / meshLimit }

// isDeadlocked follows the waits of grain, as package oneway does.
func (m mesh) isDeadlocked(grain int) bool {
	at := grain
	for range m.queued {
		at = int(m.sending[at]) - 1
		if at < 0 || m.queued[at] < meshLimit {
			return false
		}
		if at == grain {
			return true
		}
	}
	return false
}

// steps returns the states that the given grain can lead to.
func (m mesh) steps(t *testing.T, grain, grains int) (all []mesh) {
	to := int(m.sending[grain]) - 1
	if to < 0 {
		for receiver := 0; receiver <= grains && m.queued[grain] > 0; receiver++ {
			next := m
			next.queued[grain]--
			next.sending[grain] = int8(receiver)
			all = append(all, next)
		}
		return all
	}

	sends := m.queued[to] < meshLimit
	if m.isDeadlocked(grain) {
		move := BreakDeadlock(m.fill(grain), m.fill(to))
		require.NotEqual(t, GiveUp, move, "%+v", m)
		sends = move == Overdraw
	}
	if sends {
		m.queued[to]++
		m.sending[grain] = 0
		all = append(all, m)
	}
	return all
}

func TestExplore_CyclesThatDoNotGrowNeitherStallNorFail(t *testing.T) {
	grains := 3
	if soak.Long() {
		grains = 4
	}

	seen, fullest := map[mesh]bool{{}: true}, int8(0)
	for open := []mesh{{}}; len(open) > 0; open = open[1:] {
		m := open[0]
		var next []mesh
		for grain := range grains {
			next = append(next, m.steps(t, grain, grains)...)
			fullest = max(fullest, m.queued[grain])
		}
		if len(next) == 0 && m != (mesh{}) {
			t.Fatalf("no grain can go on in %+v", m)
		}

		for grain := range grains {
			if produced := m; m.queued[grain] < meshLimit {
				produced.queued[grain]++
				next = append(next, produced)
			}
		}
		for _, n := range next {
			if !seen[n] {
				seen[n] = true
				open = append(open, n)
			}
		}
	}
	assert.Greater(t, fullest, int8(meshLimit), "the fullest grain of %d states", len(seen))
}
