package checker

import (
	"cmp"
	"fmt"
	"time"
)

// Token is a fencing token, like actor.Token. It orders the activations of an identity.
// An unfenced activation has the zero Token.
type Token struct {
	Epoch   uint64 `json:"e,omitempty"`
	Counter uint64 `json:"c,omitempty"`
}

// Compare returns -1 if t is older than o, 0 if they are equal, and +1 if t is newer.
func (t Token) Compare(o Token) int {
	return cmp.Or(cmp.Compare(t.Epoch, o.Epoch), cmp.Compare(t.Counter, o.Counter))
}

func (t Token) String() string { return fmt.Sprintf("%d.%d", t.Epoch, t.Counter) }

// Activation identifies one activation of an identity.
type Activation struct {
	Identity string `json:"id"`
	Name     string `json:"act"` // unique among all activations
	Token    Token  `json:"tok,omitzero"`
	Process  string `json:"proc"` // the hosting process
}

func (a Activation) String() string {
	return fmt.Sprintf("%.8s in %s with token %s", a.Name, a.Process, a.Token)
}

// An Entry records that an activation started to handle a message.
type Entry struct {
	Activation

	// At is the value of [Now] at the very start of the handler, which is after the lease
	// check.
	At time.Duration `json:"at"`
	// Number is the number of messages that the activation received earlier. It is 0 for
	// the Started message.
	Number uint64 `json:"n"`
}

// An Exit records the end of the handler that an [Entry] began.
type Exit struct {
	Identity string        `json:"id"`
	Name     string        `json:"act"` // the activation's name
	Number   uint64        `json:"n"`
	At       time.Duration `json:"at"`
}

// A Reply is a response that a client accepted.
type Reply struct {
	Activation

	Sent     time.Duration `json:"sent"` // when the request was sent
	Received time.Duration `json:"received"`
}

// A Pause is an interval during which a process was stopped.
type Pause struct {
	Process  string
	From, To time.Duration
}

// Verb is the type of a request.
type Verb string

// The request types.
const (
	Count Verb = "count" // increment an in-memory counter
	Read  Verb = "read"  // read the register
	Write Verb = "write" // write the register
	Burn  Verb = "burn"  // consume CPU time
)

// Outcome is the result of a request, as seen by the client.
type Outcome string

// The possible outcomes.
const (
	Answered    Outcome = "answered"
	NotExecuted Outcome = "not executed"
	Refused     Outcome = "refused"   // the actor rejected the request and changed nothing
	Misrouted   Outcome = "misrouted" // a different identity responded
	Unknown     Outcome = "unknown"
)

// An Operation is one client request, including all its attempts.
type Operation struct {
	Reply

	Client  int     `json:"client"` // each client makes one request at a time
	Verb    Verb    `json:"verb"`
	Value   int64   `json:"value"` // the value written or read, or the count
	Outcome Outcome `json:"outcome"`
	Error   string  `json:"error,omitempty"`
}
