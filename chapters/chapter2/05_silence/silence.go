// Package silence is the exercise Receive timeout: the receive timeout, which notifies an actor that it
// has been idle for a while.
package silence

import (
	"time"

	"github.com/protocluster/workshop/chapters/todo"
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

// Timer implements the receive timeout of one actor. Its methods are called only from the
// actor's goroutine.
type Timer struct {
	ring func(number int)
	// Add your fields here.
}

// New returns a disabled Timer. The Timer calls ring, which does not block, to queue an
// alarm in the actor's mailbox. The Timer chooses the alarm's number, and gets it back in
// Due when the alarm is dequeued.
func New(ring func(number int)) *Timer { return &Timer{ring: ring} }

// Set restarts the timer, so that an alarm fires after the actor has been idle for d, and
// again after each further d. All earlier alarms become stale. Zero disables the timeout.
// If d is negative, Set returns an error and changes nothing.
func (t *Timer) Set(d time.Duration) error {
	return todo.Error("2.5")
}

// Handled records that the actor has finished handling message. Unless the message is
// quiet, the timer restarts and all earlier alarms become stale.
func (t *Timer) Handled(message any) {
	// Add your code here.
	_ = quiet(message)
}

// Due reports whether a dequeued alarm is still valid. If it is, the caller delivers an
// *actor.ReceiveTimeout to the actor and then passes that message to Handled.
func (t *Timer) Due(number int) bool {
	// Add your code here.
	return false
}
