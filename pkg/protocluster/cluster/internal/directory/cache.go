package directory

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// This file caches the PIDs of virtual actors. An entry is valid only in the view
// in which its lookup began, so the cache never returns a departed member, and a view
// change needs no scan. A full cache evicts random entries.
//
// Reads take no lock and reach the PID with one memory access. A Go map keyed by identity
// needs five or six, each of them a likely cache miss for an entry that has not been used
// recently.

// bytesPerEntry is the average ID length that a full cache allows. With longer IDs
// it holds fewer entries, which bounds its memory.
const bytesPerEntry = 128

// A cache maps identities of type K to PIDs. Create one with newCache. It is safe for
// concurrent use.
type cache[K comparable] struct {
	size    int
	matches func(id K, pid *actor.PID) bool
	seed    maphash.Seed
	table   atomic.Pointer[table] // replaced when it is full or the view changes

	mu sync.Mutex // held while modifying the table
}

// newCache returns an empty cache that holds at most size entries. The function matches reports
// whether pid has the actor ID of id. It must match at most one identity per PID, never
// match the zero PID, and not block.
func newCache[K comparable](size int, matches func(id K, pid *actor.PID) bool) *cache[K] {
	c := &cache[K]{size: size, matches: matches, seed: maphash.MakeSeed()}
	c.table.Store(newTable(0, 0))
	return c
}

// Get returns the PID cached for id in the given epoch, or nil.
func (c *cache[K]) Get(id K, epoch uint64) *actor.PID {
	t := c.table.Load()
	if t.epoch != epoch {
		return nil
	}
	_, pid := c.find(t, c.hash(id), id)
	return pid
}

func (c *cache[K]) hash(id K) uint64 { return maphash.Comparable(c.seed, id) }

// find returns the slot of id and its PID, or a free slot and nil.
func (c *cache[K]) find(t *table, hash uint64, id K) (*slot, *actor.PID) {
	for i := hash; ; i++ {
		s := t.slot(i)
		pid := s.pid.Load()
		if pid == nil || s.hash.Load() == hash && c.matches(id, pid) {
			return s, pid
		}
	}
}

// Put caches the result of a lookup that began in the given epoch. It ignores a PID that
// does not match id.
func (c *cache[K]) Put(id K, pid *actor.PID, epoch uint64) {
	hash := c.hash(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.table.Load()
	if epoch < t.epoch || !c.matches(id, pid) {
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
func (c *cache[K]) Remove(id K, pid *actor.PID) {
	hash := c.hash(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.table.Load()
	if slot, known := c.find(t, hash, id); known != nil && known.Equal(pid) {
		t.empty(slot)
	}
}

// minSlots is the minimum number of slots in a table.
const minSlots = 8

// table is an open-addressing hash table for one view. It is read concurrently with
// writes. A slot's hash never changes once it is set, and readers verify the PID that
// they find.
type table struct {
	epoch uint64
	slots []slot // the length is a power of two, and at least a quarter have never been used

	used, live int // number of slots ever used and currently in use; guarded by cache.mu
	bytes      int // total length of the IDs of live PIDs; guarded by cache.mu
}

type slot struct {
	hash atomic.Uint64
	pid  atomic.Pointer[actor.PID] // nil if the slot has never been used
}

// tombstone marks a deleted entry, so that probing continues past it.
var tombstone = new(actor.PID) //nolint:gochecknoglobals // an immutable sentinel

// newTable returns an empty table with room for at least 1.5n entries.
func newTable(epoch uint64, n int) *table {
	size := minSlots
	for size < 2*n {
		size *= 2
	}
	return &table{epoch: epoch, slots: make([]slot, size)}
}

func (t *table) slot(i uint64) *slot { return &t.slots[i&uint64(len(t.slots)-1)] }

func (t *table) full() bool { return t.used >= len(t.slots)/4*3 }

// rehash returns a copy of t with free space and without deleted entries.
func (t *table) rehash() *table {
	to := newTable(t.epoch, t.live+1)
	for i := range t.slots {
		from := &t.slots[i]
		pid, place := from.pid.Load(), from.hash.Load()
		if pid == nil || pid == tombstone {
			continue
		}
		for to.slot(place).pid.Load() != nil {
			place++
		}
		to.slot(place).hash.Store(from.hash.Load())
		to.slot(place).pid.Store(pid)
		to.live++
	}
	to.used, to.bytes = to.live, t.bytes
	return to
}

// evict evicts the first entry at or after slot i. Passing another key's hash selects a
// random entry.
func (t *table) evict(i uint64) {
	for pid := t.slot(i).pid.Load(); pid == nil || pid == tombstone; pid = t.slot(i).pid.Load() {
		i++
	}
	t.empty(t.slot(i))
}

// empty replaces the entry in s with a tombstone.
func (t *table) empty(s *slot) {
	t.bytes -= len(s.pid.Swap(tombstone).ID)
	t.live--
}
