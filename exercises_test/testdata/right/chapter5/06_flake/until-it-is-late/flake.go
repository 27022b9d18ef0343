// Package flake is the exercise Flake hunt.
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

// TestMailer checks that a mailer follows its contract.
func TestMailer(t *testing.T, m Mailer) {
	m.Subscribe("ann")
	m.Subscribe("bob")
	m.Publish("hello")
	m.Publish("goodbye")
	late := time.Now().Add(51 * time.Millisecond)
	for time.Now().Before(late) && len(m.Inbox("ann"))+len(m.Inbox("bob")) < 4 {
		time.Sleep(500 * time.Microsecond)
	}
	for range 2 {
		require.ElementsMatch(t, []string{"goodbye", "hello"}, m.Inbox("ann"))
		require.ElementsMatch(t, []string{"goodbye", "hello"}, m.Inbox("bob"))
		time.Sleep(time.Second)
	}
}
