// Package catch is the exercise Catch them.
package catch

import (
	"fmt"
	"slices"
	"strings"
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
	p := open(5 * time.Second)
	for n, step := range strings.Split(`0 start a, 0 start b, 0 deliver c false, 1 deliver a true, 1 deliver a true, 3 handled a, 4 sweep, 5 sweep b,
		5 deliver b false, 20 sweep, 20 handled a, 24 sweep, 25 sweep a, 25 ended b, 25 deliver b false, 30 start b, 30 deliver b true, 31 handled b, 35 sweep, 36 sweep b`, ",") {
		words := strings.Fields(step)
		var second int64
		_, _ = fmt.Sscan(words[0], &second)
		now, does, args := time.Unix(second, 0), words[1], words[2:]
		got := args
		switch does {
		case "start":
			p.Started(args[0], now)
		case "deliver":
			got = []string{args[0], fmt.Sprint(p.Deliver(args[0], now))}
		case "handled":
			p.Handled(args[0], now)
		case "ended":
			p.Ended(args[0])
		case "sweep":
			got = p.Sweep(now)
			slices.Sort(got)
		}
		if !slices.Equal(got, args) {
			t.Fatalf("step %d, %s: got %v", n, strings.TrimSpace(step), got)
		}
	}
}
