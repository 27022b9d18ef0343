// Package history is the exercise History.
package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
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
	ops = slices.Clone(ops)
	slices.SortStableFunc(ops, func(a, b Op) int { return cmp.Compare(a.Start, b.Start) })
	tried := map[uint64]struct{}{}
	for stack := []uint64{0}; len(stack) > 0; {
		done := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if _, again := tried[done]; again {
			continue
		}
		tried[done] = struct{}{}
		value, missing, deadline := 0, false, time.Duration(1<<62)
		for i, op := range ops {
			if done>>i&1 == 1 {
				value += op.Add
			} else if !op.Unknown {
				missing, deadline = true, min(deadline, op.End)
			}
		}
		if !missing {
			return nil
		}
		for i, op := range ops {
			if op.Start > deadline {
				break
			}
			if done>>i&1 == 0 && (op.Add != 0 || op.Read == value) {
				stack = append(stack, done|1<<i)
			}
		}
	}
	return ErrImpossible
}
