// Package flake is the exercise Flake hunt.
package flake

import (
	"fmt"
	"maps"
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
	who := []string{"u", "v", "w"}
	for _, n := range who {
		m.Subscribe(n)
	}
	want := map[string]int{}
	for i := range 4 {
		letter := fmt.Sprint("letter ", i)
		m.Publish(letter)
		want[letter] = 1
		time.Sleep(51 * time.Millisecond)
		for _, n := range who {
			got := map[string]int{}
			for _, l := range m.Inbox(n) {
				got[l]++
			}
			if !maps.Equal(got, want) {
				t.Errorf("after letter %d %s has %v", i, n, got)
			}
		}
	}
}
