// Package catch is the exercise Catch them: writing a test that catches seeded bugs.
package catch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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

// TestPassivator checks that a [Passivator] follows its contract. It must accept every
// correct implementation.
func TestPassivator(t *testing.T, open Open) {
	at := func(second int) time.Time { return time.Unix(int64(second), 0) }
	p := open(10 * time.Second)
	swept := func(second int, want ...string) {
		t.Helper()
		require.ElementsMatch(t, want, p.Sweep(at(second)), "actors to stop at %ds", second)
	}
	require.False(t, p.Deliver("a", at(0)), "a message for an actor that never started")
	p.Started("a", at(0))
	p.Started("b", at(0))
	for range 2 {
		require.True(t, p.Deliver("a", at(5)), "a message for an active actor")
	}
	p.Handled("a", at(8))
	swept(10, "b") // a still has a message to handle
	require.False(t, p.Deliver("b", at(10)), "a message for a stopping actor")
	swept(30)
	p.Handled("a", at(31))
	swept(40)
	swept(41, "a")

	p.Ended("b")
	require.False(t, p.Deliver("b", at(42)), "a message for an actor that has ended")
	p.Started("b", at(43))
	require.True(t, p.Deliver("b", at(43)), "a message for a reactivated actor")
}
