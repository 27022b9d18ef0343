package inspect

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A Status describes an identity on one node.
type Status struct {
	Strict   bool // its kind is strict on this node
	Starting bool // it has an activation that has not finished starting
	Queued   int  // messages that wait for the activation
	Failure  StartFailure
	Stay     Stay

	// These are set if the node has discarded the Failure of any identity of the kind, to bound its memory.
	Kind      StartFailure // the recent failed starts of all its identities
	Discarded time.Time    // when the latest of the discarded failures happened
}

// StaleFailure is the age from which a failed start is reported in the past tense. It exceeds the longest backoff.
const StaleFailure = 2 * time.Minute

// Activations gives operators access to the activations of a node.
type Activations interface {
	// Status describes id.
	Status(id Identity) Status
	// FailingKinds returns the sorted kinds that have an identity whose latest start has failed, less than StaleFailure ago.
	FailingKinds() []string
	// Deactivate stops the activation of id as a move would, and waits until it has stopped or ctx is done.
	Deactivate(ctx context.Context, id Identity) error
}

// StatusOf returns the status of id, which is zero until the node has started.
func (n *Node) StatusOf(id Identity) Status {
	if a := n.Activations.Load(); a != nil {
		return (*a).Status(id)
	}
	return Status{}
}

// A Stay describes an activation that has to move, and waits for its posted or scheduled calls in grain.Await.
type Stay struct {
	Calls      int    // zero if it is not staying
	Method, ID string // of the oldest call
	Began      time.Time
	Until      time.Time // when the stay ends at the latest
}

// A StartFailure describes the failed starts of an identity since its last successful one.
type StartFailure struct {
	Times int // zero if there have been none
	Last  time.Time
	Error string
}

// TimersKey is the key of a [Timers] in the Props of a kind whose calls are timed.
type TimersKey struct{}

// Timers provides the timers of a node's activations.
type Timers interface {
	// Timer returns the timer of the activation that ctx belongs to, which is about to handle *actor.Started.
	Timer(ctx actor.Context) Timer
	// Failed records the error of the call that ctx belongs to, unless it was posted.
	Failed(ctx actor.Context, err error)
}

// A Timer records the time that one activation spends on its state. Any goroutine may call it.
type Timer interface {
	// Read records the time spent on reading from the database, and on decoding the result.
	Read(reading, decoding time.Duration)
	// Encoded records the time spent on encoding the state for the running handler, or else for the latest one.
	Encoded(took time.Duration)
	// Consumed records the IDs of the posted messages that have been handled, and wait for state.Save.
	Consumed(ids []string)
	// AtVersion records the version of the record that the activation has loaded, or is about to write.
	AtVersion(version uint64)
	// Saving records that a save has begun.
	Saving(rows Rows)
	// Ended records that the save has ended, and whether the running handler has waited for it.
	Ended(took time.Duration, paused bool)
	// Saved records that a call has waited for that save.
	Saved(s Save)
	// Failed records the error of a reminder or posted message, which sender middleware does not see. The method is
	// empty if the type of the message determines it.
	Failed(method string, message any, err error)
}

// A Save is one call's wait for a save.
type Save struct {
	Method  string // empty if the type of the message determines it
	Message any
	Again   bool // the same handler has saved before
	Took    time.Duration
	Rows    Rows // of the whole save, which other calls may share
	Err     error
}

// Rows counts the rows that a save writes besides the state.
type Rows struct{ Messages, Events, Reminders uint32 }

// Total returns the sum of the counts.
func (r Rows) Total() int { return int(r.Messages) + int(r.Events) + int(r.Reminders) }

// A Drainer lets a service, which has steps of its own before Leave, divide up the time for its shutdown.
type Drainer interface {
	// AwaitCallsAsSoleHost waits for the slow calls of a member that has nowhere to move them, at most until the given time. If there are
	// any, it admits no further ones, so Leave must follow.
	AwaitCallsAsSoleHost(ctx context.Context, until time.Time)
	// WindsDown reports whether AwaitCallsAsSoleHost has stopped admitting slow calls.
	WindsDown() bool
	// LimitDeferrals reports whether the member has slow calls or has waited for some. If so, Leave ends its stays at the given time.
	LimitDeferrals(until time.Time) bool
}

// WindsDown is like [Drainer.WindsDown], and false until the node has started.
func (n *Node) WindsDown() bool {
	d := n.Drainer.Load()
	return d != nil && (*d).WindsDown()
}
