package sealedview

import (
	"slices"
	"time"
)

// renew starts a renewal round if one is due. Monitors that are not voters also receive
// the renewal, as a heartbeat.
func (n *Node) renew() {
	if n.now < n.renewAt {
		return
	}
	n.renewAt = n.now + n.p.Renew
	n.steady = n.isSteady()
	n.seq++
	n.sent[n.seq%uint64(len(n.sent))] = renewal{n.seq, n.now}
	n.sendRenewals()
	self := n.config.Self.ID
	if n.isVoter && n.mayGrantItself() && n.voter.Grant(n.p, n.now, n.view.Stamp, self) {
		n.lease.Grant(self, n.now)
	}
	if n.needsStore() {
		n.record.wanted = true
	}
}

// mayGrantItself returns true except on a sole voter that has lost its lease, which must
// first confirm that the store still holds its view. The store must normally be settled,
// but one confirmation is enough while the lease from the previous view would still be
// valid, because no other cluster can have started in that time.
func (n *Node) mayGrantItself() bool {
	unbroken := n.now < n.inherited || n.settled(n.now)
	return len(n.lease.voters) > 1 || n.leased() || unbroken && n.lease.confirmed > n.now-n.p.Term()
}

// needsStore reports whether this renewal must read the store. It must if the store is a
// voter, if there are at most two members (since one may have to detect a rollback
// alone), if the node has no lease, or if the view confirmation is getting old. In the
// last case, the oldest member that can reach the store reads it for everyone.
func (n *Node) needsStore() bool {
	return len(n.view.Members) <= 2 || n.now-n.served > n.p.Renew || n.now-n.lease.confirmed > n.p.refresh(n.rank) ||
		slices.Contains(n.lease.voters, StoreVoter)
}

// grant returns the reply to a member's renewal.
func (n *Node) grant(member string, r Renew) Grant {
	g := Grant{View: n.view.Stamp, Seq: r.Seq, Sealed: n.lease.Sealed(), StoreAge: -1}
	g.Leased = n.leased() && n.lease.doubt == maxTime && !n.record.rolledBack
	if n.isVoter {
		g.Granted = n.voter.Grant(n.p, n.now, r.View, member)
	}
	if n.lease.confirmed != never {
		g.StoreAge = n.now - n.lease.confirmed
	}
	return g
}

// granted handles a Grant. The grant is measured from when the request was sent.
func (n *Node) granted(from string, g Grant) {
	r := n.sent[g.Seq%uint64(len(n.sent))]
	if r.seq != g.Seq || g.Seq == 0 || g.View != n.view.Stamp && n.p.keeps(sameView) {
		return
	}
	if !n.p.keeps(fromSending) {
		r.at = n.now
	}
	if g.Granted {
		n.lease.Grant(from, r.at)
	}
	if g.StoreAge >= 0 && !n.record.rolledBack {
		n.lease.Confirmation(r.at - g.StoreAge)
		if g.Leased {
			n.lease.Vouch(r.at)
		}
	}
	if g.Sealed {
		n.lease.Seal(n.now)
	}
}

// exclude returns the reply to an Exclude. This node acts as the second accuser, so it
// agrees only if it also suspects the target.
func (n *Node) exclude(m Exclude) Excluded {
	a := Excluded{View: n.view.Stamp, Target: m.Target}
	if m.View == n.view.Stamp {
		n.heardOf = n.now
		if p := n.peers[m.Target]; p != nil && n.accuses(p) {
			n.voter.Exclude(m.View, m.Target)
		}
		a.Excluded = n.voter.Excludes(m.Target)
	}
	a.Remaining = n.voter.Remaining(n.now, m.Target)
	return a
}

// nextSuspicion returns the next time at which a peer could become suspect.
func (n *Node) nextSuspicion() time.Duration {
	next := maxTime
	for _, p := range n.others {
		if due := p.heard + n.p.Suspect; due > n.now {
			next = min(next, due)
		} else {
			next = min(next, n.now+n.p.Renew/10)
		}
	}
	return next
}
