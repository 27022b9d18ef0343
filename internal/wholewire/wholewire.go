// Package wholewire defines how wholenode talks to the lab of Whole cluster and to the parts lab.
//
// A member that is started with -lab prints each [Event] as a line of JSON after [Marker], and exits when its input ends.
// In Whole cluster's lab, each line of its input takes it to the next phase of a pause: [Paused], [Resumed], and then
// [Reconnected]. In the parts lab, it also has a [Setup], and each line is a [Command].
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

// The kinds of events that only the parts lab gets.
const (
	Unstarted Kind = "unstarted" // the member could not start, because of an Error
	Aborted   Kind = "aborted"   // the process is exiting for a reason of its own, and not from the learner's code
	Calling   Kind = "calling"   // this member has begun a call to ID
	Starting  Kind = "starting"  // an Activation of ID has begun to start
	Stopping  Kind = "stopping"  // an Activation of ID has begun to stop
	CutOff    Kind = "cut off"   // the member has had its last answer from the registry
	Frozen    Kind = "frozen"    // the member's actors will finish no more messages
	GaveUp    Kind = "gave up"   // the member is about to end all its calls
	Late      Kind = "late"      // a heartbeat has failed, or is taking so long that a correct lease may lapse
	Traced    Kind = "traced"    // a Function of a part has done something for the identity [Watched], which Text describes
	Stuck     Kind = "stuck"     // a call of a part's Function doesn't return, and Text is its place
	Inspected Kind = "inspected" // the member has reported all that has happened so far
)

// The kinds of events that the parts lab adds itself, for a member that can't report them.
const (
	Launched Kind = "launched" // the lab is about to start the member's process
	Killed   Kind = "killed"   // the lab is about to kill it
)

// An Event is something that happened in a member's process.
type Event struct {
	Kind   Kind
	Member string
	At     time.Time // by the wall clock, which the processes share

	Activation uint64        `json:",omitempty"` // unique among all processes
	Count      int           `json:",omitempty"`
	Epoch      int           `json:",omitempty"`
	Error      string        `json:",omitempty"`
	Length     time.Duration `json:",omitempty"`

	// Only the parts lab gets these.
	ID       string `json:",omitempty"` // an identity, such as user/123
	Optional bool   `json:",omitempty"` // the call may fail, because it has a timeout
	Unknown  bool   `json:",omitempty"` // the call's Error is an unknown outcome
	Function string `json:",omitempty"`
	Text     string `json:",omitempty"` // for Answered and Called, the message, which is unique; for Viewed, the addresses
}
