package search

import (
	"sync"
	"sync/atomic"
)

// visited is a concurrent set of hashes, implemented with open addressing and
// compare-and-swap. Workers hold mu for reading while they add, and for writing to grow
// the table.
type visited struct {
	mu    sync.RWMutex
	slots []uint64 // 0 marks a free slot
	count atomic.Int64
	most  int64 // maximum number of slots
}

// newVisited returns a set that uses at most memory bytes, even while it grows.
func newVisited(memory int64) *visited {
	return &visited{slots: make([]uint64, 1<<12), most: max(memory/8, 1<<12)}
}

// touch prefetches the slot for h. A worker touches a batch of slots before adding them,
// so that the cache misses overlap.
func (v *visited) touch(h uint64) uint64 {
	return atomic.LoadUint64(&v.slots[h&uint64(len(v.slots)-1)])
}

// add inserts h and reports whether it was new.
func (v *visited) add(h uint64) bool {
	if h == 0 {
		h = 1
	}
	mask := uint64(len(v.slots) - 1)
	for i := h & mask; ; i = (i + 1) & mask {
		slot := &v.slots[i]
		old := atomic.LoadUint64(slot)
		if old == 0 && atomic.CompareAndSwapUint64(slot, 0, h) {
			return true
		}
		if old == 0 { // another worker took the slot, possibly for the same hash
			old = atomic.LoadUint64(slot)
		}
		if old == h {
			return false
		}
	}
}

// reserve makes room for n more hashes and reports whether the memory limit allowed it.
// The caller must not hold mu.
func (v *visited) reserve(n int64) bool {
	v.mu.RLock()
	tight := v.tight(n)
	v.mu.RUnlock()
	if !tight {
		return true
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for v.tight(n) {
		if int64(len(v.slots))*3 > v.most { // growing needs the old table plus one twice its size
			return false
		}
		v.grow()
	}
	return true
}

// tight reports whether n more hashes would make the table more than three-quarters full.
func (v *visited) tight(n int64) bool {
	return (v.count.Load()+n)*4 > int64(len(v.slots))*3
}

func (v *visited) grow() {
	old := v.slots
	v.slots = make([]uint64, 2*len(old))
	mask := uint64(len(v.slots) - 1)
	for _, h := range old {
		if h == 0 {
			continue
		}
		i := h & mask
		for v.slots[i] != 0 {
			i = (i + 1) & mask
		}
		v.slots[i] = h
	}
}
