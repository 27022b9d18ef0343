package wholewire

import "time"

const (
	// Watched is the identity that a scene follows.
	Watched = "user/123"
	// Ghost is an identity whose kind no member hosts. A call to it succeeds if it is rejected for that reason.
	Ghost = "ghost/1"
)

// A Setup prepares a member for a scene of the parts lab. It is the JSON value of the flag -scene.
type Setup struct {
	Cluster string // keeps apart the scenes that share a Consul
	Kinds   []string
	Idle    time.Duration // zero means the member's default

	// These apply to the actor of [Watched].
	TimeToStart, TimeToStop time.Duration
	Trace                   bool
}

// A Verb is a type of command.
type Verb string

// The verbs. A fault strikes when the registry answers the member's next heartbeat, so that its lease is fresh.
const (
	Call      Verb = "call"      // call each of IDs, concurrently
	GiveUp    Verb = "give up"   // end all calls
	Pause     Verb = "pause"     // a fault: pause before handling that answer
	Resume    Verb = "resume"    // continue, but send no more heartbeats
	Reconnect Verb = "reconnect" // send heartbeats again, after Resume
	Cut       Verb = "cut"       // a fault: handle that answer, but send no more heartbeats
	Freeze    Verb = "freeze"    // let the actors begin their next message, but never finish it
	Drop      Verb = "drop"      // remove the member at Address from the view, without waiting for its silence
	Inspect   Verb = "inspect"   // report the [Stuck] calls, and then [Inspected]
)

// A Command tells a member what to do next.
type Command struct {
	Verb    Verb
	IDs     []string      `json:",omitempty"`
	Gap     time.Duration `json:",omitempty"` // from the beginning of one call to that of the next
	Timeout time.Duration `json:",omitempty"` // of each call; zero means none
	Address string        `json:",omitempty"`
}
