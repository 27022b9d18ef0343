package adversary

// A Node is one of the three processes.
type Node string

// The nodes.
const (
	N1       Node = "n1"       // serves user/1 at the start
	N2       Node = "n2"       // takes over when the registry tells it to
	Registry Node = "registry" // decides when n1 has failed
)

// Seconds is a duration, or a time since the start of a run.
type Seconds float64

// A Kind is a type of fault.
type Kind string

// The kinds of faults.
const (
	Paused      Kind = "pause"
	Partitioned Kind = "partition"
	Delayed     Kind = "delay"
)

// A Fault is something that goes wrong for a while. Create one with [Pause], [Partition] or
// [Delay], and then call [Fault.During].
type Fault struct {
	Kind        Kind
	Node, Peer  Node
	By          Seconds
	From, Until Seconds
}

// Pause suspends a node. Its clock keeps running, and messages wait for it.
func Pause(n Node) Fault { return Fault{Kind: Paused, Node: n} }

// Partition loses the messages that two nodes send each other. Those already on their way arrive.
func Partition(a, b Node) Fault { return Fault{Kind: Partitioned, Node: a, Peer: b} }

// Delay adds to the travel time of the messages that sender sends to receiver. Later messages
// can overtake them.
func Delay(sender, receiver Node, by Seconds) Fault {
	return Fault{Kind: Delayed, Node: sender, Peer: receiver, By: by}
}

// During returns a copy of f that starts at from, and ends just before until.
func (f Fault) During(from, until Seconds) Fault {
	f.From, f.Until = from, until
	return f
}
