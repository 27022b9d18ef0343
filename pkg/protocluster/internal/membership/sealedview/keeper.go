package sealedview

import (
	"slices"
	"time"
)

// leaseKeeper maintains the node's own Lease. It replaces the lease on every view change,
// determines when the view is sealed, and records when the node gained and last held a lease.
type leaseKeeper struct {
	*env
	store *storeClient
	peers *peerTable

	Lease                   // in the installed view
	made      time.Duration // when the view was installed; it was written no later than this
	moved     []string      // previous voters known to have left the previous view
	isVoter   bool          // this node is one of the voters
	leasing   bool          // the node had a lease at the last check
	gained    time.Duration // when leasing became true
	served    time.Duration // when leasing was last true, or the view was installed
	inherited time.Duration // when the last lease from an earlier view expires

	// current is when the node last had a lease in any view, or learned a view from the store itself.
	// It is never at first, and after a suspension.
	current time.Duration
}

// expiry returns when the lease expires. A drained node does not serve, but still
// needs its lease to change the view.
func (k *leaseKeeper) expiry() time.Duration {
	switch {
	case k.view == nil:
		return never
	case !k.p.keeps(leaseCheck):
		return maxTime
	}
	return k.Until(k.p)
}

// carried returns when the last lease from an earlier view expires. A conflicting record in the store
// limits it like the current lease.
func (k *leaseKeeper) carried() time.Duration { return min(k.inherited, k.doubt+k.p.Term()) }

func (k *leaseKeeper) leased() bool { return k.now < k.expiry() }

// retire records when the current lease expires. It must be called just before
// a new view is installed.
func (k *leaseKeeper) retire() {
	if k.inherited = max(k.inherited, k.expiry()); k.leased() {
		k.store.rolledBack = false // the node had a lease, so the other members follow this view too
	}
}

// install starts the lease for a newly installed view, and starts counting the previous
// view's voters that have installed it. A majority seals the view, because those voters
// no longer grant leases in the previous view and reject any other successor of it.
func (k *leaseKeeper) install() {
	k.Lease = newLease(k.view)
	k.isVoter = slices.Contains(k.voters, k.self)
	k.made, k.leasing, k.served = k.now, false, k.now
	k.moved = k.moved[:0]
	if len(k.view.Previous) == 0 {
		k.Seal(k.now)
	}
	k.hasMoved(k.self)
	k.hasMoved(StoreVoter) // the store already holds the view
}

// hasMoved records that a node has installed this view, or will never install another
// successor of the previous view.
func (k *leaseKeeper) hasMoved(id string) {
	if k.Sealed() || !slices.Contains(k.view.Previous, id) || slices.Contains(k.moved, id) {
		return
	}
	if k.moved = append(k.moved, id); len(k.moved) >= Quorum(len(k.view.Previous)) {
		k.Seal(k.now)
	}
}

// countExited counts exited voters of the previous view toward sealing the installed view.
// Such a voter might have moved to a fork instead, so the store must be settled first: by
// then it would show the fork, or the fork's members would have restored it.
func (k *leaseKeeper) countExited() {
	if k.Sealed() || len(k.peers.ended.ids) == 0 || !k.undisputed() || !k.store.settled(k.now) {
		return
	}
	for _, id := range k.view.Previous {
		if k.peers.ended.ids[id] {
			k.hasMoved(id)
		}
	}
}

// check updates the state that depends on whether the node has a lease.
func (k *leaseKeeper) check() {
	if k.now >= k.made+k.p.Outlast(k.p.Store) {
		k.Seal(k.now) // every confirmation of the previous view has expired
	}
	k.countExited()
	leasing := k.leased()
	if leasing && !k.leasing {
		k.gained, k.warned = k.now, ""
	}
	if leasing {
		k.served, k.current = k.now, k.now
	}
	if k.now-k.current > k.p.Settle { // another cluster may have started in that time
		k.Renounce(k.now - k.p.Term())
	}
	k.leasing = leasing
}

// confirm records that the store held the installed view at some time after sent. The
// record confirms the view and serves as the store's grant.
func (k *leaseKeeper) confirm(sent time.Duration) {
	if k.view.Override != "" && k.p.keeps(overrideHides) {
		return // a pending override prevents confirmation
	}
	if k.store.rolledBack && !k.store.repairsRollback(sent, k.view.Stamp) {
		return // other members may be using a view that the store lost
	}
	k.store.rolledBack, k.doubt = false, maxTime
	k.Confirmation(sent)
	// If the store takes longer than a term to answer, every confirmation is renounced before it arrives. A cluster in which
	// no member has a lease then recovers only through the answer that brings a new view.
	if bringsView := k.made == k.now; bringsView && k.now-sent < k.p.StoreTimeout() {
		k.current = k.now
	}
	if k.store.settled(sent) && !slices.Contains(k.view.Excluded, k.self) {
		k.Grant(StoreVoter, sent)
	}
}

// slept invalidates the grants received before a suspension, which may have lasted for any time.
func (k *leaseKeeper) slept() {
	sealed := k.sealed
	k.Lease = newLease(k.view)
	k.sealed, k.inherited, k.current = sealed, never, never
}

// undisputed reports whether the store holds the installed view and is not known to have
// lost any writes.
func (k *leaseKeeper) undisputed() bool {
	v := k.store.stored
	return v != nil && v.Stamp == k.view.Stamp && !k.store.rolledBack && k.doubt == maxTime
}

// canRecover reports whether the cluster can recover without an override: the store holds
// the installed view, the view is sealed, and a majority of its voters is responsive.
// Voters on an older view do not count, because they may be unable to follow. While
// this holds, a monitor cancels other nodes' intents, which is always safe.
func (k *leaseKeeper) canRecover() bool {
	return k.view != nil && k.undisputed() && k.Sealed() && k.quorumSatisfies(func(p *peer) bool { return !p.behind })
}

// hearsMajority reports whether a majority of the voters is responsive.
func (k *leaseKeeper) hearsMajority() bool {
	return k.quorumSatisfies(func(*peer) bool { return true })
}

// quorumSatisfies reports whether a majority of the voters is responsive and satisfies fit.
func (k *leaseKeeper) quorumSatisfies(fit func(*peer) bool) bool {
	heard := 0
	for _, id := range k.voters {
		p := k.peers.byID[id]
		switch {
		case id == k.self,
			id == StoreVoter && k.now-k.store.contact < k.p.Suspect,
			p != nil && k.peers.responsive(p) && fit(p):
			heard++
		}
	}
	return heard >= Quorum(len(k.voters))
}
