// Package eviction keeps the active actors in an LRU list. Using an actor moves it to the
// back, so eviction candidates are at the front.
package eviction

import (
	"container/list"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Policy determines when actors are evicted.
type Policy struct {
	Idle  time.Duration
	Sweep time.Duration
	Most  int
}

func quiet(message any) bool {
	switch message.(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.PoisonPill,
		*actor.Terminated, *actor.ReceiveTimeout, actor.NotInfluenceReceiveTimeout:
		return true
	}
	return false
}

// one tracks an actor from Started until Ended.
type one struct {
	id   cluster.Identity
	last time.Time
	todo int
	held []any
	in   *list.Element // element of living; nil while the actor is stopping
}

// Passivator evicts the idle actors of one member.
type Passivator struct {
	policy Policy
	stop   func(id cluster.Identity)

	mu     sync.Mutex
	all    map[cluster.Identity]*one
	living list.List
}

// New returns a Passivator with no actors.
func New(p Policy, stop func(id cluster.Identity)) *Passivator {
	return &Passivator{policy: p, stop: stop, all: map[cluster.Identity]*one{}}
}

// Run stops the actors that sweep returns, until ctx is done.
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

func (p *Passivator) sweep() []cluster.Identity {
	p.mu.Lock()
	defer p.mu.Unlock()
	var gone []cluster.Identity
	now := time.Now()
	for e := p.living.Front(); e != nil; {
		o, next := e.Value.(*one), e.Next()
		tooMany := p.policy.Most != 0 && p.living.Len() > p.policy.Most
		tooLong := p.policy.Idle != 0 && !o.last.Add(p.policy.Idle).After(now)
		if !tooMany && !tooLong {
			break // the remaining actors were used more recently
		}
		if o.todo == 0 {
			p.living.Remove(e)
			o.in = nil
			gone = append(gone, o.id)
		}
		e = next
	}
	return gone
}

var errTwo = errors.New("eviction: the identity already has an actor")

// Started records that an actor for id has started.
func (p *Passivator) Started(id cluster.Identity) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all[id] != nil {
		return errTwo
	}
	o := &one{id: id, last: time.Now()}
	o.in = p.living.PushBack(o)
	p.all[id] = o
	return nil
}

// Deliver is called before a message is queued.
func (p *Passivator) Deliver(id cluster.Identity, message any) bool {
	if quiet(message) {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	o := p.all[id]
	switch {
	case o == nil:
		return false
	case o.in == nil:
		o.held = append(o.held, message)
		return true
	}
	o.todo++
	return false
}

// Handled is called after the handler for a message returns.
func (p *Passivator) Handled(id cluster.Identity, message any) {
	if quiet(message) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if o := p.all[id]; o != nil && o.in != nil {
		o.todo--
		o.last = time.Now()
		p.living.MoveToBack(o.in)
	}
}

// Ended records that the actor for id has ended.
func (p *Passivator) Ended(id cluster.Identity) []any {
	p.mu.Lock()
	defer p.mu.Unlock()
	o := p.all[id]
	if o == nil {
		return nil
	}
	delete(p.all, id)
	if o.in != nil {
		p.living.Remove(o.in)
	}
	return o.held
}
