package story

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"testing"
	"testing/synctest"
)

// Environment variables that control a run.
const (
	seedVariable  = "WORKSHOP_SEED"  // the only seed to run
	seedsVariable = "WORKSHOP_SEEDS" // number of seeds to run
	firstVariable = "WORKSHOP_FIRST" // first seed; defaults to 1
	traceVariable = "WORKSHOP_TRACE" // if set, print every trace
	stepsVariable = "WORKSHOP_STEPS" // if set, print each step immediately
)

// Bubble calls f in a [testing/synctest] bubble, with a new [Story] for claim.
func Bubble(t *testing.T, claim string, f func(t *testing.T, s *Story)) {
	t.Helper()
	var trace string
	synctest.Test(t, func(t *testing.T) {
		s := start(t, claim, 0)
		s.timed = true
		defer func() { trace = s.digest() }()
		f(t, s)
		s.printTrace()
	})
	t.Attr("trace", trace)
}

// Seeds is like [Bubble], but calls f once for each seed from 1 to n. All randomness must
// come from r, which depends only on the seed and the test's name.
func Seeds(t *testing.T, n int, claim string, f func(t *testing.T, s *Story, r *rand.Rand)) {
	t.Helper()
	first, last := seeds(t, n)
	all := sha256.New()
	for seed := first; seed <= last; seed++ {
		synctest.Test(t, func(t *testing.T) {
			s := start(t, claim, seed)
			s.timed = true
			f(t, s, rand.New(rand.NewPCG(seed, hash(t.Name()))))
			s.printTrace()
			fmt.Fprintln(all, seed, s.digest())
		})
	}
	t.Attr("trace", hex.EncodeToString(all.Sum(nil)))
}

// InTurn returns one of the options, and the next one for the next seed. Unlike a random choice, it leaves none out.
func InTurn[T any](s *Story, options ...T) T { return options[s.seed%uint64(len(options))] }

// seeds returns the first and last seeds to run.
func seeds(t testing.TB, n int) (first, last uint64) {
	t.Helper()
	if seed, ok := number(t, seedVariable); ok {
		return seed, seed
	}
	first, ok := number(t, firstVariable)
	if !ok {
		first = 1
	}
	many, ok := number(t, seedsVariable)
	if !ok {
		many = uint64(max(n, 1))
	}
	return first, first + many - 1
}

func number(t testing.TB, variable string) (uint64, bool) {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || n == 0 {
		t.Fatalf("%s=%q is not a positive integer", variable, text)
	}
	return n, true
}

func hash(s string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(s))
	return h.Sum64()
}

// digest returns a hash of the trace.
func (s *Story) digest() string {
	sum := sha256.New()
	for _, e := range s.sorted() {
		fmt.Fprintf(sum, "%d\t%s\t%s\n", s.traced(e), e.who, e.what)
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// printTrace prints the trace of a passing run, if tracing is enabled.
func (s *Story) printTrace() {
	if os.Getenv(traceVariable) == "" {
		return
	}
	s.savePage(nil)
	out := s.t.Output()
	fmt.Fprintln(out, s.headline())
	if s.seed != 0 {
		fmt.Fprintf(out, "seed %d\n", s.seed)
	}
	for _, line := range s.latest(s.all(), math.MaxInt).lines() {
		fmt.Fprintln(out, line)
	}
}

// OneThread runs the rest of t on one thread. That saves about a quarter of the time of a simulation, whose goroutines only take turns.
// It does nothing in the check for data races. A test that needs calls to overlap must not use it.
func OneThread(t *testing.T) {
	t.Helper()
	if !testing.Short() {
		previous := runtime.GOMAXPROCS(1)
		t.Cleanup(func() { runtime.GOMAXPROCS(previous) })
	}
}
