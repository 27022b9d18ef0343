// Package soak connects tests to make soak, which varies their seeds from run to run and retries
// a step that has only missed a deadline.
package soak

import (
	"cmp"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
)

// T is the part of [testing.TB] that this package uses.
type T interface {
	Helper()
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Turn returns the number in the TURN environment variable, or 0 if there is none, and logs it. A
// random test derives all of its seeds from that number.
func Turn(t T) uint64 {
	t.Helper()
	turn, err := strconv.ParseUint(cmp.Or(os.Getenv("TURN"), "0"), 10, 32)
	if err != nil {
		t.Fatalf("TURN must be a number such as 7: %v", err)
	}
	t.Logf("to repeat this test's random choices, set TURN=%d", turn)
	return turn
}

// Seeds returns this turn's n seeds, which no other turn uses.
func Seeds[N int | uint64](t T, n N) []N {
	t.Helper()
	first, seeds := N(Turn(t))*n, make([]N, n)
	for i := range seeds {
		seeds[i] = first + N(i)
	}
	return seeds
}

// Rand returns a generator that is seeded with the turn and safe for concurrent use.
func Rand(t T) *rand.Rand {
	t.Helper()
	return rand.New(&lockedSource{source: rand.NewPCG(1+Turn(t), 2)}) //nolint:gosec // must be reproducible
}

type lockedSource struct {
	mu     sync.Mutex
	source rand.Source
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source.Uint64()
}
