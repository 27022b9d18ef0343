package wiring_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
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

// The race detector reports any memory that the calls share.
func TestMember_ConcurrentUse(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Many goroutines can use one member at once.", func(t *testing.T, s *story.Story) {
		m := wiring.New(echo{})
		_, err := m.Call(t.Context(), user(1), "hello")
		s.Need(err, story.Failure{Happened: "A call failed, although nothing was in the way.", Read: "one-attempt"})

		errs := make([]error, 3*20)
		var all sync.WaitGroup
		for i := range len(errs) / 3 {
			id := user(1 + i%4)
			all.Go(func() { _, errs[3*i] = m.Call(t.Context(), id, "hello") })
			all.Go(func() {
				_, errs[3*i+1] = m.Start(id, func() (*actor.PID, error) { return echo{}.Locate(t.Context(), id) })
			})
			all.Go(func() { _, errs[3*i+2] = m.Receive(id, func() string { return "hello" }) })
		}
		all.Wait()
		s.Need(errors.Join(errs...), story.Failure{
			Happened: "Sixty goroutines used Call, Start and Receive at once, and one failed although nothing was in the way.",
			Lesson:   "Check for state that the calls share.", Read: "one-attempt",
		})
	})
}

// An echo is a [wiring.Node] on which everything succeeds. It has no lock, which would hide a data race.
type echo struct{}

func (echo) View() *cluster.View {
	return &cluster.View{Epoch: 1, Members: []cluster.Member{self, other}}
}

func (echo) Hosts(*cluster.View, cluster.Identity) []cluster.Member { return []cluster.Member{other} }

func (echo) Locate(_ context.Context, id cluster.Identity) (*actor.PID, error) {
	return actor.NewPID(other.Address, id.String()), nil
}

func (echo) Send(_ context.Context, _ *actor.PID, message string) (wiring.Reply, error) {
	return wiring.Reply{Message: message}, nil
}

func (echo) Hold(f func(wiring.Standing) error) error { return f(standing{obstacle: none}) }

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
