package challenge

import (
	"math/rand/v2"
	"time"
)

// Env is a member's only connection to the outside world. No method blocks. A member's
// methods and callbacks run one at a time, so it needs no locks.
type Env interface {
	// Self returns this member's name. A member that restarts keeps its name and nothing else.
	Self() string
	// Members returns the names of all three members, in the same order everywhere.
	Members() []string
	// Identities returns the identities to serve, in the same order everywhere.
	Identities() []string

	// Now reads this member's clock. The clock starts at an arbitrary positive value whenever
	// the member starts, and advances by 0.9 to 1.1 seconds per second, even during a pause.
	Now() time.Duration
	// After calls f once the clock has advanced by d. It is never early, but may be late.
	After(d time.Duration, f func())
	// Rand returns a source of randomness that a replay repeats.
	Rand() *rand.Rand

	// Send sends a copy of m to a member, which may be this one. The message may be lost,
	// delayed, reordered or duplicated, and may arrive after the receiver has restarted.
	Send(to string, m Message)

	// Read asks the register for its record. The request or the reply may be delayed or lost,
	// so done is called at most once.
	Read(done func(r Record))
	// CompareAndSwap asks the register to store a copy of v and increment its version, provided
	// that it still has the given version. The reply has the resulting record. The request or
	// the reply may be delayed or lost, so a swap can take effect although done is never called.
	CompareAndSwap(version uint64, v Value, done func(r Record, swapped bool))
}

// A Record is the content of the register, which starts with the zero Record. The register
// handles one request at a time, never loses its content, and has no clock.
type Record struct {
	Version uint64
	Value   Value
}
