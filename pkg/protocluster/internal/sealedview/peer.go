package sealedview

import "time"

// peer is a node's state for another member of its view.
type peer struct {
	*Member
	heard   time.Duration // when its last message arrived
	fit     time.Duration // when it last reported having a lease
	barrier outgoing
	relay   outgoing // other members' barriers to relay to it

	chosen    bool          // it is a voter to ask in this round
	spares    bool          // it accepts a Grant as a heartbeat
	asked     time.Duration // when it last requested a grant
	pushed    time.Duration // when the installed view was last pushed to it
	behind    bool          // its last message named an older view
	isMonitor bool
}

// rebuildPeers rebuilds the peer state for a view that is being installed.
func (n *Node) rebuildPeers(v *View) {
	known := n.peers
	n.peers = make(map[string]*peer, len(v.Members))
	n.others, n.monitors = nil, nil
	n.isMonitor, n.isVoter = false, false
	for i := range v.Members {
		m := &v.Members[i]
		delete(n.joiners, m.ID)
		if m.ID == n.config.Self.ID {
			n.rank, n.isMonitor = i, i < maxMonitors
			continue
		}
		p := &peer{Member: m, heard: n.now, fit: n.now, asked: never, pushed: never, isMonitor: i < maxMonitors}
		if old, ok := known[m.ID]; ok {
			p.heard = old.heard
		}
		n.peers[m.ID] = p
		n.others = append(n.others, p)
		if p.isMonitor {
			n.monitors = append(n.monitors, p)
		}
	}
	n.relay()
	for _, j := range n.joiners {
		j.clashes = clashes(&j.Member, v.Members)
	}
	for _, id := range n.lease.voters {
		n.isVoter = n.isVoter || id == n.config.Self.ID
	}
}

// silent returns the time since p's last message, or maxTime if p has exited.
func (n *Node) silent(p *peer) time.Duration {
	if n.ended.ids[p.ID] {
		return maxTime
	}
	return n.now - p.heard
}

// leaselessFor returns how long p has lacked a lease while this node has had one.
func (n *Node) leaselessFor(p *peer) time.Duration {
	if !n.leasing {
		return 0
	}
	return n.now - max(p.fit, n.gained)
}

// overdue returns how long p has been suspect, or a negative duration if it is not. A
// responsive peer that cannot get a lease is also suspect, since it either cannot receive
// or is stuck in a view that the store lost. The grace period allows a new member to wait
// for the store to settle.
func (n *Node) overdue(p *peer) time.Duration {
	grace := n.p.Outlast(n.p.Settle) + 2*n.p.Renew + n.p.Suspect
	return max(n.silent(p)-n.p.Suspect, n.leaselessFor(p)-grace)
}

// accuses reports whether this node thinks that p should be removed. A node that was
// itself late, or that cannot hear a majority of the voters, accuses no one.
func (n *Node) accuses(p *peer) bool {
	return n.overdue(p) >= 0 && n.now >= n.doubt && n.hearsMajority()
}

// hearsMajority reports whether a majority of the voters is responsive.
func (n *Node) hearsMajority() bool { return n.quorumSatisfies(func(*peer) bool { return true }) }

// quorumSatisfies reports whether a majority of the voters is responsive and satisfies fit.
func (n *Node) quorumSatisfies(fit func(*peer) bool) bool {
	heard := 0
	for _, id := range n.lease.voters {
		p := n.peers[id]
		switch {
		case id == n.config.Self.ID,
			id == StoreVoter && n.now-n.record.contact < n.p.Suspect,
			p != nil && n.silent(p) < n.p.Suspect && fit(p):
			heard++
		}
	}
	return heard >= Quorum(len(n.lease.voters))
}

// staggerDelay returns how long this node defers to the responsive older members before it acts.
func (n *Node) staggerDelay() time.Duration {
	rank := 0
	self := n.view.index(n.config.Self.ID)
	for i := range n.view.Members[:self] {
		if p := n.peers[n.view.Members[i].ID]; n.silent(p) < n.p.Suspect {
			rank++
		}
	}
	return time.Duration(rank) * n.config.Stagger
}

