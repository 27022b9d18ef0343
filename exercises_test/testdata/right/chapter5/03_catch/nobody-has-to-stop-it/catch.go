// Package catch is the exercise Catch them.
package catch

import (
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
	const idle = time.Minute
	t0 := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	same := func(what string, got, want []string) {
		t.Helper()
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s: Sweep = %q, want %q", what, got, want)
		}
	}
	may := func(what string, got, want bool) {
		t.Helper()
		if got != want {
			t.Errorf("%s: Deliver = %v, want %v", what, got, want)
		}
	}

	// An actor that never started, and one that stopped on its own.
	p := open(idle)
	may("nobody", p.Deliver("ghost", t0), false)
	p.Started("x", t0)
	p.Ended("x")
	may("stopped on its own", p.Deliver("x", t0), false)
	p.Started("x", t0.Add(time.Second))
	may("after reactivation", p.Deliver("x", t0.Add(time.Second)), true)

	// An actor that is idle from its start, while another is busy.
	p = open(idle)
	p.Started("x", t0)
	p.Started("y", t0)
	may("y", p.Deliver("y", t0), true)
	same("just before", p.Sweep(t0.Add(idle-1)), nil)
	same("x alone", p.Sweep(t0.Add(idle)), []string{"x"})
	same("again", p.Sweep(t0.Add(2*idle)), nil)
	may("dying", p.Deliver("x", t0.Add(2*idle)), false)

	// Two messages.
	may("y", p.Deliver("y", t0.Add(2*idle)), true)
	p.Handled("y", t0.Add(3*idle))
	same("one left", p.Sweep(t0.Add(9*idle)), nil)
	p.Handled("y", t0.Add(9*idle))
	same("just finished", p.Sweep(t0.Add(10*idle-1)), nil)
	same("idle", p.Sweep(t0.Add(10*idle)), []string{"y"})
}
