// Package eviction is the exercise Eviction: stopping idle actors without losing messages.
// Policy.Most and quiet messages belong to its optional round.
package eviction

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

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

	mu       sync.Mutex
	active   map[cluster.Identity]*activation // guarded by mu, as is stopping
	stopping map[cluster.Identity][]any       // messages buffered for each stopping actor
}

// activation tracks an actor that is active and not yet stopping.
type activation struct {
	used time.Time // when it started or last finished a message
	busy int       // messages that are queued or being handled
}

// New returns a Passivator with no actors. The Passivator evicts an actor by calling
// stop, which queues a poison pill and does not block. The actor handles its queued
// messages and ends, and then the host calls Ended, possibly before stop returns.
func New(p Policy, stop func(id cluster.Identity)) *Passivator {
	return &Passivator{policy: p, stop: stop, active: make(map[cluster.Identity]*activation), stopping: make(map[cluster.Identity][]any)}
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
	p.mu.Lock()
	defer p.mu.Unlock()
	byLastUse := func(x, y cluster.Identity) int { return p.active[x].used.Compare(p.active[y].used) }
	for _, id := range slices.SortedFunc(maps.Keys(p.active), byLastUse) {
		a := p.active[id]
		expired := p.policy.Idle > 0 && time.Since(a.used) >= p.policy.Idle
		overLimit := p.policy.Most > 0 && len(p.active) > p.policy.Most
		if a.busy == 0 && (expired || overLimit) {
			delete(p.active, id)
			p.stopping[id] = nil
			gone = append(gone, id)
		}
	}
	return gone
}

// Started records that an actor for id has started. It returns an error if the previous
// actor for id has not ended.
func (p *Passivator) Started(id cluster.Identity) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, stopping := p.stopping[id]; stopping || p.active[id] != nil {
		return fmt.Errorf("eviction: %s has not ended yet", id)
	}
	p.active[id] = &activation{used: time.Now()}
	return nil
}

// Deliver is called before message is queued. If the actor is stopping, Deliver buffers
// the message for the next activation and returns true, and the caller must not queue it.
// Quiet messages are never buffered.
func (p *Passivator) Deliver(id cluster.Identity, message any) (held bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if quiet(message) {
		return false
	}
	if buffered, stopping := p.stopping[id]; stopping {
		p.stopping[id] = append(buffered, message)
		return true
	}
	if a := p.active[id]; a != nil {
		a.busy++
	}
	return false
}

// Handled is called after the handler for message returns. Unless the message is quiet,
// it resets the actor's idle time.
func (p *Passivator) Handled(id cluster.Identity, message any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if a := p.active[id]; a != nil && !quiet(message) {
		a.busy--
		a.used = time.Now()
	}
}

// Ended records that the actor for id has ended, for any reason. It returns the messages
// buffered for the next activation, in the order they arrived.
func (p *Passivator) Ended(id cluster.Identity) (held []any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	held = p.stopping[id]
	delete(p.stopping, id)
	delete(p.active, id)
	return held
}
