// Package silence is the exercise Receive timeout.
package silence

import (
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// quiet reports whether message leaves the timeout running instead of resetting it. That
// is true of lifecycle messages, and of messages that opt out, such as health checks.
func quiet(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.Terminated, actor.NotInfluenceReceiveTimeout:
		return true
	}
	return false
}

// Timer runs one goroutine per idle period.
type Timer struct {
	ring  func(number int)
	d     time.Duration
	round int
	over  chan struct{}
}

// New returns a disabled Timer.
func New(ring func(number int)) *Timer { return &Timer{ring: ring, over: make(chan struct{})} }

// Set starts a new idle period.
func (t *Timer) Set(d time.Duration) error {
	if d < 0 {
		return errors.New("the timeout must not be negative")
	}
	t.d = d
	t.next()
	return nil
}

func (t *Timer) next() {
	close(t.over)
	t.over = make(chan struct{})
	t.round++
	if t.d > 0 {
		go wait(t.d, t.over, t.ring, t.round)
	}
}

func wait(d time.Duration, over chan struct{}, ring func(int), round int) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		ring(round)
	case <-over:
	}
}

// Handled starts a new idle period.
func (t *Timer) Handled(message any) {
	if !quiet(message) {
		t.next()
	}
}

// Due reports whether the alarm belongs to the current idle period.
func (t *Timer) Due(number int) bool { return t.d > 0 && t.round == number }
