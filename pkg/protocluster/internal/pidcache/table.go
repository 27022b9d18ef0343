package pidcache

import (
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// minSlots is the minimum number of slots in a table.
const minSlots = 8

// table is an open-addressing hash table for one view. It is read concurrently with
// writes. A slot's hash never changes once it is set, and readers verify the PID that
// they find.
type table struct {
	epoch uint64
	slots []slot // the length is a power of two, and at least a quarter have never been used

	used, live int // number of slots ever used and currently in use; guarded by Cache.mu
	bytes      int // total length of the IDs of live PIDs; guarded by Cache.mu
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

func (t *table) empty(s *slot) {
	t.bytes -= len(s.pid.Swap(tombstone).ID)
	t.live--
}
