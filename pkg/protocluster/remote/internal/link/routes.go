package link

import (
	"hash/maphash"
	"sync/atomic"
)

// route holds the connections to one address: the inbound session, the outbound link, or
// both.
type route struct {
	accepted    *session
	link        *Link
	inboundOnly bool // the peer is undialable, so all messages use accepted, not only replies
}

// linkFor returns the link to send a message on, or nil if one must be created.
func (r *route) linkFor(reply bool) *Link {
	if (reply || r.inboundOnly) && r.accepted != nil && r.accepted.replies != nil {
		return r.accepted.replies
	}
	return r.link
}

// routeCache is a lock-free cache of address lookups. Even a read lock would make readers
// contend for a cache line. Create it with newRouteCache. It is safe for concurrent use.
type routeCache struct {
	seed    maphash.Seed
	version atomic.Uint64 // incremented on every change
	slots   [64]atomic.Pointer[cachedRoute]
}

// cachedRoute is a cache entry, which is valid as long as the change count is the same.
type cachedRoute struct {
	route

	address string
	version uint64
}

func newRouteCache() *routeCache { return &routeCache{seed: maphash.MakeSeed()} }

// find returns the cached entry for address if it is still valid, and otherwise calls
// lookUp.
func (c *routeCache) find(address string, lookUp func(address string) route) route {
	slot, version := c.slot(address), c.version.Load()
	cached := slot.Load()
	current := cached != nil && cached.version == version
	if current && cached.address == address {
		return cached.route
	}
	found := lookUp(address)
	if !current { // keep colliding addresses from evicting each other
		slot.Store(&cachedRoute{found, address, version})
	}
	return found
}

// invalidate invalidates the cache. It must be called after each change, before the lock is
// released.
func (c *routeCache) invalidate() { c.version.Add(1) }

func (c *routeCache) slot(address string) *atomic.Pointer[cachedRoute] {
	return &c.slots[maphash.String(c.seed, address)%uint64(len(c.slots))]
}
