package search

import (
	"math"
	"sync/atomic"
	"time"
)

// System is a transition system with states of type S and steps of type T.
type System[S comparable, T any] interface {
	// Initial returns the initial state.
	Initial() S
	// Expander returns a function that calls visit with each successor of a state and the
	// step that leads to it. visit does not retain the state. Each worker has its own
	// expander.
	Expander(visit func(T, *S)) func(*S)
	// Hash returns a seeded hash of the whole state.
	Hash(s *S, seed uint64) uint64
	// Check describes the invariant that a state violates, or returns "". It is called
	// concurrently, once per state.
	Check(s *S) string
}

// Options configures a search. The zero value means one worker and 1 GiB of memory.
type Options struct {
	Workers  int
	Memory   int64 // limit in bytes; a search that reaches it is incomplete
	Seed     uint64
	Progress *Progress // updated during the search, if non-nil
}

func (o Options) withDefaults() Options {
	o.Workers = max(o.Workers, 1)
	if o.Memory <= 0 {
		o.Memory = 1 << 30
	}
	if o.Progress == nil {
		o.Progress = new(Progress)
	}
	return o
}

// Progress holds counters that may be read while a search is running.
type Progress struct {
	States      atomic.Int64 // distinct states
	Transitions atomic.Int64 // steps tried
	Frontier    atomic.Int64 // states at the current depth
	Depth       atomic.Int64
}

// Result is the outcome of a search.
type Result[S comparable] struct {
	States      int64
	Transitions int64
	Depth       int   // the maximum depth, or the depth of the violation
	Frontier    int64 // size of the largest layer
	Elapsed     time.Duration
	Wrong       string // the violation in State, or "" if none was found
	State       S
	Complete    bool // all states were visited
}

// Collision returns an upper bound on the probability of a hash collision among n states.
func Collision(n int64) float64 { return math.Ldexp(float64(n)*float64(n), -65) }
