// Package flake is the exercise Flake hunt.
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

// TestMailer checks that a mailer follows its contract.
func TestMailer(t *testing.T, m Mailer) {
	m.Subscribe("ann")
	m.Subscribe("bob")
	m.Publish("hello")
	m.Publish("goodbye")
	for ms := range 150 {
		time.Sleep(time.Millisecond)
		for _, name := range []string{"ann", "bob"} {
			got := m.Inbox(name)
			slices.Sort(got)
			if all := slices.Equal(got, []string{"goodbye", "hello"}); len(got) > 2 || ms > 50 && !all {
				t.Fatalf("after %d ms %s has %v", ms, name, got)
			}
		}
	}
}
