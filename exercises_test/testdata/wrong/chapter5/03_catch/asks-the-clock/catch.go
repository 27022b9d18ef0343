// Package catch is exercise 5.3: writing a test that catches seeded bugs.
package catch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Passivator decides which of a member's actors have been idle long enough to stop, like
// the one in exercise 4.7. The caller supplies the current time. A Passivator is not safe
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

// TestPassivator checks that a [Passivator] follows its contract. It must accept every
// correct implementation.
func TestPassivator(t *testing.T, open Open) {
	in := func(minutes int) time.Time { return time.Now().Add(time.Duration(minutes) * time.Minute) }
	p := open(time.Hour)
	require.False(t, p.Deliver("a", in(0)))
	p.Started("a", in(0))
	p.Started("b", in(0))
	for range 2 {
		require.True(t, p.Deliver("a", in(30)))
	}
	p.Handled("a", in(40))
	require.Empty(t, p.Sweep(in(57)))
	require.Equal(t, []string{"b"}, p.Sweep(in(63)))
	require.Empty(t, p.Sweep(in(180)))
	require.False(t, p.Deliver("b", in(180)))
	p.Handled("a", in(200))
	require.Empty(t, p.Sweep(in(257)))
	require.Equal(t, []string{"a"}, p.Sweep(in(263)))

	p.Ended("b")
	require.False(t, p.Deliver("b", in(270)))
	p.Started("b", in(280))
	require.True(t, p.Deliver("b", in(280)))
}
