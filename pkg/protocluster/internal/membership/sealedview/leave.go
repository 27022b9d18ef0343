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
func (pr *proposer) drained() {
	if pr.view == nil || pr.leave != wantsToLeave {
		return
	}
	if self, _ := pr.view.Member(pr.self); self.State != Leaving {
		pr.emit(Violated{"host reported Drained while the node is still active in the view"})
		return
	}
	pr.leave = drained
}

// depart first marks this node as leaving, and then removes it from the view once it has
// drained. No wait is needed, because a drained node holds nothing.
func (pr *proposer) depart() {
	if pr.leave == staying || pr.detector.removalInProgress() || !pr.store.mayWrite() || !pr.lease.leased() {
		return
	}
	switch self := pr.view.index(pr.self); {
	case pr.view.Members[self].State == Active:
		members := slices.Clone(pr.view.Members)
		members[self].State = Leaving
		pr.writeView(members, nil)
	case pr.leave == drained && !slices.ContainsFunc(pr.peers.others, pr.defersDeparture):
		pr.writeView(pr.view.without(pr.self), nil)
	}
}
