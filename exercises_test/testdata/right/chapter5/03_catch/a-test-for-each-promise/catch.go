// Package catch is the exercise Catch them.
package catch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	after := func(d time.Duration) time.Time { return start.Add(d) }
	for name, test := range map[string]func(t *testing.T, p Passivator){
		"idle": func(t *testing.T, p Passivator) {
			assert.Empty(t, p.Sweep(after(59*time.Second)))
			assert.ElementsMatch(t, []string{"x", "y"}, p.Sweep(after(time.Minute)))
			assert.Empty(t, p.Sweep(after(time.Hour)), "returned by a second sweep")
		},
		"busy": func(t *testing.T, p Passivator) {
			p.Deliver("x", after(0))
			p.Deliver("x", after(0))
			p.Handled("x", after(time.Second))
			assert.Equal(t, []string{"y"}, p.Sweep(after(time.Hour)))
			p.Handled("x", after(time.Hour))
			assert.Empty(t, p.Sweep(after(time.Hour+time.Second)), "x has just finished")
			assert.Equal(t, []string{"x"}, p.Sweep(after(time.Hour+time.Minute)))
		},
		"another actor is busy": func(t *testing.T, p Passivator) {
			p.Deliver("x", after(50*time.Second))
			p.Handled("x", after(50*time.Second))
			assert.Equal(t, []string{"y"}, p.Sweep(after(time.Minute)))
		},
		"messages": func(t *testing.T, p Passivator) {
			assert.False(t, p.Deliver("z", after(0)), "z never started")
			p.Sweep(after(time.Minute))
			assert.False(t, p.Deliver("x", after(time.Minute)), "x is stopping")
			p.Ended("x")
			assert.False(t, p.Deliver("x", after(time.Minute)), "x has ended")
		},
		"after reactivation": func(t *testing.T, p Passivator) {
			p.Sweep(after(time.Minute))
			p.Ended("x")
			p.Started("x", after(2*time.Minute))
			assert.True(t, p.Deliver("x", after(2*time.Minute)))
			p.Handled("x", after(2*time.Minute))
			assert.Equal(t, []string{"x"}, p.Sweep(after(3*time.Minute)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := open(time.Minute)
			p.Started("x", after(0))
			p.Started("y", after(0))
			test(t, p)
		})
	}
}
