package link

import (
	"hash/maphash"
	"sync/atomic"
)

// route holds the connections to one address: the inbound session, the outbound link, or
// both.
type route struct {
	accepted *session
	link     *Link
	both     bool // the peer is undialable, so all messages use accepted, not only replies
}

// outward returns the link to send a message on, or nil if one must be created.
func (w *route) outward(reply bool) *Link {
	if (reply || w.both) && w.accepted != nil && w.accepted.replies != nil {
		return w.accepted.replies
	}
	return w.link
}

// routeCache is a lock-free cache of address lookups. Even a read lock would make readers
// contend for a cache line. Create it with newRouteCache. It is safe for concurrent use.
type routeCache struct {
	seed    maphash.Seed
	changes atomic.Uint64 // incremented on every change
	places  [64]atomic.Pointer[cachedRoute]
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
	place, changes := r.place(address), r.changes.Load()
	l := place.Load()
	current := l != nil && l.changes == changes
	if current && l.address == address {
		return l.route
	}
	w := lookUp(address)
	if !current { // keep colliding addresses from evicting each other
		place.Store(&cachedRoute{w, address, changes})
	}
	return w
}

// changed invalidates the cache. It must be called after each change, before the lock is
// released.
func (r *routeCache) changed() { r.changes.Add(1) }

func (r *routeCache) place(address string) *atomic.Pointer[cachedRoute] {
	return &r.places[maphash.String(r.seed, address)%uint64(len(r.places))]
}
