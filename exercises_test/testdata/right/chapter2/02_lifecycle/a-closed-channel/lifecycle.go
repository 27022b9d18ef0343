// Package lifecycle is the exercise Lifecycle: the lifecycle messages of an actor, and their order.
package lifecycle

import (
	"sync"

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

// Life signals a stop by closing a channel, which Receive checks.
type Life struct {
	host Host
	once sync.Once
	stop chan struct{}
	gone bool
}

// New returns the Life of an actor that has not started yet.
func New(h Host) *Life { return &Life{host: h, stop: make(chan struct{})} }

// Start delivers Started.
func (l *Life) Start() { l.host.Handle(&actor.Started{}) }

// Stop closes the channel.
func (l *Life) Stop() {
	l.once.Do(func() {
		close(l.stop)
		l.host.Post("stop")
	})
}

// Receive handles a message unless the channel is closed.
func (l *Life) Receive(message any) error {
	if l.gone {
		return actor.ErrStopped
	}
	if _, pill := message.(*actor.PoisonPill); pill {
		l.finish()
		return nil
	}
	select {
	case <-l.stop:
		l.finish()
		return actor.ErrStopped
	default:
		l.host.Handle(message)
		return nil
	}
}

func (l *Life) finish() {
	l.gone = true
	for _, step := range []func(){
		func() { l.host.Handle(&actor.Stopping{}) }, l.host.StopChildren, func() { l.host.Handle(&actor.Stopped{}) }, l.host.Ended,
	} {
		step()
	}
}
