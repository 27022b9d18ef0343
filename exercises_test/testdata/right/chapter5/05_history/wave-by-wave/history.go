// Package history is the exercise History.
package history

import (
	"errors"
	"fmt"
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

// Check returns nil if ops is linearizable.
func Check(ops []Op) error {
	type state struct {
		done  uint64
		value int
	}
	left := 0
	for _, op := range ops {
		if !op.Unknown {
			left++
		}
	}
	complete := func(s state) bool {
		n := 0
		for i, op := range ops {
			if !op.Unknown && s.done&(1<<i) != 0 {
				n++
			}
		}
		return n == left
	}
	for states := map[state]bool{{}: true}; len(states) > 0; {
		next := map[state]bool{}
		for s := range states {
			if complete(s) {
				return nil
			}
			for i, op := range ops {
				if s.done&(1<<i) != 0 || op.Add == 0 && op.Read != s.value {
					continue
				}
				first := true
				for j, other := range ops {
					first = first && (i == j || s.done&(1<<j) != 0 || other.Unknown || other.End >= op.Start)
				}
				if first {
					next[state{s.done | 1<<i, s.value + op.Add}] = true
				}
			}
		}
		states = next
	}
	return ErrImpossible
}