// receive handles a message and reports whether it may have made other work due. Only
// members of the installed view can affect leases and removals.
func (n *Node) receive(from *Member, m Message) bool {
	if _, ok := m.(Knock); ok {
		return n.knocked(from)
	}
	if n.view == nil { // the sender knows this node, which may therefore have been admitted
		n.record.wanted, n.overrideState.since = true, n.now
		return false
	}
	switch m := m.(type) {
	case Answer:
		if j := n.joiners[from.ID]; j != nil {
			j.answered = n.now
		}
		return true
	case Push:
		n.pushed(from, m.View)
		return true
	}
	p := n.peers[from.ID]
	if p == nil {
		if r, ok := m.(Renew); ok && r.View.Epoch < n.view.Epoch {
			n.pushTo(from) // the sender has not learned of its removal yet
		} else {
			n.record.wanted = true
		}
		return false
	}
	p.heard = n.now
	return n.hear(p, m)
}

// hear handles a message from a member.
func (n *Node) hear(p *peer, m Message) bool {
	switch m := m.(type) {
	case Renew:
		if m.Serves {
			p.fit = n.now
		} else if n.now-n.lease.confirmed > n.p.Renew {
			n.record.wanted = true // the peer may need a newer confirmation and be unable to reach the store
		}
		n.syncView(p, m.View)
		if p.spares = m.Spares; !m.Idle {
			p.asked = n.now
			n.do(Send{p.Member, n.grant(p.ID, m)})
		}
	case Grant:
		if m.Leased {
			p.fit = n.now
		}
		n.syncView(p, m.View)
		n.granted(p.ID, m)
	case Exclude:
		n.syncView(p, m.View)
		n.do(Send{p.Member, n.exclude(m)})
	case Excluded:
		n.syncView(p, m.View)
		for _, r := range n.removals {
			if r.target == m.Target {
				r.seconded = r.seconded || m.Excluded && p.ID != r.target
				r.answer(n.p, n.now, p.ID, m)
			}
		}
		return true
	case Barrier:
		n.syncView(p, m.View)
		return n.released(p, m)
	case Heard:
		p.relay.heard(n.view.Stamp, m)
		p.barrier.heard(n.view.Stamp, m)
	}
	return false
}

// syncView records p's installed view and brings whichever side is behind up to date. A newer
// view is installed only after it has been read or pushed.
func (n *Node) syncView(p *peer, view Stamp) {
	switch {
	case view == n.view.Stamp:
		n.caughtUp(p)
	case view.Epoch >= n.view.Epoch:
		n.record.wanted = true
	default:
		p.behind = true
		if n.now-p.pushed >= n.p.Renew/2 { // an earlier push may be in flight
			p.pushed = n.now
			n.pushTo(p.Member)
		}
	}
}

// caughtUp records that p has installed the current view. If p was behind and this node
// has no lease, it renews immediately.
func (n *Node) caughtUp(p *peer) {
	n.hasMoved(p.ID)
	if p.behind && !n.leasing {
		n.renewAt, n.wake = n.now, n.now
	}
	p.behind = false
}

// pushTo sends the installed view to m.
func (n *Node) pushTo(m *Member) { n.do(Send{m, Push{n.view}}) }

// pushed handles a Push.
func (n *Node) pushed(from *Member, v *View) {
	switch {
	case v != nil && v.Stamp == n.view.Stamp:
		if p := n.peers[from.ID]; p != nil {
			n.caughtUp(p)
		}
		n.hasMoved(from.ID) // a removed voter also counts toward sealing
	case v == nil || !n.view.Has(from.ID) || v.Cluster != n.view.Cluster || v.Check() != nil:
		n.record.wanted = true
	case n.follows(v):
		n.install(v)
		if !n.evicted {
			n.hasMoved(from.ID)
		}
	case v.Epoch >= n.view.Epoch:
		n.record.wanted = true
	}
}

// follows reports whether v may be installed.
func (n *Node) follows(v *View) bool {
	return v.follows(n.view) || !n.p.keeps(noForks) && v.Epoch > n.view.Epoch
}
