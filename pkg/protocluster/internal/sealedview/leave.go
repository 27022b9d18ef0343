package sealedview

import "slices"

// leaving is a node's progress in leaving.
type leaving uint8

const (
	staying leaving = iota
	wantsToLeave
	drained
)

// drained handles a Drained event. The event is valid only once the view marks the node
// as leaving, since until then the host could activate again.
func (n *Node) drained() {
	if n.view == nil || n.leave != wantsToLeave {
		return
	}
	if self, _ := n.view.Member(n.config.Self.ID); self.State != Leaving {
		n.do(Violated{"host reported Drained while the node is still active in the view"})
		return
	}
	n.leave = drained
}

// depart first marks this node as leaving, and then removes it from the view once it has
// drained. No wait is needed, because a drained node holds nothing.
func (n *Node) depart() {
	if n.leave == staying || n.removes() || !n.mayWrite() || !n.leased() {
		return
	}
	self := n.view.index(n.config.Self.ID)
	if n.view.Members[self].State == Active {
		members := slices.Clone(n.view.Members)
		members[self].State = Leaving
		n.change(members, nil)
		return
	}
	if n.leave == drained {
		n.change(n.view.without(n.config.Self.ID), nil)
	}
}
