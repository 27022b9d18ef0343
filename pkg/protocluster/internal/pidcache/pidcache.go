// Package pidcache caches the PIDs of virtual actors. An entry is valid only in the view
// in which its lookup began, so the cache never returns a departed member, and a view
// change needs no scan. A full cache evicts random entries.
//
// Reads take no lock and reach the PID with one memory access. A Go map keyed by identity
// needs five or six, each of them a likely cache miss for an entry that has not been used
// recently.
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

// A Cache maps identities of type K to PIDs. Create one with New. It is safe for
// concurrent use.
type Cache[K comparable] struct {
	size  int
	is    func(id K, pid *actor.PID) bool
	seed  maphash.Seed
	table atomic.Pointer[table] // replaced when it is full or the view changes

	mu sync.Mutex // held while modifying the table
}

// New returns an empty cache that holds at most size entries. The function is reports
// whether pid has the actor ID of id. It must match at most one identity per PID, never
// match the zero PID, and not block.
func New[K comparable](size int, is func(id K, pid *actor.PID) bool) *Cache[K] {
	c := &Cache[K]{size: size, is: is, seed: maphash.MakeSeed()}
	c.table.Store(newTable(0, 0))
	return c
}

// Get returns the PID cached for id in the given epoch, or nil.
func (c *Cache[K]) Get(id K, epoch uint64) *actor.PID {
	t := c.table.Load()
	if t.epoch != epoch {
		return nil
	}
	_, pid := c.find(t, c.hash(id), id)
	return pid
}

func (c *Cache[K]) hash(id K) uint64 { return maphash.Comparable(c.seed, id) }

// find returns the slot of id and its PID, or a free slot and nil.
func (c *Cache[K]) find(t *table, hash uint64, id K) (*slot, *actor.PID) {
	for i := hash; ; i++ {
		s := t.slot(i)
		pid := s.pid.Load()
		if pid == nil || s.hash.Load() == hash && c.is(id, pid) {
			return s, pid
		}
	}
}

// Put caches the result of a lookup that began in the given epoch. It ignores a PID that
// does not match id.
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
		t = t.rehash()
	}
	slot, known := c.find(t, hash, id)
	if known == nil {
		for t.live >= c.size || t.live > 0 && t.bytes+len(pid.ID) > c.size*bytesPerEntry {
			t.evict(hash)
		}
		t.live++
		t.used++
		t.bytes += len(pid.ID)
		slot.hash.Store(hash)
	}
	slot.pid.Store(pid)
	c.table.Store(t)
}

// Remove deletes the entry for id if it still refers to pid.
func (c *Cache[K]) Remove(id K, pid *actor.PID) {
	hash := c.hash(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.table.Load()
	if slot, known := c.find(t, hash, id); known != nil && known.Equal(pid) {
		t.empty(slot)
	}
}
