// Package pidcache uses a sync.Map, and takes its backoff delays from an iterator.
package pidcache

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand"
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
type Cache struct{ pids sync.Map }

// New returns an empty cache.
func New() *Cache { return new(Cache) }

// Get returns the cached PID for id, and reports whether there is one.
func (c *Cache) Get(id cluster.Identity) (*actor.PID, bool) {
	pid, ok := c.pids.Load(id)
	if !ok {
		return nil, false
	}
	return pid.(*actor.PID), true
}

// Put caches pid for id.
func (c *Cache) Put(id cluster.Identity, pid *actor.PID) { c.pids.Store(id, pid) }

// RemoveIf removes the entry for id if it equals pid.
func (c *Cache) RemoveIf(id cluster.Identity, pid *actor.PID) {
	if known, ok := c.Get(id); ok && known.Equal(pid) {
		c.pids.CompareAndDelete(id, known) // does nothing if another caller just replaced the entry
	}
}

// RemoveMember removes every entry with the given address.
func (c *Cache) RemoveMember(address string) {
	for id, pid := range c.pids.Range {
		if pid.(*actor.PID).Address == address {
			c.pids.CompareAndDelete(id, pid)
		}
	}
}

// pauses yields an endless sequence of backoff delays.
func pauses() iter.Seq[time.Duration] {
	return func(yield func(time.Duration) bool) {
		for ms := 5; yield(time.Duration(ms)*time.Millisecond*3/4 + time.Duration(rand.Intn(ms*500))*time.Microsecond); {
			if ms *= 2; ms > 200 {
				ms = 200 // at most 250 with jitter
			}
		}
	}
}

// Request delivers message to id.
func Request(ctx context.Context, c *Cache, r Router, id cluster.Identity, message any) (reply any, err error) {
	for pause := range pauses() {
		pid, ok := c.Get(id)
		if !ok {
			if pid, err = r.Locate(ctx, id); err == nil {
				c.Put(id, pid)
			}
		}
		if err == nil {
			reply, err = r.Deliver(ctx, pid, message)
		}
		again, unknown := errors.Is(err, actor.ErrNotDelivered), errors.Is(err, actor.ErrUnknownOutcome)
		if pid != nil && (again || unknown) {
			c.RemoveIf(id, pid)
		}
		if !again {
			return reply, err
		}
		var refusal *actor.RejectedError
		if errors.As(err, &refusal) {
			pause += refusal.RetryAfter
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("pidcache: %w, after %w", ctx.Err(), err)
		case <-time.After(pause):
		}
		err = nil
	}
	return reply, err
}
