// Package keyset remembers which idempotency keys an identity may have stored, in bounded memory.
package keyset

import (
	"hash/fnv"
	"maps"
	"slices"
	"time"
)

// A Set holds up to maxRecentKeys keys in a map, and then moves them to a block, a sorted slice of hashes. It keeps up to
// maxBlocks blocks. It therefore uses at most 20 MB.
const (
	maxRecentKeys = 1 << 16
	maxBlocks     = 64
)

// A Set is the set of keys that an identity may have stored. It spares a request with a
// new key a read from the store. It misses keys stored by a concurrent activation, but then
// this activation cannot save anyway. Its times are Unix milliseconds.
type Set struct {
	recent  map[uint32]int64 // expiry by hash of the key
	pruneAt int              // size of recent at which expired keys are next removed
	blocks  []sortedBlock    // oldest first
	Partial bool             // stored keys may be missing from the set; waiting doesn't clear this, since a key can outlast the retention
}

// A sortedBlock is a compact set of keys, which is dropped once they have all expired.
type sortedBlock struct {
	hashes  []uint32 // sorted
	expires int64
}

func hash(key string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(key)) // never fails
	return h.Sum32()
}

// New returns an empty set.
func New() *Set { return &Set{recent: make(map[uint32]int64)} }

// Add adds a key. It may remove those that have expired by now.
func (s *Set) Add(key string, expires time.Time, now func() time.Time) {
	if len(s.recent) >= s.pruneAt {
		s.prune(now().UnixMilli())
	}
	h := hash(key)
	s.recent[h] = max(s.recent[h], expires.UnixMilli())
}

// prune removes the expired keys, and compacts the rest if there are many.
func (s *Set) prune(now int64) {
	maps.DeleteFunc(s.recent, func(_ uint32, expires int64) bool { return expires < now })
	s.blocks = slices.DeleteFunc(s.blocks, func(r sortedBlock) bool { return r.expires < now })
	if len(s.recent) > maxRecentKeys/2 {
		s.blocks = append(s.blocks, sortedBlock{slices.Sorted(maps.Keys(s.recent)), slices.Max(slices.Collect(maps.Values(s.recent)))})
		clear(s.recent)
	}
	if len(s.blocks) > maxBlocks {
		s.Partial = true
		s.blocks = slices.Delete(s.blocks, 0, 1)
	}
	s.pruneAt = min(2*len(s.recent)+16, maxRecentKeys)
}

// Has reports whether key, or one with the same hash, has been added and has not expired.
func (s *Set) Has(key string, now time.Time) bool {
	h := hash(key)
	return s.recent[h] >= now.UnixMilli() || slices.ContainsFunc(s.blocks, func(r sortedBlock) bool {
		_, found := slices.BinarySearch(r.hashes, h)
		return found
	})
}
