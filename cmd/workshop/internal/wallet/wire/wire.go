// Package wire defines the messages between the wallet lab's auditor and a member.
//
// A member reads a [Config] and then commands from its standard input, as JSON. It writes events to its
// standard output. That is one stream, so the auditor sees everything that led to a reply before the reply.
package wire

import (
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// Marker precedes each event, to set it apart from whatever the learner's code prints.
const Marker = "\x1eevent "

// A Config tells a member which cluster to join.
type Config struct {
	Name    string
	Consul  string // the address of the HTTP API
	Prefix  string // of the cluster's keys, with a final slash
	Size    int    // the number of members
	Without wallet.Repair
}

// A Command is a request or a fault. The member answers each with a [Reply] event.
type Command struct {
	Op      Op
	Call    int     // identifies the reply
	ID      string  // of a Deposit
	Amount  int64   // of a Deposit
	History []Event // for Replay: Sent and Answered events
}

// An Op is a kind of [Command].
type Op string

// The commands.
const (
	Deposit       Op = "deposit"
	Balance       Op = "balance"
	Reload        Op = "reload" // read the balance from a new activation
	Cut           Op = "cut"    // fail all further requests to Consul
	PauseAtSave   Op = "pause at save"
	PauseAtAnswer Op = "pause at answer"
	Resume        Op = "resume"
	Replay        Op = "replay" // find out when a new lease would expire, at first and after each event of History
)

// An Event is something that has happened in a member.
type Event struct {
	Kind   Kind
	Clock  time.Duration // on the member's clock
	Text   string        `json:",omitempty"`
	Number int           `json:",omitempty"` // of a heartbeat, or the Call of a reply
	View   []string      `json:",omitempty"`

	Balance int64  `json:",omitempty"`
	Error   string `json:",omitempty"`

	// These fields describe a Reply.
	Refused  bool            `json:",omitempty"` // the error is ErrNotServing
	Leased   bool            `json:",omitempty"` // the member asked its lease, which let it serve
	Healthy  bool            `json:",omitempty"` // Consul answered so promptly that a correct owner had to serve
	Expiries []time.Duration `json:",omitempty"` // for Replay
}

// A Kind is a kind of [Event].
type Kind string

// The events.
const (
	Joined    Kind = "joined" // Text is the session
	View      Kind = "view"
	Sent      Kind = "sent"
	Answered  Kind = "answered"
	Activated Kind = "activated"
	Loaded    Kind = "loaded"
	Saved     Kind = "saved"
	Paused    Kind = "paused"
	Reply     Kind = "reply"
	Hung      Kind = "hung"    // Text says how; the member then prints its goroutines and exits
	Aborted   Kind = "aborted" // the member exits because of Error, which is not the learner's fault
	Printed   Kind = "printed" // the auditor's name for a line of other output, which is in Text
	Exited    Kind = "exited"  // the auditor's name for the end of the process
)
