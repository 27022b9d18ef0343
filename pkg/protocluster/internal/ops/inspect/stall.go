package inspect

import "time"

// A Stall describes an identity that holds one-way messages, and can't get on with them: its save or its start keeps failing.
type Stall struct {
	ID       Identity
	Starting bool // its start keeps failing, rather than a save
	Since    time.Time
	Queued   int // messages that have yet to run
	Error    string
}

// Stalls gives operators access to the stalled identities of a node.
type Stalls interface {
	// Stalled returns the stalled identities, in any order.
	Stalled() []Stall
	// DropStalled gives up the stalled save of id, and with queued also the one-way messages behind it. If the start of id keeps
	// failing, it drops the messages that wait for that. It returns the stalls that it has ended.
	DropStalled(id Identity, queued bool) []Stall
}

// Stalled is like [Stalls.Stalled], and empty until the node has started.
func (n *Node) Stalled() []Stall {
	if s := n.Stalls.Load(); s != nil {
		return (*s).Stalled()
	}
	return nil
}

// DropStalled is like [Stalls.DropStalled], and does nothing until the node has started.
func (n *Node) DropStalled(id Identity, queued bool) []Stall {
	if s := n.Stalls.Load(); s != nil {
		return (*s).DropStalled(id, queued)
	}
	return nil
}
