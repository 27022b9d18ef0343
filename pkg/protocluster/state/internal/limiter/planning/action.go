package planning

import "time"

// This file lists what a Planner can ask its caller to do about the queue of a limited method, and the results that the caller
// reports.

// A Call is an entry in the stored queue of a method.
type Call struct {
	ID       string
	Receiver string    // its identity
	Queued   time.Time // orders the queue
	Wake     time.Time // distinguishes the times that the call has joined the queue
}

// An Action is what a planner wants done next: a [Read], [Offer], [Probe], [Release], [Wait] or [Stop].
type Action interface{ action() }

// A Read asks for up to Limit calls of the queue, in order. It may omit those that were queued before From. The result goes
// to [Planner.OnRead].
type Read struct {
	From  time.Time
	Limit int

	purpose readPurpose
	group   *group // the one to read more calls of, if the purpose is readGroup
}

// An Offer asks one receiver to attempt each call, or to wait for the attempt that is running. The planner continues meanwhile, and
// each result goes to [Planner.OnAnswer].
type Offer struct {
	Calls []Call
	// ReportActivation asks for a call of [Planner.OnReceiverActive] once the receiver is known to have been activated.
	ReportActivation bool
}

// A Probe asks whether the receiver of the call answers at all. The result goes to [Planner.OnProbeResult].
type Probe struct{ Call }

// A Release takes a call out of the queue. It joins the back once its receiver reads its inbox.
type Release struct{ Call }

// A Wait lasts until the given time, or until the planner is told something.
type Wait struct{ Until time.Time }

// A Stop ends the planner, because its queue is empty.
type Stop struct{}

func (Read) action()    {}
func (Offer) action()   {}
func (Probe) action()   {}
func (Release) action() {}
func (Wait) action()    {}
func (Stop) action()    {}

// An Answer is the result of an offer. The zero value stands for an attempt that has succeeded or failed.
type Answer struct {
	NotAttempted bool // it is certain that no attempt began
	StillQueued  bool // the call may still be in the queue
	NoRoom       bool // the limit was reached when the receiver tried to start the call
}

// A RunningSet is what the members are running.
type RunningSet struct {
	Running map[string]bool // the IDs of the calls
}
