// Package history is the exercise History.
package history

import (
	"errors"
	"fmt"
	"slices"
	"strings"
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
	seen := map[string]bool{}
	if possible(ops, 0, seen) {
		return nil
	}
	return ErrImpossible
}

// possible reports whether a counter at value could execute the operations in left in
// some order.
func possible(left []Op, value int, seen map[string]bool) bool {
	var key strings.Builder
	fmt.Fprint(&key, value)
	for _, op := range left {
		fmt.Fprint(&key, op.Client, op.Start)
	}
	if seen[key.String()] {
		return false
	}
	seen[key.String()] = true
	if !slices.ContainsFunc(left, func(op Op) bool { return !op.Unknown }) {
		return true
	}
	for i, op := range left {
		before := func(other Op) bool { return !other.Unknown && other.End < op.Start }
		if slices.ContainsFunc(left, before) || op.Add == 0 && op.Read != value {
			continue
		}
		if possible(slices.Delete(slices.Clone(left), i, i+1), value+op.Add, seen) {
			return true
		}
	}
	return false
}
