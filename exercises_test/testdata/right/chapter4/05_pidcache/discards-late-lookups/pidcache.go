// Package pidcache keeps one map per member, and detects when a member leaves during a
// lookup. It uses the result of such a lookup, but doesn't cache it.
package pidcache

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Router locates actors and delivers messages to them.
type Router interface {
	Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	Deliver(ctx context.Context, pid *actor.PID, message any) (any, error)
}

// Cache maps identities to PIDs.
type Cache struct {
	mu      sync.RWMutex
	where   map[cluster.Identity]string                // address of each identity
	members map[string]map[cluster.Identity]*actor.PID // by address
	left    uint64                                     // number of calls to RemoveMember
}

// New returns an empty cache.
func New() *Cache {
	return &Cache{where: map[cluster.Identity]string{}, members: map[string]map[cluster.Identity]*actor.PID{}}
}

// Get returns the cached PID for id, and reports whether there is one.
func (c *Cache) Get(id cluster.Identity) (*actor.PID, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	pid, ok := c.members[c.where[id]][id]
	return pid, ok
}

// Put caches pid for id.
func (c *Cache) Put(id cluster.Identity, pid *actor.PID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.put(id, pid)
}

func (c *Cache) put(id cluster.Identity, pid *actor.PID) {
	c.drop(id)
	if c.members[pid.Address] == nil {
		c.members[pid.Address] = map[cluster.Identity]*actor.PID{}
	}
	c.members[pid.Address][id] = pid
	c.where[id] = pid.Address
}

func (c *Cache) drop(id cluster.Identity) {
	at := c.where[id]
	delete(c.where, id)
	delete(c.members[at], id)
	if len(c.members[at]) == 0 {
		delete(c.members, at)
	}
}

// RemoveIf removes the entry for id if it equals pid.
func (c *Cache) RemoveIf(id cluster.Identity, pid *actor.PID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, ok := c.members[c.where[id]][id]; ok && known.Equal(pid) {
		c.drop(id)
	}
}

// RemoveMember removes every entry with the given address.
func (c *Cache) RemoveMember(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id := range c.members[address] {
		delete(c.where, id)
	}
	delete(c.members, address)
	c.left++
}

// lookup calls r.Locate, and caches the result unless a member left in the meantime.
func (c *Cache) lookup(ctx context.Context, r Router, id cluster.Identity) (*actor.PID, error) {
	c.mu.RLock()
	before := c.left
	c.mu.RUnlock()
	pid, err := r.Locate(ctx, id)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left == before {
		c.put(id, pid)
	}
	return pid, nil
}

// Request delivers message to id and returns the reply.
func Request(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (any, error) {
	once := func() (reply any, err error) {
		pid, ok := c.Get(id)
		if !ok {
			if pid, err = c.lookup(ctx, r, id); err != nil {
				return nil, err
			}
		}
		if reply, err = r.Deliver(ctx, pid, message); errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome) {
			c.RemoveIf(id, pid)
		}
		return reply, err
	}
	half := 2500 * time.Microsecond
	for {
		reply, err := once()
		if !errors.Is(err, actor.ErrNotDelivered) {
			return reply, err
		}
		wait := half + rand.N(half)
		if busy, ok := errors.AsType[*actor.RejectedError](err); ok {
			wait += busy.RetryAfter
		}
		pause, cancel := context.WithTimeout(ctx, wait)
		<-pause.Done()
		cancel()
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s: %w; last attempt: %w", id, ctx.Err(), err)
		}
		half = min(2*half, 125*time.Millisecond)
	}
}
