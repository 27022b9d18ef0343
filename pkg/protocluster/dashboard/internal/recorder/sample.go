package recorder

import (
	"hash/fnv"
	"math/bits"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Hash returns a hash of id that is the same on every node. Its low bits are uniformly
// distributed.
func Hash(id cluster.Identity) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(id.Kind)) // writing to a hash cannot fail
	_, _ = h.Write([]byte{'/'})
	_, _ = h.Write([]byte(id.Identity))
	x := h.Sum64()
	x ^= x >> 33 // MurmurHash3 finalizer; Appleby, 2011
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// Level returns the highest sampling level that includes hash.
func Level(hash uint64) int { return bits.TrailingZeros64(hash) }

// A sample holds the entries whose hash has at least level trailing zero bits. The level
// adapts to keep the sample below its limit without becoming too small. At a given level,
// all nodes sample the same identities, so a move is visible on both sides.
type sample struct {
	limit   int
	level   int
	version uint64 // incremented on every change
	of      map[*entry]struct{}
}

func (s *sample) add(e *entry) {
	if Level(e.hash) < s.level {
		return
	}
	s.version++
	s.of[e] = struct{}{}
	for len(s.of) > s.limit && s.level < 63 {
		s.level++
		for e := range s.of {
			if Level(e.hash) < s.level {
				delete(s.of, e)
			}
		}
	}
}

// remove removes e. If the sample has become too small, remove rebuilds it from all at a
// lower level. The cost is amortized over the removals since the last rebuild.
func (s *sample) remove(e *entry, all map[cluster.Identity]*entry) {
	if _, in := s.of[e]; !in {
		return
	}
	s.version++
	delete(s.of, e)
	if s.level == 0 || len(s.of) >= s.limit/4 {
		return
	}
	s.level--
	for _, e := range all {
		if Level(e.hash) >= s.level {
			s.of[e] = struct{}{}
		}
	}
}

// A Sample is a subset of the active identities.
type Sample struct {
	Version uint64 // changes whenever the sample does
	Level   int    // number of trailing zero bits required in a hash
	Hashes  []uint64
	IDs     []cluster.Identity // parallel to Hashes
}

// Sample returns a sample at the given level, or at the lowest higher level that fits the
// limit. If since is the current version, the sample has no entries and changed is false.
func (j *Journal) Sample(level int, since uint64) (s Sample, changed bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	level = min(max(level, j.sample.level), 63)
	s = Sample{Version: j.sample.version, Level: level}
	if since != 0 && since == j.sample.version {
		return s, false
	}
	for e := range j.sample.of {
		if Level(e.hash) >= level {
			s.Hashes = append(s.Hashes, e.hash)
			s.IDs = append(s.IDs, e.id)
		}
	}
	return s, true
}
