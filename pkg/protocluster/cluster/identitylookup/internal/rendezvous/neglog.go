package rendezvous

import "math/bits"

// This file computes the logarithms of weighted.go with integers alone, so that every architecture gets the same result.

// logFractionBits is the number of bits after the point in the results of negLog and negLogLowerBound.
const logFractionBits = 32

// negLog returns −log₂ u as a fixed-point number, rounded up, where u = score/2⁶⁴. A higher score never has a higher result.
//
// It writes u as x / 2ⁿ, with x between 1 and 2, so that −log₂ u = n − log₂ x. It then finds the bits of log₂ x one at a time, from
// the highest. Squaring x doubles its logarithm, which moves the next bit in front of the point. So that bit is 1 if x² ≥ 2, and
// halving x² then removes it.
func negLog(score uint64) uint64 {
	score |= 1 // 0 has no logarithm
	zeros := bits.LeadingZeros64(score)
	x := score << zeros // has one bit before the point and 63 after it; n is zeros+1

	var log uint64 // the bits of log₂ x so far
	for range logFractionBits {
		// The square has two bits before the point. Read like x, with one, its high half therefore stands for x²/2.
		high, low := bits.Mul64(x, x)

		// The rest of the loop does this, but without a branch, which would be mispredicted half the time:
		//
		//	if x² ≥ 2, append 1 to log, and set x to x²/2, which is high
		//	otherwise, append 0 to log, and set x to x², which is high shifted left, followed by the top bit of low
		belowTwo := (high >> 63) ^ 1 // 1 if x² < 2, and otherwise 0
		log = ((log << 1) | belowTwo) ^ 1
		carry := (low >> 63) & belowTwo
		x = (high << (belowTwo & 1)) | carry
	}
	return uint64(zeros+1)<<logFractionBits - log
}

// negLogLowerBound returns a number that is at most negLog(score), and takes only one multiplication. It uses the inequality
// −log₂ u ≥ (1−u)·log₂ e, whose sides are close for high scores.
func negLogLowerBound(score uint64) uint64 {
	const log2e = 6196328018 // log₂ e as a fixed-point number, rounded down

	// Negating an unsigned integer subtracts it from 2⁶⁴, which gives 1−u. Keeping the high half of the product divides by 2⁶⁴.
	bound, _ := bits.Mul64(-(score | 1), log2e)
	return bound
}
