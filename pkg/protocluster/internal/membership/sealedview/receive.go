package sealedview

// This file routes messages from other nodes to the parts of a Node.

// receive handles a message and reports whether it may have made other work due. Only
// members of the installed view can affect leases and removals.
func (n *Node) receive(from *Member, m Message) bool {
	if _, ok := m.(Ping); ok {
		return n.onPing(from)
	}
	if n.view == nil { // the sender knows this node, which may therefore have been admitted
		n.store.readWanted = true
		n.overrider.lastSignOfLife = n.now
		return false
	}
	switch m := m.(type) {
	case Pong:
		if j := n.joiners.byID[from.ID]; j != nil {
			j.answeredAt = n.now
		}
		return true
	case ViewUpdate:
		n.onViewUpdate(from, m.View)
		return true
	}
	p := n.peers.byID[from.ID]
	if p == nil {
		if r, ok := m.(Renew); ok && r.View.Epoch < n.view.Epoch {
			n.sendViewTo(from) // the sender has not learned of its removal yet
		} else {
			n.store.readWanted = true
		}
		return false
	}
	p.lastHeard = n.now
	return n.receiveFromMember(p, m)
}

// onPing answers a Ping. A monitor reads the store if it does not recognize the sender.
// A drained member without a lease does not answer, so that it cannot stop a joiner from
// overriding an otherwise dead cluster.
func (n *Node) onPing(from *Member) bool {
	if n.proposer.leave == drained && !n.lease.leasing {
		return false
	}
	n.emit(Send{from, Pong{}})
	switch {
	case n.view == nil:
		n.store.readWanted = true
		n.overrider.lastSignOfLife = n.now
	case n.peers.isMonitor && n.peers.byID[from.ID] == nil && n.joiners.byID[from.ID] == nil:
		n.store.readWanted = true
	}
	return false
}

// receiveFromMember handles a message from a member.
func (n *Node) receiveFromMember(p *peer, m Message) bool {
	switch m := m.(type) {
	case Renew:
		if m.Leased {
			p.lastLeased = n.now
		} else if n.now-n.lease.confirmed > n.params.Renew {
			n.store.readWanted = true // the peer may need a newer confirmation and be unable to reach the store
		}
		n.renewer.syncView(p, m.View)
		if !m.HeartbeatOnly {
			p.askedAt = n.now
			n.emit(Send{p.Member, n.renewer.grant(p.ID, m)})
		}
	case Grant:
		if m.Leased {
			p.lastLeased = n.now
		}
		n.renewer.syncView(p, m.View)
		n.renewer.onGrant(p.ID, m)
	case Exclude:
		n.renewer.syncView(p, m.View)
		n.emit(Send{p.Member, n.detector.onExclude(m)})
	case Excluded:
		n.renewer.syncView(p, m.View)
		n.detector.onExcluded(p.ID, m)
		return true
	case Barrier:
		n.renewer.syncView(p, m.View)
		return n.barriers.receive(p, m)
	case BarrierAck:
		p.relay.acknowledge(n.view.Stamp, m)
		p.barrier.acknowledge(n.view.Stamp, m)
	}
	return false
}

// onViewUpdate handles a ViewUpdate.
func (n *Node) onViewUpdate(from *Member, v *View) {
	switch {
	case v != nil && v.Stamp == n.view.Stamp:
		if p := n.peers.byID[from.ID]; p != nil {
			n.renewer.caughtUp(p)
		}
		n.lease.recordMoved(from.ID) // a removed voter also counts toward sealing
	case v == nil || !n.view.Has(from.ID) || v.Cluster != n.view.Cluster || v.Check() != nil:
		n.store.readWanted = true
	case n.mayInstall(v):
		n.install(v)
		if !n.evicted {
			n.lease.recordMoved(from.ID)
		}
	case v.Epoch >= n.view.Epoch:
		n.store.readWanted = true
	}
}
