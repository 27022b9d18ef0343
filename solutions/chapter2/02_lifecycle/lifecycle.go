// Package lifecycle is the exercise Lifecycle: the lifecycle messages of an actor, and their order.
package lifecycle

import (
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Host connects a Life to its actor and to the actor system.
type Host interface {
	// Post adds a message to the end of the mailbox, without blocking. The host later
	// passes the message to Receive.
	Post(message any)
	// Handle passes a message to the actor and returns when the actor has handled it.
	Handle(message any)
	// StopChildren stops all of the actor's children and waits for them.
	StopChildren()
	// Ended releases the actor's name and notifies its watchers.
	Ended()
}

// Life manages the lifecycle of one actor. The actor's goroutine calls Start, then calls
// Receive for each message. Any goroutine may call Stop at any time.
type Life struct {
	host          Host
	stopRequested atomic.Bool // whether Stop has been called
	ended         bool
}

// New returns the Life of an actor that has not started yet.
func New(h Host) *Life { return &Life{host: h} }

// Start delivers *actor.Started to the actor, ahead of any queued message.
func (l *Life) Start() {
	l.host.Handle(&actor.Started{})
}

// Stop makes the actor stop after its current message. It does not wait, and later calls
// have no effect.
func (l *Life) Stop() {
	if !l.stopRequested.Swap(true) {
		l.host.Post(&actor.Stop{}) // wakes the actor if its mailbox is empty
	}
}

// Receive passes the next message from the mailbox to the actor. If the message is an
// *actor.PoisonPill, it stops the actor instead. Once the actor has been told to stop,
// Receive rejects messages with [actor.ErrStopped], so that the caller can notify their
// senders.
//
// Stopping takes four steps: deliver *actor.Stopping, stop the children, deliver
// *actor.Stopped, and call the host's Ended method.
func (l *Life) Receive(message any) error {
	_, pill := message.(*actor.PoisonPill)
	switch {
	case l.ended:
		return actor.ErrStopped
	case pill:
		l.end()
	case l.stopRequested.Load():
		l.end()
		return actor.ErrStopped
	default:
		l.host.Handle(message)
	}
	return nil
}

func (l *Life) end() {
	l.ended = true
	l.host.Handle(&actor.Stopping{})
	l.host.StopChildren()
	l.host.Handle(&actor.Stopped{})
	l.host.Ended()
}
