package wholewire

import "time"

const (
	// Watched is the identity that a scene follows.
	Watched = "user/123"
	// Ghost is an identity whose kind no member hosts. A call to it succeeds if it is rejected for that reason.
	Ghost = "ghost/1"
	// Wallet is the identity of Ada's wallet.
	Wallet = "wallet/ada"
)

// A Setup prepares a member for a scene of the parts lab or the wallet lab. It is the JSON value of the flag -scene.
type Setup struct {
	Cluster string // keeps apart the scenes that share a Consul
	Kinds   []string
	Idle    time.Duration // zero means the member's default

	// These apply to the actor of [Watched].
	TimeToStart, TimeToStop time.Duration
	Trace                   bool

	// These apply to the wallet lab.
	Size    int    // the number of members
	Without string // the repair to take away, or ""
}

// A Verb is a type of command.
type Verb string

// The verbs of every lab.
const (
	Pause     Verb = "pause"     // pause at the next Point
	Resume    Verb = "resume"    // continue, but send no more heartbeats
	Reconnect Verb = "reconnect" // send heartbeats again, after Resume
	Inspect   Verb = "inspect"   // report the [Stuck] calls whose place contains Place, and then [Inspected]
)

// The verbs of a member that has a [Setup].
const (
	Call   Verb = "call"    // call each of IDs, concurrently
	GiveUp Verb = "give up" // end all calls
	Cut    Verb = "cut"     // lose the connection to the registry, with a fresh lease
	Freeze Verb = "freeze"  // let the actors handle their next message, but never reply
	Drop   Verb = "drop"    // remove the member at Address from the view, without waiting for its silence
)

// The requests, which a member answers with [Replied]. Only the wallet lab has the last two.
const (
	Deposit Verb = "deposit"
	Reload  Verb = "reload" // read the balance from a new activation of the wallet
	Balance Verb = "balance"
	Replay  Verb = "replay" // find out when a new lease would expire, at first and after each event of History
)

// A Point is a place at which a member can be paused.
type Point string

// The points.
const (
	AtOnce   Point = "at once"
	AtAnswer Point = "at answer" // before it handles the answer to a heartbeat
	AtSave   Point = "at save"   // inside the store's Save, before the write, or else before the reply to a deposit
)

// A Command tells a member what to do next.
type Command struct {
	Verb    Verb
	IDs     []string      `json:",omitempty"`
	Gap     time.Duration `json:",omitempty"` // from the beginning of one call to that of the next
	Timeout time.Duration `json:",omitempty"` // of each call; zero means none
	Address string        `json:",omitempty"`
	Point   Point         `json:",omitempty"`
	Place   string        `json:",omitempty"`

	Request   int     `json:",omitempty"` // identifies a request and its reply; a retry has a new number
	DepositID string  `json:",omitempty"` // a retry has the same
	Amount    int64   `json:",omitempty"`
	History   []Event `json:",omitempty"` // of the kinds Sent and Renewed
}
