// Package pidcache uses a copy-on-write map.
package pidcache

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Router locates actors and delivers messages to them. Its methods are safe for
// concurrent use.
type Router interface {
	// Locate returns the PID of id's actor. It may take a long time.
	Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	// Deliver sends message to pid and returns the reply. The error matches
	// [actor.ErrNotDelivered] if the message was definitely not executed, and
	// [actor.ErrUnknownOutcome] if it may have been. Any other error is the actor's own
	// reply.
	Deliver(ctx context.Context, pid *actor.PID, message any) (any, error)
}

type pids map[cluster.Identity]*actor.PID

// Cache maps identities to PIDs.
type Cache struct{ now atomic.Pointer[pids] }

// New returns an empty cache.
func New() *Cache {
	c := &Cache{}
	c.now.Store(&pids{})
	return c
}

func (c *Cache) change(how func(pids)) {
	for {
		old := c.now.Load()
		next := maps.Clone(*old)
		how(next)
		if c.now.CompareAndSwap(old, &next) {
			return
		}
	}
}

// Get returns the cached PID for id, and reports whether there is one.
func (c *Cache) Get(id cluster.Identity) (*actor.PID, bool) {
	pid, ok := (*c.now.Load())[id]
	return pid, ok
}

// Put caches pid for id.
func (c *Cache) Put(id cluster.Identity, pid *actor.PID) { c.change(func(p pids) { p[id] = pid }) }

// RemoveIf removes the entry for id if it equals pid.
func (c *Cache) RemoveIf(id cluster.Identity, pid *actor.PID) {
	c.change(func(p pids) {
		if p[id].Equal(pid) {
			delete(p, id)
		}
	})
}

// RemoveMember removes every entry with the given address.
func (c *Cache) RemoveMember(address string) {
	c.change(func(p pids) {
		maps.DeleteFunc(p, func(_ cluster.Identity, pid *actor.PID) bool { return pid.Address == address })
	})
}

// Request delivers message to id. It waits for RetryAfter or for its own backoff,
// whichever is longer.
func Request(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (any, error) {
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, 250*time.Millisecond) {
		reply, err := once(ctx, c, r, id, message)
		if err == nil || !errors.Is(err, actor.ErrNotDelivered) {
			return reply, err
		}
		wait := pause/2 + rand.N(pause/2)
		if refusal, ok := errors.AsType[*actor.RejectedError](err); ok && refusal.RetryAfter > 0 {
			wait = refusal.RetryAfter + rand.N(pause)
		}
		rest, cancel := context.WithTimeout(ctx, wait)
		<-rest.Done()
		cancel()
		if ctx.Err() != nil {
			return nil, errors.Join(ctx.Err(), err)
		}
	}
}

func once(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (any, error) {
	pid, ok := c.Get(id)
	if !ok {
		var err error
		if pid, err = r.Locate(ctx, id); err != nil {
			return nil, err
		}
		c.Put(id, pid)
	}
	reply, err := r.Deliver(ctx, pid, message)
	if errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome) {
		c.RemoveIf(id, pid)
	}
	return reply, err
}
