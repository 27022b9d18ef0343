// Package flake is the exercise Flake hunt.
package flake

import (
	"fmt"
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
	var sent []string
	for n := range 50 {
		sent = append(sent, fmt.Sprint("letter ", n))
		m.Publish(sent[n])
	}
	for range 2 {
		time.Sleep(51 * time.Millisecond)
		require.ElementsMatch(t, sent, m.Inbox("ann"))
		require.ElementsMatch(t, sent, m.Inbox("bob"))
	}
}
