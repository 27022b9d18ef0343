// Package eviction is the exercise Eviction: stopping idle actors without losing messages.
// Policy.Most and quiet messages belong to its optional round.
package eviction

import (
	"context"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Policy determines when actors are evicted.
type Policy struct {
	Idle  time.Duration // idle timeout; zero means none
	Sweep time.Duration // interval between sweeps; must be positive
	Most  int           // soft limit on active actors; zero means no limit
}

// quiet reports whether message should not count as use of an actor. That covers
// lifecycle messages, and messages that mark themselves as quiet, such as health checks.
func quiet(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.PoisonPill,
		*actor.Terminated, *actor.ReceiveTimeout, actor.NotInfluenceReceiveTimeout:
		return true
	}
	return false
}

// Passivator evicts the idle actors of one member. An identity has at most one actor,
// from Started until Ended. A Passivator is safe for concurrent use.
type Passivator struct {
	policy Policy
	stop   func(id cluster.Identity)
	// Add your fields here.
}

// New returns a Passivator with no actors. The Passivator evicts an actor by calling
// stop, which queues a poison pill and does not block. The actor handles its queued
// messages and ends, and then the host calls Ended, possibly before stop returns.
func New(p Policy, stop func(id cluster.Identity)) *Passivator {
	// Add your code here.
	return &Passivator{policy: p, stop: stop}
}

// Run calls sweep once every Policy.Sweep and stops the actors it returns. It blocks
// until ctx is done, and starts no goroutines.
func (p *Passivator) Run(ctx context.Context) {
	ticker := time.NewTicker(p.policy.Sweep)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			for _, id := range p.sweep() {
				p.stop(id)
			}
		case <-ctx.Done():
			return
		}
	}
}

// sweep returns the actors to evict and marks them as stopping. It picks every actor that
// has been idle for Policy.Idle and then, while more than Policy.Most are active, the
// least recently used idle actors. An actor is idle when it has no message queued or
// being handled.
func (p *Passivator) sweep() (gone []cluster.Identity) {
	// Add your code here.
	return nil
}

// Started records that an actor for id has started. It returns an error if the previous
// actor for id has not ended.
func (p *Passivator) Started(id cluster.Identity) error {
	return todo.Error("4.7")
}

// Deliver is called before message is queued. If the actor is stopping, Deliver buffers
// the message for the next activation and returns true, and the caller must not queue it.
// Quiet messages are never buffered.
func (p *Passivator) Deliver(id cluster.Identity, message any) (held bool) {
	// Add your code here.
	return quiet(message) && false
}

// Handled is called after the handler for message returns. Unless the message is quiet,
// it resets the actor's idle time.
func (p *Passivator) Handled(id cluster.Identity, message any) {
	// Add your code here.
}

// Ended records that the actor for id has ended, for any reason. It returns the messages
// buffered for the next activation, in the order they arrived.
func (p *Passivator) Ended(id cluster.Identity) (held []any) {
	// Add your code here.
	return nil
}
