package link

import (
	"hash/maphash"
	"sync/atomic"
)

// A route holds this node's connections to one address. Either of the two may be nil. The endpoint's table has a route for each peer,
// and every message to that peer looks it up.
type route struct {
	accepted    *session // the session that the peer has opened
	link        *Link    // this node's own link to the peer, which dials unless the peer is a client
	inboundOnly bool     // the peer can't be dialed, so accepted carries all messages to it, and not only the replies
}

// linkFor returns the link on which to send a reply or another message, or nil if one must be created.
func (r *route) linkFor(reply bool) *Link {
	prefersAccepted := reply || r.inboundOnly
	if prefersAccepted && r.accepted != nil && r.accepted.replies != nil { // replies is the link that sends back over that session
		return r.accepted.replies
	}
	return r.link
}

// A routeCache lets senders find a route without the table's lock. Even a read lock is a write to shared memory, for which the senders
// on all processors would contend.
//
// Routes rarely change, so any change simply invalidates the whole cache, by incrementing its version. Each address hashes to one slot.
// Create a routeCache with newRouteCache. It is safe for concurrent use.
type routeCache struct {
	seed    maphash.Seed
	version atomic.Uint64
	slots   [64]atomic.Pointer[cachedRoute]
}

// A cachedRoute is an entry of the cache. It is valid as long as the cache has the same version.
type cachedRoute struct {
	route

	address string
	version uint64
}

func newRouteCache() *routeCache { return &routeCache{seed: maphash.MakeSeed()} }

// find returns the route to address. If the cache doesn't have it, find gets it from lookUp.
func (c *routeCache) find(address string, lookUp func(address string) route) route {
	slot := c.slot(address)
	version := c.version.Load() // before lookUp, so that a concurrent change invalidates the new entry
	cached := slot.Load()
	isValid := cached != nil && cached.version == version
	if isValid && cached.address == address {
		return cached.route
	}

	// If another address has a valid entry in this slot, leave it there. The two would otherwise evict each other all the time.
	found := lookUp(address)
	if !isValid {
		slot.Store(&cachedRoute{found, address, version})
	}
	return found
}

// invalidate discards all entries. The table calls it after each change of a route, while it still holds its lock.
func (c *routeCache) invalidate() { c.version.Add(1) }

func (c *routeCache) slot(address string) *atomic.Pointer[cachedRoute] {
	return &c.slots[maphash.String(c.seed, address)%uint64(len(c.slots))]
}
