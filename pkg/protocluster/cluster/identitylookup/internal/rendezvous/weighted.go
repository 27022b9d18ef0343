package rendezvous

import (
	"math"
	"math/bits"
)

// Weights and all calculations on them use fixed-point integers, because the logarithms
// in package math differ in their last digits between architectures.
const (
	weightUnit = 1 << 32
	minWeight  = 1e-6
	maxWeight  = 1e6
)

// NewWeightedTable is like NewTable, but gives names[i] a share proportional to
// weights[i]. A zero or missing weight means 1, and weights are clamped to the range from
// 1e-6 to 1e6. With equal weights, the owners are the same as with NewTable. Changing one
// member's weight moves keys only to or from that member.
func NewWeightedTable(names []string, weights []float64) Table {
	t := NewTable(names)
	for i := range t.members {
		m := &t.members[i]
		m.weight = weightUnit
		if m.index < len(weights) {
			m.weight = toFixedPoint(weights[m.index])
		}
		t.weighted = t.weighted || m.weight != t.members[0].weight
	}
	return t
}

// toFixedPoint converts w to fixed point, rounding to nearest. Multiplying by a power of two is
// exact.
func toFixedPoint(w float64) uint64 {
	if w == 0 || math.IsNaN(w) {
		w = 1
	}
	return uint64(min(max(w, minWeight), maxWeight)*weightUnit + 0.5)
}

// candidate is a member's weighted score for a key.
type candidate struct {
	index  int
	weight uint64
	score  uint64
	negLog uint64 // negLog(score), or a lower bound until weightedOwner needs the exact value; the highest weight/negLog wins
}

// weightedOwner implements Owner for unequal weights. Treating the score as a number u
// between 0 and 1, the highest −weight/ln u wins. Using log₂ instead of ln gives the same
// order. Ties go to the higher score, and then to the name that sorts first.
//
// Weighted rendezvous hashing; Thaler & Ravishankar, IEEE/ACM ToN 6(1), 1998, in the
// logarithmic form of Schindelhauer & Schomaker, SPAA 2005.
func (t Table) weightedOwner(key Key) int {
	best, hash := candidate{index: -1}, keyHash(key)
	for _, m := range t.members {
		b := candidate{index: m.index, weight: m.weight, score: score(m.hash, hash)}
		b.negLog = negLogLowerBound(b.score) // a bid that loses even at this negLog can't win
		if best.index >= 0 && !b.beats(&best) {
			continue // most members are ruled out without computing a logarithm
		}
		b.negLog = negLog(b.score) // the bid may win, so replace the bound
		if best.index < 0 || b.beats(&best) {
			best = b
		}
	}
	return best.index
}

// beats reports whether b has the higher weight/negLog. It compares the 128-bit cross products, which avoids a division.
func (b *candidate) beats(c *candidate) bool {
	bHigh, bLow := bits.Mul64(b.weight, c.negLog)
	cHigh, cLow := bits.Mul64(c.weight, b.negLog)
	switch {
	case bHigh != cHigh:
		return bHigh > cHigh
	case bLow != cLow:
		return bLow > cLow
	}
	return b.score > c.score
}

// logFractionBits is the number of fractional bits in a negLog.
const logFractionBits = 32

// negLog returns −log₂ u, rounded up, where u = score/2⁶⁴. Each bit comes from squaring the
// remainder and rounding down, so the negLog never increases with the score.
func negLog(score uint64) uint64 {
	score |= 1 // 0 has no logarithm
	zeros := bits.LeadingZeros64(score)
	x := score << zeros // a fixed-point number in [1, 2)
	log := uint64(0)
	for range logFractionBits {
		high, low := bits.Mul64(x, x)
		// If x² ≥ 2, the next bit of the logarithm is 1, and x becomes x²/2, which is high. Otherwise the bit is 0, and x
		// becomes x², which is high shifted left with the top bit of low. A branch would be mispredicted half the time.
		belowTwo := (high >> 63) ^ 1 // 1 if x² < 2, and otherwise 0
		log = ((log << 1) | belowTwo) ^ 1
		carry := (low >> 63) & belowTwo
		x = (high << (belowTwo & 1)) | carry
	}
	return uint64(zeros+1)<<logFractionBits - log
}

// negLogLowerBound returns a cheap lower bound on negLog, using −log₂ u ≥ (1−u)·log₂ e. The bound
// rules out all but the best scores.
func negLogLowerBound(score uint64) uint64 {
	const log2e = 6196328018 // rounded down to logFractionBits fractional bits
	least, _ := bits.Mul64(-(score | 1), log2e)
	return least
}
