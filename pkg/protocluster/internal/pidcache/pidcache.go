// Package pidcache remembers where identities live. An entry counts only in the
// view in which its look-up began, so a member that left is never served from it,
// and a new view needs no scan. At its bound it forgets entries at random.
//
// Who asks takes no lock, and finds the PID one place in memory away; a map by
// identity is five or six places, each of them a wait for memory if it was not asked
// for lately.
package pidcache

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// bytesPerEntry is the average ID length that a full cache allows. With longer IDs
// it holds fewer entries, which bounds its memory.
const bytesPerEntry = 128

// Cache is such a memory, by identities of type K. Make it with New. Its methods
// may be called concurrently.
type Cache[K comparable] struct {
	size  int
	is    func(id K, pid *actor.PID) bool
	seed  maphash.Seed
	table atomic.Pointer[table] // replaced when it is full, and in a new view

	mu sync.Mutex // held to change the table
}

// New returns a cache that knows nothing, and size entries at most. Is reports whether id can be at pid, by
// the PID's ID: only one identity can, and none at the zero PID. It must not block.
func New[K comparable](size int, is func(id K, pid *actor.PID) bool) *Cache[K] {
	c := &Cache[K]{size: size, is: is, seed: maphash.MakeSeed()}
	c.table.Store(newTable(0, 0))
	return c
}

// Get returns what is known of id in the view of that epoch, or nil.
func (c *Cache[K]) Get(id K, epoch uint64) *actor.PID {
	t := c.table.Load()
	if t.epoch != epoch {
		return nil
	}
	_, pid := c.find(t, c.hash(id), id)
	return pid
}

func (c *Cache[K]) hash(id K) uint64 { return maphash.Comparable(c.seed, id) }

// find returns the slot of id with its PID, or the one that it may get and nil.
func (c *Cache[K]) find(t *table, hash uint64, id K) (*slot, *actor.PID) {
	for i := hash; ; i++ {
		s := t.slot(i)
		pid := s.pid.Load()
		if pid == nil || s.hash.Load() == hash && c.is(id, pid) {
			return s, pid
		}
	}
}

// Put remembers what a look-up that began in the view of that epoch found, unless
// id cannot be there.
func (c *Cache[K]) Put(id K, pid *actor.PID, epoch uint64) {
	hash := c.hash(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.table.Load()
	if epoch < t.epoch || !c.is(id, pid) {
		return
	}
	if epoch > t.epoch {
		t = newTable(epoch, 0)
	} else if t.full() {
		t = t.again()
	}
	slot, known := c.find(t, hash, id)
	if known == nil {
		for t.live >= c.size || t.live > 0 && t.bytes+len(pid.ID) > c.size*bytesPerEntry {
			t.forget(hash)
		}
		t.live++
		t.used++
		t.bytes += len(pid.ID)
		slot.hash.Store(hash)
	}
	slot.pid.Store(pid)
	c.table.Store(t)
}

// Remove forgets that id lives at pid, and nothing newer.
func (c *Cache[K]) Remove(id K, pid *actor.PID) {
	hash := c.hash(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.table.Load()
	if slot, known := c.find(t, hash, id); known != nil && known.Equal(pid) {
		t.empty(slot)
	}
}
