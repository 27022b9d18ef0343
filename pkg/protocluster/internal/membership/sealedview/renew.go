package sealedview

import (
	"slices"
	"time"
)

// renewer exchanges renewals and grants with the monitors. These messages are also the
// heartbeats, and reveal which peers have not installed the view yet.
type renewer struct {
	*env
	store *storeClient
	peers *peerTable
	lease *leaseHolder
	voter *Voter

	seq     uint64
	sent    [8]renewal    // recent renewals, indexed by seq
	renewAt time.Duration // when the next round is due
	steady  bool          // the last renewal was in the steady state
}

// restart forgets the renewals in flight and makes a new round due immediately.
func (rn *renewer) restart() { rn.sent, rn.renewAt = [8]renewal{}, rn.now }

// askToJoin replaces renew until the node is a member. In each round, it reads the store and
// pings the monitors.
func (rn *renewer) askToJoin() {
	if rn.now < rn.renewAt {
		return
	}
	rn.renewAt = rn.now + rn.params.Renew
	rn.store.readWanted = true
	if v := rn.store.stored; v != nil {
		for i := range v.Members[:min(len(v.Members), maxMonitors)] {
			rn.emit(Send{&v.Members[i], Ping{}})
		}
	}
}

// renew starts a renewal round if one is due. Monitors that are not voters also receive
// the renewal, as a heartbeat.
func (rn *renewer) renew() {
	if rn.now < rn.renewAt {
		return
	}
	rn.renewAt = rn.now + rn.params.Renew
	rn.steady = rn.isSteady()
	rn.recordRenewal()
	rn.sendRenewals()
	if rn.lease.isVoter && rn.mayGrantItself() && rn.voter.Grant(rn.params, rn.now, rn.view.Stamp, rn.self) {
		rn.lease.Grant(rn.self, rn.now)
	}
	if rn.needsStore() {
		rn.store.readWanted = true
	}
}

// mayGrantItself returns true except on a sole voter that has lost its lease, which must
// first confirm that the store still holds its view. The store must normally be settled,
// but one confirmation is enough while the lease from the previous view is still
// valid, because no other cluster can have started in that time.
func (rn *renewer) mayGrantItself() bool {
	unbroken := rn.now < rn.lease.inherited || rn.store.settled(rn.now)
	return len(rn.lease.voters) > 1 || rn.lease.leased() || unbroken && rn.lease.confirmed > rn.now-rn.params.Term()
}

// viewConfirmed handles the first confirmation of the installed view. A sole voter could not
// grant itself a lease without one, so it renews immediately.
func (rn *renewer) viewConfirmed() {
	if len(rn.lease.voters) == 1 {
		rn.renewAt = rn.now
	}
}

// needsStore reports whether this renewal must read the store. It must if the store is a
// voter, if there are at most two members (since one may have to detect a rollback
// alone), if the node has no lease, or if the view confirmation is getting old. In the
// last case, the oldest member that can reach the store reads it for everyone.
func (rn *renewer) needsStore() bool {
	storeVotes := slices.Contains(rn.lease.voters, StoreVoter)
	lacksLease := rn.now-rn.lease.lastLeased > rn.params.Renew
	confirmationIsOld := rn.now-rn.lease.confirmed > rn.params.refresh(rn.peers.rank)
	return storeVotes || len(rn.view.Members) <= 2 || lacksLease || confirmationIsOld
}

// grant returns the reply to a member's renewal.
func (rn *renewer) grant(member string, r Renew) Grant {
	g := Grant{View: rn.view.Stamp, Seq: r.Seq, Sealed: rn.lease.Sealed(), StoreAge: -1}
	g.Leased = rn.lease.leased() && rn.lease.doubt == maxTime && !rn.store.rolledBack
	if rn.lease.isVoter {
		g.Granted = rn.voter.Grant(rn.params, rn.now, r.View, member)
	}
	if rn.lease.confirmed != never {
		g.StoreAge = rn.now - rn.lease.confirmed
	}
	return g
}

// learnFrom records what a voter's reply says about the view, apart from the grant itself. The renewal was sent at the given time.
func (rn *renewer) learnFrom(g Grant, sent time.Duration) {
	if g.StoreAge >= 0 && !rn.store.rolledBack {
		rn.lease.Confirmation(sent - g.StoreAge)
		if g.Leased {
			rn.lease.Vouch(sent)
		}
	}
	if g.Sealed {
		rn.lease.Seal(rn.now)
	}
}

// syncView records p's installed view and brings whichever side is behind up to date. A newer
// view is installed only after it has been read or pushed.
func (rn *renewer) syncView(p *peer, view Stamp) {
	switch {
	case view == rn.view.Stamp:
		rn.caughtUp(p)
	case view.Epoch >= rn.view.Epoch:
		rn.store.readWanted = true
	default:
		p.behind = true
		if rn.now-p.pushedAt >= rn.params.Renew/2 { // an earlier push may be in flight
			p.pushedAt = rn.now
			rn.sendViewTo(p.Member)
		}
	}
}

// caughtUp records that p has installed the current view. If p was behind and this node
// has no lease, it renews immediately.
func (rn *renewer) caughtUp(p *peer) {
	rn.lease.recordMoved(p.ID)
	if p.behind && !rn.lease.leasing {
		rn.renewAt, rn.wake = rn.now, rn.now
	}
	p.behind = false
}
