package selfcheck

import (
	"cmp"
	"fmt"
	"hash/fnv"
)

// Sample spreads the mutants, the incorrect and alternative solutions, and the seeds over
// consecutive runs. The zero value selects all mutants and solutions.
type Sample struct {
	OneIn int // try one in OneIn mutants and solutions; 0 means all
	Turn  int // selects the sample and the seeds that solutions run with
}

// hasIndex reports whether the item with the given index is in this turn's sample.
func (s Sample) hasIndex(number int) bool {
	return s.OneIn <= 1 || number%s.OneIn == max(s.Turn, 0)%s.OneIn
}

// hasName reports whether the named mutant is in this turn's sample. The choice depends
// only on the name, and OneIn consecutive turns cover every mutant.
func (s Sample) hasName(name string) bool {
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(name))
	parts := max(s.OneIn, 1)
	return int64(sum.Sum32())%int64(parts) == int64(max(s.Turn, 0)%parts)
}

// suffix describes the sampling rate for a summary. It returns "" if there is no sampling.
func (s Sample) suffix() string {
	if s.OneIn <= 1 {
		return ""
	}
	return fmt.Sprintf(" (sampled 1 in %d)", s.OneIn)
}

// firstSeed returns the first seed for solutions, given the number of seeds per test.
// Each turn uses different seeds.
func (s Sample) firstSeed(seeds int) uint64 {
	const turns, usual = 1000, 50
	return 1 + uint64(max(s.Turn, 0)%turns*cmp.Or(seeds, usual)) //nolint:gosec // never negative
}
