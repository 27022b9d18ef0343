// Package pidcache keeps one map per member address, so removing a member deletes a
// single map.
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

// Cache maps identities to PIDs.
type Cache struct {
	mu       sync.RWMutex
	byMember map[string]map[cluster.Identity]*actor.PID
}

// New returns an empty cache.
func New() *Cache { return &Cache{byMember: map[string]map[cluster.Identity]*actor.PID{}} }

// Get returns the cached PID for id, and reports whether there is one.
func (c *Cache) Get(id cluster.Identity) (*actor.PID, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, pids := range c.byMember {
		if pid, ok := pids[id]; ok {
			return pid, true
		}
	}
	return nil, false
}

// Put caches pid for id.
func (c *Cache) Put(id cluster.Identity, pid *actor.PID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, pids := range c.byMember {
		delete(pids, id)
	}
	if c.byMember[pid.Address] == nil {
		c.byMember[pid.Address] = map[cluster.Identity]*actor.PID{}
	}
	c.byMember[pid.Address][id] = pid
}

// RemoveIf removes the entry for id if it equals pid.
func (c *Cache) RemoveIf(id cluster.Identity, pid *actor.PID) {
	if pid == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.byMember[pid.Address][id]; known != nil && known.ID == pid.ID {
		delete(c.byMember[pid.Address], id)
	}
}

// RemoveMember removes every entry with the given address.
func (c *Cache) RemoveMember(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byMember, address)
}

// Request delivers message to id, and retries recursively.
func Request(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (any, error) {
	return request(ctx, c, r, id, message, 5*time.Millisecond)
}

func request(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any, pause time.Duration) (any, error) {
	pid, ok := c.Get(id)
	var err error
	if !ok {
		if pid, err = r.Locate(ctx, id); err == nil {
			c.Put(id, pid)
		}
	}
	if err == nil {
		var reply any
		if reply, err = r.Deliver(ctx, pid, message); err == nil {
			return reply, nil
		}
		if errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome) {
			c.RemoveIf(id, pid)
		}
	}
	if !errors.Is(err, actor.ErrNotDelivered) {
		return nil, err
	}
	wait := time.Duration(float64(pause) * (0.5 + rand.Float64()/2))
	var rejected *actor.RejectedError
	if errors.As(err, &rejected) {
		wait += rejected.RetryAfter
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return request(ctx, c, r, id, message, min(250*time.Millisecond, pause*2))
	case <-ctx.Done():
		return nil, fmt.Errorf("pidcache: %s: %w; last attempt: %w", id, ctx.Err(), err)
	}
}
