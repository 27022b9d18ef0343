package sealedview

import (
	"slices"
	"time"
)

// proposer writes the ordinary view changes: removals, joins, this node's own graceful
// leave, and a new view with the same members when no lease can be obtained.
type proposer struct {
	*env
	store    *storeClient
	peers    *peerTable
	lease    *leaseHolder
	joiners  *joinQueue
	detector *failureDetector

	leave            leaving
	recoverableSince time.Duration // when canRecover last became true
}

// removeAccused advances the pending removals, and writes the next view as soon as that is safe.
func (pr *proposer) removeAccused() {
	if targets := pr.detector.advance(); len(targets) > 0 && pr.lease.leasing && pr.lease.hearsMajority() && pr.store.mayWrite() {
		pr.change(pr.joiners.appendTo(pr.view.without(targets...)), pr.detector.whyAccused(targets))
	}
}

// removeExited removes exited members from the view. Like a graceful leave, this needs neither
// exclusion by the voters nor a wait for leases to expire.
func (pr *proposer) removeExited() {
	if len(pr.peers.exits.ids) == 0 || !pr.lease.leasing || !pr.peers.isMonitor ||
		pr.now-pr.peers.exits.lastAdded < pr.peers.staggerDelay() || !pr.store.mayWrite() {
		return
	}
	if gone := pr.peers.exited(); len(gone) > 0 {
		pr.change(pr.joiners.appendTo(pr.view.without(gone...)), whyEach(gone, "its process exited"))
	}
}

// whyEach maps every ID to the same removal reason.
func whyEach(ids []string, reason string) map[string]string {
	why := make(map[string]string, len(ids))
	for _, id := range ids {
		why[id] = reason
	}
	return why
}

// admit adds a batch of joiners that are reachable in both directions. It defers to a
// pending removal, which admits them in the same view change. The oldest monitor acts
// first. If the view is full, admit tries a single joiner instead.
func (pr *proposer) admit() {
	if !pr.peers.isMonitor || len(pr.joiners.byID) == 0 || pr.leave == drained && !pr.lease.leasing {
		return
	}
	ready := pr.joiners.pingJoiners() && pr.lease.leasing && !pr.detector.removalInProgress() && pr.store.mayWrite()
	if !ready || slices.ContainsFunc(pr.peers.others, pr.defersAdmissions) {
		return
	}
	if !pr.joiners.full() {
		pr.change(pr.joiners.appendTo(pr.view.Members), nil)
		return
	}
	pr.depart() // an admission that will probably fail must not delay a leave
	if j := pr.joiners.nextInTurn(); j != nil && !pr.store.busy() {
		pr.change(append(slices.Clip(pr.view.Members), j.admitted()), nil)
	}
}

// clearExclusions writes a new view with the same members if leases cannot be obtained although a
// majority is responsive. Abandoned removals can leave exclusions behind, and only a new
// view clears them. This is safe because no member is replaced.
func (pr *proposer) clearExclusions() {
	if !pr.lease.canRecover() {
		pr.recoverableSince = pr.now
	}
	if pr.lease.leasing || !pr.peers.isMonitor {
		return
	}
	locked := pr.now-max(pr.lease.lastLeased, pr.recoverableSince, pr.storeCouldGrantSince()) >= pr.p.Lease+pr.peers.staggerDelay()
	if (locked || pr.mayRepairRollback()) && pr.store.mayWrite() {
		pr.change(pr.view.Members, nil)
	}
}

// storeCouldGrantSince returns the earliest time at which the store could have granted a lease, in
// clusters that may need its grant. Until the store has settled, lacking a lease does not
// mean being locked out.
func (pr *proposer) storeCouldGrantSince() time.Duration {
	if len(pr.view.Members) <= 2 {
		return pr.store.since + pr.p.Outlast(pr.p.Settle)
	}
	return never
}

// mayRepairRollback reports whether a new view, with an epoch above the lost ones, is all that is
// needed to trust the store again.
func (pr *proposer) mayRepairRollback() bool {
	return pr.store.rolledBack && pr.store.rolledBackTo == pr.view.Stamp && pr.lease.Sealed() && pr.lease.hearsMajority() &&
		pr.store.settled(pr.now-pr.peers.staggerDelay())
}

// change writes the next view, with the reasons for any removals, provided that the view
// is viable.
func (pr *proposer) change(members []Member, why map[string]string) {
	next := pr.view.next(members, pr.store.nonce(), pr.millis())
	if next.Why = why; pr.viable(next) {
		pr.store.write(next)
	}
}

// viable reports whether a majority of v's voters is responsive, so that leases can be
// granted in v.
func (pr *proposer) viable(v *View) bool {
	voters, heard := v.Voters(), 0
	for _, id := range voters {
		p, j := pr.peers.byID[id], pr.joiners.byID[id]
		if id == StoreVoter || id == pr.self || p != nil && pr.peers.responsive(p) || j != nil && pr.joiners.reaches(j) {
			heard++
		}
	}
	return len(v.Members) == 0 || heard >= Quorum(len(voters))
}
