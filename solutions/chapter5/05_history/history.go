// Package history is the exercise History: checking a history for linearizability.
package history

import (
	"errors"
	"fmt"
	"math"
	"time"
)

// Op is one operation on a counter, as observed by a client.
type Op struct {
	Client string
	Add    int // amount added, which is positive; zero for a read
	Read   int // value returned by a read
	// Start is when the request was sent, and End is when the reply arrived.
	Start, End time.Duration
	// Unknown is true for an Add that got no reply. It may have taken effect at any time
	// after Start, even after End, or never.
	Unknown bool
}

func (o Op) String() string {
	what := fmt.Sprintf("adds %d", o.Add)
	if o.Add == 0 {
		what = fmt.Sprintf("reads %d", o.Read)
	}
	if o.Unknown {
		return fmt.Sprintf("%s %s from %v, with no reply", o.Client, what, o.Start)
	}
	return fmt.Sprintf("%s %s from %v to %v", o.Client, what, o.Start, o.End)
}

// ErrImpossible is returned by [Check] for a history that is not linearizable.
var ErrImpossible = errors.New("history: not linearizable: no order of the operations explains the reads")

// Check returns nil if ops is linearizable, and [ErrImpossible] otherwise. A history is
// linearizable if a counter that starts at 0 could have produced it by executing each
// operation atomically at some instant between its start and end. There are at most 64
// operations.
func Check(ops []Op) error {
	seen := map[uint64]bool{} // sets of completed operations already explored
	// search reports whether the remaining operations can follow those in the bit set
	// done, which leave the counter at value.
	var search func(done uint64, value int) bool
	search = func(done uint64, value int) bool {
		if seen[done] {
			return false
		}
		seen[done] = true
		firstEnd := time.Duration(math.MaxInt64) // earliest end among the remaining operations
		for i, op := range ops {
			if done>>i&1 == 0 && !op.Unknown {
				firstEnd = min(firstEnd, op.End)
			}
		}
		if firstEnd == math.MaxInt64 {
			return true // any remaining operations got no reply, and may never take effect
		}
		for i, op := range ops {
			possible := done>>i&1 == 0 && op.Start <= firstEnd && (op.Add > 0 || op.Read == value)
			if possible && search(done|1<<i, value+op.Add) {
				return true
			}
		}
		return false
	}
	if !search(0, 0) {
		return ErrImpossible
	}
	return nil
}
