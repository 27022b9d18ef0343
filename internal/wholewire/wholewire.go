// Package wholewire defines how a member talks to the director, in the parts lab, the wallet lab and the lab of Whole cluster.
//
// A member that is started with -lab reads each [Command] as a line of JSON, and exits when its input ends. It prints each [Event]
// as a line of JSON after [Marker]. That is one stream, so the director sees everything that led to a reply before the reply.
package wholewire

import "time"

// Marker separates an event from whatever the learner's code has printed.
const Marker = "\x1ewhole "

// A Kind is a type of event.
type Kind string

// The kinds of events.
const (
	Unwritten   Kind = "unwritten"   // the member is still a stub
	Viewed      Kind = "viewed"      // a heartbeat returned a new view, of Count members, with an Epoch
	Answered    Kind = "answered"    // an Activation on this member handled its message number Count
	Called      Kind = "called"      // a call of this member returned, with an Error if it failed
	Stalled     Kind = "stalled"     // the process has just lost Length, because it didn't run or its clock jumped
	Paused      Kind = "paused"      // the member neither works nor sends heartbeats
	Resumed     Kind = "resumed"     // it works again, but its heartbeats are still held back
	Reconnected Kind = "reconnected" // its heartbeats reach the registry again
)

// The kinds of events of a member that has a [Setup].
const (
	Unstarted Kind = "unstarted" // the member could not start, because of an Error
	Aborted   Kind = "aborted"   // the process is exiting for a reason of its own, and not from the learner's code
	Calling   Kind = "calling"   // this member has begun a call to ID
	Starting  Kind = "starting"  // an Activation of ID has begun to start
	Stopping  Kind = "stopping"  // an Activation of ID has begun to stop
	CutOff    Kind = "cut off"   // the member has had its last answer from the registry
	Frozen    Kind = "frozen"    // the member's actors will send no more replies
	GaveUp    Kind = "gave up"   // the member is about to end all its calls
	Late      Kind = "late"      // a heartbeat has failed, or is taking so long that a correct lease may lapse
	Traced    Kind = "traced"    // a Function of a part has done something for the identity [Watched], which Text describes
	Stuck     Kind = "stuck"     // a part's Function doesn't return from the place in Text; Count is set if it keeps calling the store
	Inspected Kind = "inspected" // the member has reported all that has happened so far
)

// The kinds of events that concern a wallet. Only the wallet lab gets the last three.
const (
	Activated Kind = "activated" // the member is about to activate the wallet
	Loaded    Kind = "loaded"    // a Load has returned an Error, or the state that Text describes
	Saved     Kind = "saved"     // a Save of such a state has returned, with an Error if it failed
	Deposited Kind = "deposited" // the wallet has accepted the deposit whose ID is Text
	Replied   Kind = "replied"   // a Request has ended with a Balance or an Error
	Joined    Kind = "joined"    // the member is listed, and Text is its session
	Sent      Kind = "sent"      // it is about to send its heartbeat number Count
	Renewed   Kind = "renewed"   // it is about to handle the answer to that heartbeat
)

// The kinds of events that the director adds itself, for a member that can't report them.
const (
	Launched Kind = "launched" // the lab is about to start the member's process
	Killed   Kind = "killed"   // the lab is about to kill it
	Printed  Kind = "printed"  // the learner's code has printed the line in Text
)

// An Event is something that happened in a member's process.
type Event struct {
	Kind   Kind
	Member string
	At     time.Time     // by the wall clock, which the processes share
	Clock  time.Duration // since the process began, by its monotonic clock

	Activation uint64        `json:",omitempty"` // unique among all processes
	Count      int           `json:",omitempty"`
	Epoch      int           `json:",omitempty"`
	Error      string        `json:",omitempty"`
	Length     time.Duration `json:",omitempty"`

	// Whole cluster's lab doesn't get these.
	ID       string `json:",omitempty"` // an identity, such as user/123
	Optional bool   `json:",omitempty"` // the call may fail, because it has a timeout
	Unknown  bool   `json:",omitempty"` // the call's Error is an unknown outcome
	Function string `json:",omitempty"`
	Text     string `json:",omitempty"` // for Answered and Called, the message, which is unique; for Viewed, the members

	// These describe a reply.
	Request  int             `json:",omitempty"`
	Host     string          `json:",omitempty"` // the member whose wallet gave the Balance
	Balance  int64           `json:",omitempty"`
	Refused  bool            `json:",omitempty"` // the Error is ErrNotServing
	Leased   bool            `json:",omitempty"` // the member asked its lease, which let it serve
	Healthy  bool            `json:",omitempty"` // neither Consul nor the network can explain an Error
	Expiries []time.Duration `json:",omitempty"` // for Replay
}
