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

// Life stores the function that will handle the next message.
type Life struct {
	host Host
	next atomic.Pointer[func(message any) error]
}

// New returns the Life of an actor that has not started yet.
func New(h Host) *Life {
	l := &Life{host: h}
	l.become(l.work)
	return l
}

func (l *Life) become(f func(any) error) { l.next.Store(&f) }

// Start delivers Started.
func (l *Life) Start() { l.host.Handle(&actor.Started{}) }

// Stop makes the next message stop the actor, unless it has already stopped.
func (l *Life) Stop() {
	for {
		before, end := l.next.Load(), l.end
		if f := (*before); f(ask{}) != nil {
			return
		}
		if l.next.CompareAndSwap(before, &end) {
			l.host.Post(ask{})
			return
		}
	}
}

// ask is a pseudo-message that checks whether the actor has already stopped.
type ask struct{}

// Receive handles a message.
func (l *Life) Receive(message any) error {
	if _, none := message.(ask); none {
		message = &actor.Stop{}
	}
	return (*l.next.Load())(message)
}

func (l *Life) work(message any) error {
	switch message.(type) {
	case ask:
		return nil
	case *actor.PoisonPill:
		_ = l.end(message)
		return nil
	}
	l.host.Handle(message)
	return nil
}

func (l *Life) end(message any) error {
	if _, question := message.(ask); question {
		return actor.ErrStopped
	}
	l.become(l.refuse)
	l.host.Handle(&actor.Stopping{})
	l.host.StopChildren()
	l.host.Handle(&actor.Stopped{})
	l.host.Ended()
	return actor.ErrStopped
}

func (l *Life) refuse(any) error { return actor.ErrStopped }
