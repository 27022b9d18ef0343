// Package flake is the exercise Flake hunt: fixing a flaky test that fails in 3 of 500 runs.
package flake

import (
	"slices"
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
	m.Publish("hello")
	m.Publish("goodbye")
	want := []string{"goodbye", "hello"}
	for range 60 {
		time.Sleep(time.Millisecond)
		ann, bob := m.Inbox("ann"), m.Inbox("bob")
		slices.Sort(ann)
		slices.Sort(bob)
		if slices.Equal(ann, want) && slices.Equal(bob, want) {
			return
		}
	}
	t.Fatalf("ann has %v and bob %v, want %v", m.Inbox("ann"), m.Inbox("bob"), want)
}
