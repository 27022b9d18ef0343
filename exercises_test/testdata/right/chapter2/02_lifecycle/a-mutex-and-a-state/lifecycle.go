// Package lifecycle is the exercise Lifecycle: the lifecycle messages of an actor, and their order.
package lifecycle

import (
	"fmt"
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

type state int

const (
	running state = iota
	told
	over
)

// Life is a state machine guarded by a mutex.
type Life struct {
	host  Host
	mu    sync.Mutex
	state state
}

// New returns the Life of an actor that has not started yet.
func New(h Host) *Life { return &Life{host: h} }

func (l *Life) get() state {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state
}

// Start delivers Started.
func (l *Life) Start() { l.host.Handle(new(actor.Started)) }

// Stop records the request and wakes the actor on every call.
func (l *Life) Stop() {
	l.mu.Lock()
	if l.state == running {
		l.state = told
	}
	l.mu.Unlock()
	l.host.Post(new(actor.Stop))
}

// Receive handles a message.
func (l *Life) Receive(message any) error {
	before := l.get()
	if _, pill := message.(*actor.PoisonPill); before != over && (pill || before == told) {
		l.mu.Lock()
		l.state = over
		l.mu.Unlock()
		l.host.Handle(new(actor.Stopping))
		l.host.StopChildren()
		l.host.Handle(new(actor.Stopped))
		l.host.Ended()
		if pill && before == running {
			return nil
		}
	}
	if l.get() == over {
		return fmt.Errorf("%T was not handled: %w", message, actor.ErrStopped)
	}
	l.host.Handle(message)
	return nil
}
