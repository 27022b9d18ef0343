// Package pidcache is the exercise PID cache: a PID cache with invalidation, and retries with
// backoff and jitter.
package pidcache

import (
	"context"
	"errors"
	"fmt"
	"maps"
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

// Cache maps identities to PIDs. Entries may be stale, because the cache is not notified
// when an actor moves. It is safe for concurrent use.
type Cache struct {
	mu   sync.Mutex
	pids map[cluster.Identity]*actor.PID // guarded by mu
}

// New returns an empty cache.
func New() *Cache {
	return &Cache{pids: make(map[cluster.Identity]*actor.PID)}
}

// Get returns the cached PID for id, and reports whether there is one.
func (c *Cache) Get(id cluster.Identity) (*actor.PID, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	pid, ok := c.pids[id]
	return pid, ok
}

// Put caches pid for id, replacing any previous entry.
func (c *Cache) Put(id cluster.Identity, pid *actor.PID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pids[id] = pid
}

// RemoveIf removes the entry for id if it equals pid. A different PID is kept.
func (c *Cache) RemoveIf(id cluster.Identity, pid *actor.PID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pids[id].Equal(pid) {
		delete(c.pids, id)
	}
}

// RemoveMember removes every entry whose PID has the given address.
func (c *Cache) RemoveMember(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.pids, func(_ cluster.Identity, pid *actor.PID) bool { return pid.Address == address })
}

// Request delivers message to id and returns the reply. It takes the PID from c, or from
// r on a cache miss, and invalidates any PID that doesn't produce a reply.
//
// Request retries attempts that were definitely not executed until ctx is done, and then
// returns an error that wraps both ctx.Err() and the last attempt's error. The backoff
// starts at a few milliseconds, doubles up to 250ms, and is jittered. The RetryAfter of
// an [*actor.RejectedError] is added to it.
//
// All other errors are returned immediately. In particular, the caller decides whether to
// retry a message that may have been executed.
func Request(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (any, error) {
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		reply, err := attempt(ctx, c, r, id, message)
		if !errors.Is(err, actor.ErrNotDelivered) {
			return reply, err
		}
		wait := backoff/2 + rand.N(backoff/2) // jitter avoids a thundering herd
		if rejected, ok := errors.AsType[*actor.RejectedError](err); ok {
			wait += rejected.RetryAfter
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return nil, fmt.Errorf("pidcache: no reply from %s: %w: %w", id, ctx.Err(), err)
		}
	}
}

const (
	minBackoff = 5 * time.Millisecond
	maxBackoff = 250 * time.Millisecond
)

// attempt makes one attempt. It keeps the PID cached only if the actor replies.
func attempt(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (any, error) {
	pid, cached := c.Get(id)
	if !cached {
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
