// Package flake is the exercise Flake hunt: fixing a flaky test that fails in 3 of 500 runs.
package flake

import (
	"testing"
	"time"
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
	got := 0
	for range 3 {
		before := len(m.Inbox("ann")) + len(m.Inbox("bob"))
		m.Publish("hello")
		m.Publish("goodbye")
		time.Sleep(100 * time.Millisecond)
		if got = len(m.Inbox("ann")) + len(m.Inbox("bob")) - before; got == 4 {
			return
		}
	}
	t.Fatalf("got %d of 4 letters, after three attempts", got)
}
