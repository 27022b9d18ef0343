// Package eviction keeps the actors in a sync.Map, each with its own lock. A sweep
// collects candidates first, and rechecks each one before evicting it.
package eviction

import (
	"context"
	"fmt"
	"sort"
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

type phase int

const (
	living phase = iota
	stopping
	ended
)

type hosted struct {
	sync.Mutex
	phase   phase
	pending int
	since   time.Time // when it became idle
	later   []any
}

// Passivator evicts the idle actors of one member.
type Passivator struct {
	policy Policy
	stop   func(id cluster.Identity)
	actors sync.Map // cluster.Identity to *hosted
}

// New returns a Passivator with no actors.
func New(p Policy, stop func(id cluster.Identity)) *Passivator {
	return &Passivator{policy: p, stop: stop}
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

func (p *Passivator) sweep() (gone []cluster.Identity) {
	type candidate struct {
		id    cluster.Identity
		h     *hosted
		since time.Time
	}
	var idle []candidate
	number := 0
	p.actors.Range(func(key, value any) bool {
		h := value.(*hosted)
		h.Lock()
		defer h.Unlock()
		if h.phase == living {
			number++
			if h.pending == 0 {
				idle = append(idle, candidate{key.(cluster.Identity), h, h.since})
			}
		}
		return true
	})
	sort.Slice(idle, func(i, j int) bool { return idle[i].since.Before(idle[j].since) })
	for _, c := range idle {
		old := p.policy.Idle > 0 && time.Since(c.since) >= p.policy.Idle
		if !old && (p.policy.Most == 0 || number <= p.policy.Most) {
			break
		}
		c.h.Lock()
		if c.h.phase == living && c.h.pending == 0 && c.h.since.Equal(c.since) {
			c.h.phase = stopping
			gone = append(gone, c.id)
			number--
		}
		c.h.Unlock()
	}
	return gone
}

// Started records that an actor for id has started.
func (p *Passivator) Started(id cluster.Identity) error {
	if _, there := p.actors.LoadOrStore(id, &hosted{since: time.Now()}); there {
		return fmt.Errorf("%s is still active", id)
	}
	return nil
}

// find returns the actor for id with its lock held, or nil if there is none.
func (p *Passivator) find(id cluster.Identity) *hosted {
	found, ok := p.actors.Load(id)
	if !ok {
		return nil
	}
	h := found.(*hosted)
	h.Lock()
	if h.phase == ended {
		h.Unlock()
		return nil
	}
	return h
}

// Deliver is called before a message is queued.
func (p *Passivator) Deliver(id cluster.Identity, message any) bool {
	h := p.find(id)
	if h == nil {
		return false
	}
	defer h.Unlock()
	if quiet(message) {
		return false
	}
	if h.phase == stopping {
		h.later = append(h.later, message)
		return true
	}
	h.pending++
	return false
}

// Handled is called after the handler for a message returns.
func (p *Passivator) Handled(id cluster.Identity, message any) {
	if h := p.find(id); h != nil {
		if !quiet(message) {
			h.pending--
			h.since = time.Now()
		}
		h.Unlock()
	}
}

// Ended records that the actor for id has ended.
func (p *Passivator) Ended(id cluster.Identity) []any {
	h := p.find(id)
	if h == nil {
		return nil
	}
	defer h.Unlock()
	h.phase = ended
	p.actors.Delete(id)
	return h.later
}
