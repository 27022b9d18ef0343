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

// outward returns the link to send a message on, or nil if one must be created.
func (w *route) outward(reply bool) *Link {
	if (reply || w.inboundOnly) && w.accepted != nil && w.accepted.replies != nil {
		return w.accepted.replies
	}
	return w.link
}

// routeCache is a lock-free cache of address lookups. Even a read lock would make readers
// contend for a cache line. Create it with newRouteCache. It is safe for concurrent use.
type routeCache struct {
	seed    maphash.Seed
	changes atomic.Uint64 // incremented on every change
	slots   [64]atomic.Pointer[cachedRoute]
}

// cachedRoute is a cache entry, which is valid as long as the change count is the same.
type cachedRoute struct {
	route

	address string
	changes uint64
}

func newRouteCache() *routeCache { return &routeCache{seed: maphash.MakeSeed()} }

// find returns the cached entry for address if it is still valid, and otherwise calls
// lookUp.
func (r *routeCache) find(address string, lookUp func(address string) route) route {
	slot, changes := r.slot(address), r.changes.Load()
	cached := slot.Load()
	current := cached != nil && cached.changes == changes
	if current && cached.address == address {
		return cached.route
	}
	found := lookUp(address)
	if !current { // keep colliding addresses from evicting each other
		slot.Store(&cachedRoute{found, address, changes})
	}
	return found
}

// changed invalidates the cache. It must be called after each change, before the lock is
// released.
func (r *routeCache) changed() { r.changes.Add(1) }

func (r *routeCache) slot(address string) *atomic.Pointer[cachedRoute] {
	return &r.slots[maphash.String(r.seed, address)%uint64(len(r.slots))]
}
