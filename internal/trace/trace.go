// Package trace defines the record of one test run, and writes it as a self-contained HTML page
// that draws the run. The exercises and testkit.Explore both use it.
//
// The page is viewer.html with viewer.css, the scripts and the trace inlined. There is no build
// step. Start with model.js, which derives bars and rows from the events, and account.js, which
// picks the steps that explain a failure. The comparison with a reference run is in difference.js.
package trace

import "time"

// A Trace is one run of a test.
type Trace struct {
	Title    string   `json:"title"`
	Claim    string   `json:"claim"`              // the invariant under test
	Failure  *Failure `json:"failure,omitempty"`  // nil if the run passed
	Seed     uint64   `json:"seed,omitempty"`     // of an exercise's test
	Schedule string   `json:"schedule,omitempty"` // of testkit.Explore
	Replay   string   `json:"replay,omitempty"`   // a command that repeats the run
	Untimed  bool     `json:"untimed,omitempty"`  // times vary between runs, so comparisons ignore leases
	Events   []Event  `json:"events"`             // in order of time
	External []string `json:"external,omitempty"` // the lanes that are external systems
	Lanes    []string `json:"lanes,omitempty"`    // the order of the lanes, if the default doesn't suit

	// Verdict replaces "Holds" or "Violated" if the claim is not an invariant, as when a test passes by breaking a design.
	Verdict string `json:"verdict,omitempty"`

	// Reference is a run of the reference solution with the same seed or schedule.
	Reference *Trace `json:"reference,omitempty"`
}

// A Failure explains how the claim was violated. It follows the last event.
type Failure struct {
	At       time.Duration `json:"at"`
	Happened string        `json:"happened"`
	Got      string        `json:"got,omitempty"`
	Want     string        `json:"want,omitempty"`
	Lesson   string        `json:"lesson,omitempty"`
	Problems []string      `json:"problems,omitempty"` // panics and errors that no caller need have seen
	Missing  []string      `json:"missing,omitempty"`  // the first steps of the run without faults that this run lacks

	// The remaining fields are those of testkit.Explore.
	Mistakes []string `json:"mistakes,omitempty"` // the lines of Happened, without the names of the functions that returned them
	Table    []Row    `json:"table,omitempty"`    // the steps of the run, as they are logged
	Caveat   string   `json:"caveat,omitempty"`   // says that the schedule doesn't always fail
}

// A Row is one step of a table whose columns are aligned.
type Row struct {
	Text    string `json:"text"`
	IsFault bool   `json:"isFault,omitempty"`
}

// An Event is one step of a run. Its times are measured from the start of the run.
type Event struct {
	At       time.Duration `json:"at"`
	Lane     string        `json:"lane"` // a member, caller or store; empty for the test itself
	Kind     Kind          `json:"kind,omitempty"`
	Identity string        `json:"identity,omitempty"` // the actor that the event concerns, if any
	Text     string        `json:"text,omitempty"`
	Error    string        `json:"error,omitempty"` // the part of Text that quotes an error; if Failed, the default follows ": "

	To      string        `json:"to,omitempty"`      // the lane that a Message was sent to, if known
	Took    time.Duration `json:"took,omitempty"`    // how long a Message was in flight
	Lost    bool          `json:"lost,omitempty"`    // the Message never arrived
	Routine bool          `json:"routine,omitempty"` // background traffic, hidden by default
	Until   time.Duration `json:"until,omitempty"`   // when a Lease expires, or a Partition or Delay ends

	State string `json:"state,omitempty"` // the state that Identity has saved with this event
	Key   string `json:"key,omitempty"`   // makes the event one of a failure's key steps, with this name

	Call     int  `json:"call,omitempty"`     // the same for all events of one call or posted message
	Failed   bool `json:"failed,omitempty"`   // Text describes an error or a panic
	Step     int  `json:"step,omitempty"`     // the same for all executions of a step that ran more than once
	Again    bool `json:"again,omitempty"`    // this is not the first execution of Step
	Cause    bool `json:"cause,omitempty"`    // the page of a failure opens here; at most one event has it
	Checking bool `json:"checking,omitempty"` // the workload is over, and the test is verifying the claim
}

// A Kind determines how an [Event] is drawn. The zero Kind is a plain note.
type Kind string

// The kinds of events.
const (
	Message Kind = "message" // a message from Lane arrives or is lost
	Start   Kind = "start"   // an activation of Identity begins
	Stop    Kind = "stop"    // the oldest activation of Identity ends, or all of them if Identity is empty
	Lease   Kind = "lease"   // the lane's lease now expires at Until
	View    Kind = "view"    // Text is what the lane now knows about the cluster
	Fault   Kind = "fault"   // a fault begins, and lasts until the lane's next Recover
	Kill    Kind = "kill"    // a Fault that ends the lane's activations
	Recover Kind = "recover"

	Partition Kind = "partition" // messages between Lane and To are lost until Until
	Delay     Kind = "delay"     // messages from Lane to To are late until Until
)
