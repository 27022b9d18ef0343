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

// Timer stores the deadline and ignores any alarm that is dequeued before it.
type Timer struct {
	ring  func(number int)
	d     time.Duration
	until time.Time
	alarm *time.Timer
}

// New returns a disabled Timer.
func New(ring func(number int)) *Timer { return &Timer{ring: ring} }

// Set computes a new deadline.
func (t *Timer) Set(d time.Duration) error {
	if d < 0 {
		return errors.New("negative timeout")
	}
	t.d = d
	t.measure()
	return nil
}

func (t *Timer) measure() {
	if t.alarm != nil {
		t.alarm.Stop()
		t.alarm = nil
	}
	if t.d != 0 {
		t.until = time.Now().Add(t.d)
		t.alarm = time.AfterFunc(t.d, func() { t.ring(0) })
	}
}

// Handled computes a new deadline.
func (t *Timer) Handled(message any) {
	if quiet(message) {
		return
	}
	t.measure()
}

// Due checks the clock and ignores the alarm's number.
func (t *Timer) Due(int) bool { return t.alarm != nil && !time.Now().Before(t.until) }
