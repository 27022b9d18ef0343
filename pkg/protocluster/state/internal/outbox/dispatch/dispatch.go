// Package dispatch decides when the calls in a method's queue start. It has no I/O, clocks or goroutines; package outbox
// carries out its decisions. Package delivery decides when a call joins the queue, and what becomes of it afterward.
//
// One member, the kind's leader, runs a [Lane] for each method that has a queue. The lane reads the front of the queue, and
// offers turns in that order, as fast as the limit allows. An offer is a request to the call's receiver, which answers once
// the attempt has ended. A call stays in the stored queue until then, so one that is interrupted keeps its place.
//
// An offer takes a place in the limit until it is answered or void:
//
//	offered ─▶ running    a roll call has found its attempt
//	offered ─▶ void       a roll call has withdrawn it, because it is late and another call could use its place
//	running ─▶ ending     a roll call no longer finds its attempt
//	ending  ─▶ void       its answer has not come within a second
//	void    ─▶ running    a roll call finds its attempt after all, on a member that had been unreachable
//
// Every member has a [Gate] for the method, which each attempt passes as it begins. The lane holds a [RollCall] of all gates
// when it starts, and about once a second while an offer has no answer. The gates list the attempts that are running, and from
// then on refuse the offers that are withdrawn, and those of every other lane. A receiver with a late or void offer gets no other
// until it has answered. If the method's handler blocks its receiver, each receiver has only one offer at a time.
//
// The rules are:
//
//   - If the limit has room and a call's receiver can take it, a call starts within two seconds. Finding out that an earlier
//     call's receiver is busy or unreachable takes up one place for a second, or for a few if the call keeps missing its turn.
//   - Calls start in the order of the queue, except that those of a busy or unreachable receiver are passed over.
//   - An offer that is refused gives its start back to the rate, unless a later offer has been made.
//   - A new leader counts the attempts that are running. If there are too many, it interrupts the newest.
//   - An attempt on a member that has become unreachable keeps its place until that member answers or is removed.
//   - A call that is interrupted keeps its place in the queue. So does one that is refused or interrupted at once, unless that
//     happens eight times in a row: it is then released, and joins the back.
package dispatch

import (
	"cmp"
	"time"
)

// A Limit is a state.Limit.
type Limit struct {
	InProgress int     // zero means defaultInProgress
	PerSecond  float64 // zero means no limit
}

// defaultInProgress applies to a method without a limit on its calls in progress, so that its backlog stays in the store.
const defaultInProgress = 2000

// Places returns the number of calls that may be in progress.
func (l Limit) Places() int { return cmp.Or(l.InProgress, defaultInProgress) }

// Interval returns the time between two starts.
func (l Limit) Interval() time.Duration {
	if l.PerSecond == 0 {
		return 0
	}
	return time.Duration(float64(time.Second) / l.PerSecond)
}

// A Call is a place in a queue.
type Call struct {
	ID       string
	Receiver string    // its identity
	Queued   time.Time // orders the queue
	Wake     time.Time // distinguishes the times that the call has joined the queue
}

// A Ticket identifies an offer or a roll call. A leader of release v0.6.0 has only the zero Ticket.
type Ticket struct {
	Lane   uint64 // random, and not zero
	Serial uint64 // increases with each ticket of that lane
}

// An Action is what a lane wants done next: a [Read], [RollCall], [Offer], [Release], [Wait] or [Stop].
type Action interface{ action() }

// A Read asks for up to Limit calls of the queue, in order. It may omit those that were queued before From. The result goes
// to [Lane.Found].
type Read struct {
	From  time.Time
	Limit int
}

// A RollCall is passed to [Gate.Call] on every member. The combined result goes to [Lane.Called].
type RollCall struct {
	Ticket    Ticket   // earlier offers, and those of other lanes, may no longer begin,
	Except    []Ticket // except these
	Interrupt []string // IDs of the calls whose attempts exceed the limit
}

// An Offer asks the receiver to attempt the call, or to wait for the attempt that is running. The lane continues meanwhile, and
// the result goes to [Lane.Answered].
type Offer struct {
	Call

	Ticket   Ticket
	Interval time.Duration // of the limit
}

// A Release takes a call out of the queue. It joins the back once its receiver reads its inbox.
type Release struct{ Call }

// A Wait lasts until the given time, or until an offer is answered.
type Wait struct{ Until time.Time }

// A Stop ends the lane, because its queue is empty.
type Stop struct{}

func (Read) action()     {}
func (RollCall) action() {}
func (Offer) action()    {}
func (Release) action()  {}
func (Wait) action()     {}
func (Stop) action()     {}

// An Answer is the result of an offer. The zero value stands for an attempt that has succeeded or failed.
type Answer struct {
	Unused bool // it is certain that no attempt began
	Stays  bool // the call may still have its place in the queue
	Lost   bool // the receiver has not answered, so an attempt may still be running
}
