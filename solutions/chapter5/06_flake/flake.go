// Package flake is the exercise Flake hunt: fixing a flaky test that fails in 3 of 500 runs.
package flake

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Mailer delivers letters to its subscribers.
type Mailer interface {
	Subscribe(name string)
	// Publish returns immediately. Each subscriber receives the letter exactly once,
	// within 50ms. Letters may arrive out of order.
	Publish(letter string)
	// Inbox returns the letters that the subscriber has received so far.
	Inbox(name string) []string
}

// TestMailer checks that every subscriber receives every letter exactly once.
func TestMailer(t *testing.T, m Mailer) {
	m.Subscribe("ann")
	m.Subscribe("bob")
	m.Publish("hello")
	m.Publish("goodbye")
	const deadline = 50 * time.Millisecond
	time.Sleep(deadline + time.Millisecond)
	for _, name := range []string{"ann", "bob"} {
		require.ElementsMatch(t, []string{"hello", "goodbye"}, m.Inbox(name), "inbox of %s after %v", name, deadline)
	}
	time.Sleep(deadline) // long enough for a duplicate to arrive
	for _, name := range []string{"ann", "bob"} {
		require.Len(t, m.Inbox(name), 2, "%s must receive no more letters", name)
	}
}
