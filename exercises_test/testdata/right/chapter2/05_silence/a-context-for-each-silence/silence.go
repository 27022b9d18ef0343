// Package silence is the exercise Receive timeout.
package silence

import (
	"fmt"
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

// Timer represents each idle period as a separate value.
type Timer struct {
	ring func(number int)
	d    time.Duration
	all  int
	now  *one
}

type one struct {
	number int
	timer  *time.Timer
}

// New returns a disabled Timer.
func New(ring func(number int)) *Timer { return &Timer{ring: ring} }

// Set starts a new idle period.
func (t *Timer) Set(d time.Duration) error {
	if d < 0 {
		return fmt.Errorf("%v is negative", d)
	}
	t.end()
	if t.d = d; d > 0 {
		t.start()
	}
	return nil
}

func (t *Timer) start() {
	t.all++
	o := &one{number: t.all}
	o.timer = time.AfterFunc(t.d, func() { t.ring(o.number) })
	t.now = o
}

func (t *Timer) end() {
	if t.now != nil {
		t.now.timer.Stop()
		t.now = nil
	}
}

// Handled starts a new idle period.
func (t *Timer) Handled(message any) {
	if !quiet(message) && t.now != nil {
		t.end()
		t.start()
	}
}

// Due reports whether the alarm belongs to the current idle period.
func (t *Timer) Due(number int) bool { return t.now != nil && t.now.number == number }
