// Package flake is the exercise Flake hunt.
package flake

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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
	want := map[string]int{}
	m.Subscribe("x")
	m.Subscribe("y")
	for _, letter := range []string{"1", "2", "3"} {
		m.Publish(letter)
		want[letter] = 1
	}
	count := func(name string) map[string]int {
		got := map[string]int{}
		for _, letter := range m.Inbox(name) {
			got[letter]++
		}
		return got
	}
	for _, after := range []time.Duration{50*time.Millisecond + 1, time.Minute} {
		time.Sleep(after)
		assert.Equal(t, maps.Clone(want), count("x"))
		assert.Equal(t, maps.Clone(want), count("y"))
	}
}
