package wiring_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestCluster_SurvivesAnyFaults(t *testing.T) {
	story.AfterExamples(t)
	seeds := 10
	if testing.Short() { // the check for data races, which follows a full run
		seeds = 2
	}

	const claim = "Under any faults, an identity has one actor at a time, and a message is handled at most once."
	story.Seeds(t, seeds, claim, func(t *testing.T, s *story.Story, r *rand.Rand) {
		runWorld(t.Context(), s, func(w *world) {
			w.ask("n1", user(1))
			w.locked(func() { w.work = time.Duration(r.Int64N(int64(400 * time.Millisecond))) })

			for range 12 {
				w.strike(r)
				for range r.IntN(8) {
					w.callAtRandom(r)
				}
				w.wait(upTo(r, 3*time.Second))
			}
			w.finish()
		})
	})
}

var names = []string{"n1", "n2", "n3", "n4"}

// upTo returns a duration so irregular that no two events happen at the same instant.
func upTo(r *rand.Rand, most time.Duration) time.Duration {
	return 1 + time.Duration(r.Int64N(int64(most)))
}

// strike injects one fault, or starts a member that is down. n1 always stays up.
func (w *world) strike(r *rand.Rand) {
	name := names[1+r.IntN(len(names)-1)]
	if p := w.processes[name]; p == nil || !p.isUp() {
		w.start(name)
		w.wait(latency + upTo(r, latency)) // for its first view
		return
	}

	switch r.IntN(4) {
	case 0:
		w.kill(name)
		w.drop(name)
	case 1:
		w.cut(name, upTo(r, recovery))
		w.drop(name)
	case 2:
		w.cut(name, upTo(r, recovery))
	default:
		w.lose([]loss{aMessage, aReply, aLookup}[r.IntN(3)])
	}
}

func (w *world) callAtRandom(r *rand.Rand) {
	from, id := names[r.IntN(len(names))], user(1+r.IntN(3))
	timeout := []time.Duration{0, upTo(r, time.Second), upTo(r, recovery)}[r.IntN(3)]
	if r.IntN(20) == 0 {
		id = cluster.Identity{Kind: "ghost", Identity: "1"}
	}

	if p := w.processes[from]; p != nil && p.isUp() {
		w.call(from, id, timeout)
	}
	w.wait(upTo(r, 100*time.Millisecond))
}
