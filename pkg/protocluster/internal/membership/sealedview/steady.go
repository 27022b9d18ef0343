package sealedview

import "slices"

// Most of an idle cluster's messages are renewals and grants. In the steady state, a
// member therefore asks only as many voters as it needs for a quorum, choosing its
// successors in a ring. Between two voters, only one asks the other, and the renewal and
// its grant serve as heartbeats for both.

// sendRenewals sends this round's renewal to the monitors.
func (rn *renewer) sendRenewals() {
	rn.chooseVoters()
	for _, p := range rn.peers.monitors {
		ask := Renew{View: rn.view.Stamp, Seq: rn.seq, Leased: rn.lease.leasing}
		switch {
		case !rn.steady || p.chosen: // ask it for a grant
		case !rn.peers.isMonitor:
			ask.HeartbeatOnly = true
			p.lastHeard = rn.now // no reply is expected, so its silence must not count
		case rn.now-p.askedAt <= rn.params.Renew+rn.params.Renew/2:
			continue // this node's grants serve as its heartbeat
		}
		rn.emit(Send{p.Member, ask})
	}
}

// isSteady reports whether the node is in the steady state: it has a lease, every
// chosen voter granted the last renewal, and the view was confirmed recently. Without a
// recent confirmation, a voter that is not being asked might be the only one that can
// reach the store.
func (rn *renewer) isSteady() bool {
	last := rn.sent[rn.seq%uint64(len(rn.sent))]
	hasNotGranted := func(p *peer) bool { return p.chosen && rn.lease.granted(p.ID) < last.at }
	return len(rn.view.Members) > 2 && rn.lease.leasing && rn.lease.doubt == maxTime && !rn.store.rolledBack &&
		rn.now-rn.lease.confirmed <= rn.params.refresh(maxMonitors) && !slices.ContainsFunc(rn.peers.monitors, hasNotGranted)
}

// chooseVoters picks the voters to ask in the steady state, which are the node's successors in
// the ring. A non-monitor rotates its choice every round, so that it soon notices an
// unreachable voter. With four monitors, the youngest is not a voter and asks all three
// voters.
func (rn *renewer) chooseVoters() {
	for _, p := range rn.peers.monitors {
		p.chosen = false
	}
	voters := rn.lease.voters
	needed := Quorum(len(voters))
	first := rn.peers.rank + 1
	switch {
	case rn.lease.isVoter:
		needed-- // it has its own vote
	case rn.peers.isMonitor:
		needed = len(voters)
	default:
		first += int(rn.seq%uint64(len(voters))) * needed
	}
	for i := range needed {
		if p := rn.peers.byID[voters[(first+i)%len(voters)]]; p != nil {
			p.chosen = true
		}
	}
}
