package sealedview

import "slices"

// Most of an idle cluster's messages are renewals and grants. In the steady state, a
// member therefore asks only as many voters as it needs for a quorum, choosing its
// successors in a ring. Between two voters, only one asks the other, and the renewal and
// its grant serve as heartbeats for both.

// sendRenewals sends this round's renewal to the monitors.
func (n *Node) sendRenewals() {
	n.choose()
	for _, p := range n.monitors {
		ask := Renew{View: n.view.Stamp, Seq: n.seq, Serves: n.leasing, Spares: true}
		switch {
		case !n.steady || p.chosen:
		case !n.isMonitor:
			ask.Idle, p.heard = true, n.now // no reply is expected
		case p.spares && n.now-p.asked <= n.p.Renew+n.p.Renew/2:
			continue // this node's grants serve as its heartbeat
		}
		n.do(Send{p.Member, ask})
	}
}

// isSteady reports whether the node is in the steady state: it has a lease, every
// chosen voter granted the last renewal, and the view was confirmed recently. Without a
// recent confirmation, a voter that is not being asked might be the only one that can
// reach the store.
func (n *Node) isSteady() bool {
	last := n.sent[n.seq%uint64(len(n.sent))]
	missing := func(p *peer) bool { return p.chosen && n.lease.granted(p.ID) < last.at }
	return len(n.view.Members) > 2 && n.leasing && n.lease.doubt == maxTime && !n.record.rolledBack &&
		n.now-n.lease.confirmed <= n.p.refresh(maxMonitors) && !slices.ContainsFunc(n.monitors, missing)
}

// choose picks the voters to ask in the steady state, which are the node's successors in
// the ring. A non-monitor rotates its choice every round, so that it soon notices an
// unreachable voter. With four monitors, the youngest is not a voter and asks all three
// voters.
func (n *Node) choose() {
	for _, p := range n.monitors {
		p.chosen = false
	}
	voters := n.lease.voters
	missing, first := Quorum(len(voters)), n.rank+1
	switch {
	case n.isVoter:
		missing--
	case n.isMonitor:
		missing = len(voters)
	default:
		first += int(n.seq%uint64(len(voters))) * missing
	}
	for i := range missing {
		if p := n.peers[voters[(first+i)%len(voters)]]; p != nil {
			p.chosen = true
		}
	}
}
