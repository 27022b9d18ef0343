// Package history is the exercise History: checking a history for linearizability.
package history

import (
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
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
	return todo.Error("5.5")
}
