package rendezvous

import (
	"math"
	"math/bits"
)

// This file gives each member a share of the keys that is proportional to its weight, so that a member of weight 2 owns twice as many
// as one of weight 1.
//
// As without weights, each member has a score for the key, which is a 64-bit hash. Read as a fraction u between 0 and 1, that score is
// uniformly distributed. The owner is the member with the highest value of
//
//	weight / −log₂ u
//
// To see why, think of a race in which each member takes the time −log₂ u / weight. Such times are exponentially distributed, at a rate
// that is proportional to the weight. In that kind of race, a member's chance to finish first is its share of the total rate.
//
// All nodes must compute the same owner, but the logarithms of package math differ in their last digits between architectures. Weights
// and logarithms are therefore fixed-point numbers: integers whose lowest 32 bits are the fraction.
//
// Weighted rendezvous hashing; Thaler & Ravishankar, IEEE/ACM ToN 6(1), 1998, in the logarithmic form of Schindelhauer & Schomaker,
// SPAA 2005.

const (
	weightUnit = 1 << 32 // the weight 1 as a fixed-point number
	minWeight  = 1e-6
	maxWeight  = 1e6
)

// NewWeightedTable is like NewTable, but gives the member names[i] a share that is proportional to weights[i]. A weight that is zero or
// missing means 1, and the others are limited to the range from minWeight to maxWeight.
//
// With equal weights, the owners are the same as with NewTable. Changing one member's weight moves keys only to or from that member.
func NewWeightedTable(names []string, weights []float64) Table {
	table := NewTable(names)
	for i := range table.members {
		m := &table.members[i]
		m.weight = weightUnit
		if m.index < len(weights) { // the table has sorted its members, and m.index is the position in the arguments
			m.weight = toFixedPoint(weights[m.index])
		}

		if m.weight != table.members[0].weight {
			table.weighted = true
		}
	}
	return table
}

// toFixedPoint returns the fixed-point number that is nearest to weight, after applying the default and the limits. It multiplies only by
// a power of two, which is exact, so the result is the same on every architecture.
func toFixedPoint(weight float64) uint64 {
	if weight == 0 || math.IsNaN(weight) {
		weight = 1
	}
	weight = min(max(weight, minWeight), maxWeight)
	return uint64(weight*weightUnit + 0.5)
}

// A candidate is one member in the race for one key. The candidate with the highest weight/negLog wins.
type candidate struct {
	index  int // the member's index in the names that the table was built from
	weight uint64
	score  uint64
	negLog uint64 // −log₂ u, where u is the score as a fraction
}

// weightedOwner implements Table.Owner for a table whose weights differ.
func (t Table) weightedOwner(key Key) int {
	hashedKey := keyHash(key)
	best := candidate{index: -1}
	for i, m := range t.members {
		c := candidate{index: m.index, weight: m.weight, score: score(m.hash, hashedKey)}

		// A logarithm is slow to compute, so first try a quick estimate. The estimate is never too high, so it can only favor
		// the candidate. Most candidates lose even so.
		c.negLog = negLogLowerBound(c.score)
		if i > 0 && !c.beats(&best) {
			continue
		}

		c.negLog = negLog(c.score)
		if i == 0 || c.beats(&best) {
			best = c
		}
	}
	return best.index
}

// beats reports whether c has a higher weight/negLog than other. If those are equal, the higher score wins. If the scores are equal
// too, neither beats the other, and weightedOwner keeps the member whose name sorts first.
func (c *candidate) beats(other *candidate) bool {
	// To avoid a division, compare c.weight × other.negLog with other.weight × c.negLog. Each product has a high and a low 64 bits.
	high, low := bits.Mul64(c.weight, other.negLog)
	otherHigh, otherLow := bits.Mul64(other.weight, c.negLog)
	switch {
	case high != otherHigh:
		return high > otherHigh
	case low != otherLow:
		return low > otherLow
	}
	return c.score > other.score
}
