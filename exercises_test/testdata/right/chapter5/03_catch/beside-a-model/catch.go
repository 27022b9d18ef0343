// Package catch is the exercise Catch them.
package catch

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// Passivator decides which of a member's actors have been idle long enough to stop, like
// the one in the Eviction exercise. The caller supplies the current time. A Passivator is not safe
// for concurrent use.
type Passivator interface {
	// Started records that an actor has started.
	Started(id string, now time.Time)
	// Deliver records a message for an actor and reports whether the actor may receive
	// it. It returns false if there is no such actor or if the actor is stopping.
	Deliver(id string, now time.Time) bool
	// Handled records that an actor has handled one of its messages.
	Handled(id string, now time.Time)
	// Sweep returns the actors to stop now, each once and in any order.
	Sweep(now time.Time) []string
	// Ended records that an actor has ended.
	Ended(id string)
}

// Open returns a Passivator that stops actors once they have had no work for the duration
// idle.
type Open func(idle time.Duration) Passivator

// TestPassivator checks that a Passivator follows its contract.
func TestPassivator(t *testing.T, open Open) {
	type actor struct {
		queued int
		idle   time.Time
		dying  bool
	}
	const idle = 10 * time.Second
	r := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		p, model, now := open(idle), map[string]*actor{}, time.Unix(0, 0)
		for range 200 {
			now = now.Add(time.Duration(r.IntN(4)) * time.Second)
			id := string(rune('a' + r.IntN(4)))
			a := model[id]
			switch what := r.IntN(5); {
			case what == 0 && a == nil:
				p.Started(id, now)
				model[id] = &actor{idle: now}
			case what == 1:
				want := a != nil && !a.dying
				if got := p.Deliver(id, now); got != want {
					t.Fatalf("Deliver(%s) = %v, want %v", id, got, want)
				}
				if want {
					a.queued++
				}
			case what == 2 && a != nil && a.queued > 0:
				p.Handled(id, now)
				a.queued--
				a.idle = now
			case what == 3:
				var want []string
				for id, a := range model {
					if !a.dying && a.queued == 0 && now.Sub(a.idle) >= idle {
						want = append(want, id)
						a.dying = true
					}
				}
				got := p.Sweep(now)
				slices.Sort(got)
				slices.Sort(want)
				if !slices.Equal(got, want) {
					t.Fatalf("Sweep = %v, want %v; active: %v", got, want, slices.Sorted(maps.Keys(model)))
				}
			case what == 4 && a != nil && a.dying:
				p.Ended(id)
				delete(model, id)
			}
		}
	}
}
