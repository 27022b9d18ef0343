package rendezvous

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"testing"
)

// scores returns boundary values and random samples.
func scores() []uint64 {
	all := []uint64{0, 1, 2, 3, math.MaxUint64, math.MaxUint64 - 1, math.MaxUint64 - 2}
	for i := range 63 {
		all = append(all, 1<<i, 1<<i-1, 1<<i+1, -(1 << i), -(1<<i + 1))
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 5_000 {
		s := random.Uint64()
		all = append(all, s, s>>random.UintN(64), -(s >> random.UintN(64)))
	}
	return all
}

func TestNegLog_IsTheLogarithm(t *testing.T) {
	for _, s := range scores() {
		want := 64 - math.Log2(float64(s|1)) // float64 rounds s to 53 bits
		if got := float64(negLog(s)) / (1 << logFractionBits); math.Abs(got-want) > 1e-9 {
			t.Errorf("negLog(%#x) = %v, want %v", s, got, want)
		}
	}
}

func TestNegLog_IsMonotonic(t *testing.T) {
	for _, s := range scores() {
		for _, higher := range []uint64{s + 1, s + 1000, s + s>>40, s + s>>10} {
			if higher > s && negLog(higher) > negLog(s) {
				t.Errorf("negLog(%#x) = %#x, want at most %#x, the negLog of %#x", higher, negLog(higher), negLog(s), s)
			}
		}
	}
}

func TestNegLogLowerBound_IsLowerBound(t *testing.T) {
	near := 0
	for _, s := range scores() {
		least, c := negLogLowerBound(s), negLog(s)
		if least > c {
			t.Errorf("negLogLowerBound(%#x) = %#x, want at most %#x", s, least, c)
		}
		if bits.LeadingZeros64(^s) > 5 && least > c-c/20-1 {
			near++
		}
	}
	if near == 0 {
		t.Error("negLogLowerBound is never close to negLog for high scores, so it prunes nothing")
	}
}

// With equal weights, rounding in negLog must not let the lower score win.
func TestCandidate_HigherScoreWinsAtEqualWeight(t *testing.T) {
	const weight = 3 * weightUnit
	for _, s := range scores() {
		if s == math.MaxUint64 {
			continue
		}
		low, high := candidate{weight: weight, score: s, negLog: negLog(s)}, candidate{weight: weight, score: s + 1, negLog: negLog(s + 1)}
		if !high.beats(&low) || low.beats(&high) || low.beats(&low) {
			t.Errorf("score %#x does not beat score %#x", s+1, s)
		}
	}
}

func TestToFixedPoint(t *testing.T) {
	rows := []struct {
		weight float64
		want   uint64
	}{
		{0, weightUnit}, {1, weightUnit}, {math.NaN(), weightUnit}, {2.5, 5 * weightUnit / 2},
		{math.Inf(1), 1_000_000 * weightUnit}, {1e300, 1_000_000 * weightUnit}, {-1, 4295}, {1e-300, 4295}, {1e-6, 4295},
	}
	for _, row := range rows {
		if got := toFixedPoint(row.weight); got != row.want {
			t.Errorf("toFixedPoint(%v) = %d, want %d", row.weight, got, row.want)
		}
	}
}
