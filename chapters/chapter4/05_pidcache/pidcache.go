// Package pidcache is the exercise PID cache: a PID cache with invalidation, and retries with
// backoff and jitter.
package pidcache

import (
	"context"

	"github.com/protocluster/workshop/chapters/todo"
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
	// Add your fields here.
}

// New returns an empty cache.
func New() *Cache {
	// Add your code here.
	return &Cache{}
}

// Get returns the cached PID for id, and reports whether there is one.
func (c *Cache) Get(id cluster.Identity) (*actor.PID, bool) {
	// Add your code here.
	return nil, false
}

// Put caches pid for id, replacing any previous entry.
func (c *Cache) Put(id cluster.Identity, pid *actor.PID) {
	// Add your code here.
}

// RemoveIf removes the entry for id if it equals pid. A different PID is kept.
func (c *Cache) RemoveIf(id cluster.Identity, pid *actor.PID) {
	// Add your code here.
}

// RemoveMember removes every entry whose PID has the given address.
func (c *Cache) RemoveMember(address string) {
	// Add your code here.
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
	return nil, todo.Error("4.5")
}
