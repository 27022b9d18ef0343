package sealedview

// A removal delay keeps a member in the view although it may be down. This file has the view
// changes that wait until that member has recovered or is removed.

// defersAdmissions reports whether joiners must wait for p. They would need its barrier, so
// even the identities that they took from healthy members would stall.
func (pr *proposer) defersAdmissions(p *peer) bool {
	seemsDown := pr.peers.silent(p) >= pr.params.twoRoundsMissed() || pr.joiners.hasAddress(p.Address)
	return seemsDown && pr.withinDelay(p)
}

// defersDeparture reports whether this drained node must stay as a voter, because it would
// leave only p and one other member. Either could then win the store's vote, so a p that is
// cut off could remove the healthy member.
func (pr *proposer) defersDeparture(p *peer) bool {
	seemsCutOff := max(pr.peers.silent(p), pr.detector.leaselessFor(p)) >= pr.params.twoRoundsMissed()
	return len(pr.peers.others) == 2 && seemsCutOff && pr.withinDelay(p)
}

// withinDelay reports whether this node has a removal delay, and either doesn't accuse p yet or
// has only just begun to. That bounds the waits, since the other monitors may still hear p.
func (pr *proposer) withinDelay(p *peer) bool {
	return pr.params.RemovalDelay > 0 && pr.detector.overdue(p) < pr.params.Lease
}
