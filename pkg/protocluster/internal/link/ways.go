package link

import (
	"hash/maphash"
	"sync/atomic"
)

// way holds the connections to one address: the inbound session, the outbound link, or
// both.
type way struct {
	accepted *session
	link     *Link
	both     bool // the peer is undialable, so all messages use accepted, not only replies
}

// outward returns the link to send a message on, or nil if one must be created.
func (w *way) outward(reply bool) *Link {
	if (reply || w.both) && w.accepted != nil && w.accepted.replies != nil {
		return w.accepted.replies
	}
	return w.link
}

// recent is a lock-free cache of address lookups. Even a read lock would make readers
// contend for a cache line. Create it with newRecent. It is safe for concurrent use.
type recent struct {
	seed    maphash.Seed
	changes atomic.Uint64 // incremented on every change
	places  [64]atomic.Pointer[lately]
}

// lately is a cache entry, which is valid as long as the change count is the same.
type lately struct {
	way

	address string
	changes uint64
}

func newRecent() *recent { return &recent{seed: maphash.MakeSeed()} }

// find returns the cached entry for address if it is still valid, and otherwise calls
// lookUp.
func (r *recent) find(address string, lookUp func(address string) way) way {
	place, changes := r.place(address), r.changes.Load()
	l := place.Load()
	current := l != nil && l.changes == changes
	if current && l.address == address {
		return l.way
	}
	w := lookUp(address)
	if !current { // keep colliding addresses from evicting each other
		place.Store(&lately{w, address, changes})
	}
	return w
}

// changed invalidates the cache. It must be called after each change, before the lock is
// released.
func (r *recent) changed() { r.changes.Add(1) }

func (r *recent) place(address string) *atomic.Pointer[lately] {
	return &r.places[maphash.String(r.seed, address)%uint64(len(r.places))]
}
