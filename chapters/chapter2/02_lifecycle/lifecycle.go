// Package lifecycle is the exercise Lifecycle: the lifecycle messages of an actor, and their order.
package lifecycle

import (
	"github.com/protocluster/workshop/chapters/todo"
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
	host Host
	// Add your fields here.
}

// New returns the Life of an actor that has not started yet.
func New(h Host) *Life { return &Life{host: h} }

// Start delivers *actor.Started to the actor, ahead of any queued message.
func (l *Life) Start() {
	// Add your code here.
}

// Stop makes the actor stop after its current message. It does not wait, and later calls
// have no effect.
func (l *Life) Stop() {
	// Add your code here.
}

// Receive passes the next message from the mailbox to the actor. If the message is an
// *actor.PoisonPill, it stops the actor instead. Once the actor has been told to stop,
// Receive rejects messages with [actor.ErrStopped], so that the caller can notify their
// senders.
//
// Stopping takes four steps: deliver *actor.Stopping, stop the children, deliver
// *actor.Stopped, and call the host's Ended method.
func (l *Life) Receive(message any) error {
	return todo.Error("2.2")
}
