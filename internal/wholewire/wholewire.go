// Package wholewire defines what wholenode reports to the lab of Whole cluster.
//
// A member that is started with -lab prints each [Event] as a line of JSON after [Marker]. Each line of its input takes
// it to the next phase of a pause: [Paused], [Resumed], and then [Reconnected]. It exits when its input ends.
package wholewire

import "time"

// Marker separates an event from whatever the learner's code has printed.
const Marker = "\x1ewhole "

// A Kind is a type of event.
type Kind string

// The kinds of events.
const (
	Unwritten   Kind = "unwritten"   // the member is still a stub
	Viewed      Kind = "viewed"      // a heartbeat returned a new view, of Count members
	Answered    Kind = "answered"    // an Activation on this member handled its message number Count
	Called      Kind = "called"      // a call of this member returned, with an Error if it failed
	Stalled     Kind = "stalled"     // the process has just lost Length, because it didn't run or its clock jumped
	Paused      Kind = "paused"      // the member neither works nor sends heartbeats
	Resumed     Kind = "resumed"     // it works again, but its heartbeats are still held back
	Reconnected Kind = "reconnected" // its heartbeats reach the registry again
)

// An Event is something that happened in a member's process.
type Event struct {
	Kind   Kind
	Member string
	At     time.Time // by the wall clock, which the processes share

	Activation uint64        `json:",omitempty"` // unique among all processes
	Count      int           `json:",omitempty"`
	Error      string        `json:",omitempty"`
	Length     time.Duration `json:",omitempty"`
}
