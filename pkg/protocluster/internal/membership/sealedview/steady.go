package sealedview

import "slices"

// Most of an idle cluster's messages are renewals and grants. In the steady state, a
// member therefore asks only as many voters as it needs for a quorum, choosing its
// successors in a ring. Between two voters, only one asks the other, and the renewal and
// its grant serve as heartbeats for both.

// sendRenewals sends this round's renewal to the monitors.
func (rn *renewer) sendRenewals() {
	rn.choose()
	for _, p := range rn.peers.monitors {
		ask := Renew{View: rn.view.Stamp, Seq: rn.seq, Leased: rn.lease.leasing}
		switch {
		case !rn.steady || p.chosen:
		case !rn.peers.isMonitor:
			ask.Idle, p.lastHeard = true, rn.now // no reply is expected
		case rn.now-p.asked <= rn.p.Renew+rn.p.Renew/2:
			continue // this node's grants serve as its heartbeat
		}
		rn.do(Send{p.Member, ask})
	}
}

// isSteady reports whether the node is in the steady state: it has a lease, every
// chosen voter granted the last renewal, and the view was confirmed recently. Without a
// recent confirmation, a voter that is not being asked might be the only one that can
// reach the store.
func (rn *renewer) isSteady() bool {
	last := rn.sent[rn.seq%uint64(len(rn.sent))]
	missing := func(p *peer) bool { return p.chosen && rn.lease.granted(p.ID) < last.at }
	return len(rn.view.Members) > 2 && rn.lease.leasing && rn.lease.doubt == maxTime && !rn.store.rolledBack &&
		rn.now-rn.lease.confirmed <= rn.p.refresh(maxMonitors) && !slices.ContainsFunc(rn.peers.monitors, missing)
}

// choose picks the voters to ask in the steady state, which are the node's successors in
// the ring. A non-monitor rotates its choice every round, so that it soon notices an
// unreachable voter. With four monitors, the youngest is not a voter and asks all three
// voters.
func (rn *renewer) choose() {
	for _, p := range rn.peers.monitors {
		p.chosen = false
	}
	voters := rn.lease.voters
	missing, first := Quorum(len(voters)), rn.peers.rank+1
	switch {
	case rn.lease.isVoter:
		missing--
	case rn.peers.isMonitor:
		missing = len(voters)
	default:
		first += int(rn.seq%uint64(len(voters))) * missing
	}
	for i := range missing {
		if p := rn.peers.byID[voters[(first+i)%len(voters)]]; p != nil {
			p.chosen = true
		}
	}
}
