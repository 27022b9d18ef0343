package sealedview

import (
	"slices"
	"time"
)

// proposer writes the ordinary view changes: removals, joins, this node's own graceful
// leave, and a new view with the same members when no lease can be obtained. Its Node calls
// each method on every tick, and the method writes a view only if its change is due.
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
	targets := pr.detector.advance()
	if len(targets) == 0 || !pr.lease.leasing || !pr.lease.hearsMajority() || !pr.store.mayWrite() {
		return
	}
	pr.remove(targets, pr.detector.whyAccused(targets))
}

// removeExited removes exited members from the view. Like a graceful leave, this needs neither
// exclusion by the voters nor a wait for leases to expire.
func (pr *proposer) removeExited() {
	if len(pr.peers.exits.ids) == 0 || !pr.lease.leasing || !pr.peers.isMonitor {
		return
	}
	isOwnTurn := pr.now-pr.peers.exits.lastAdded >= pr.peers.staggerDelay() // older monitors act first
	if !isOwnTurn || !pr.store.mayWrite() {
		return
	}
	if gone := pr.peers.exited(); len(gone) > 0 {
		pr.remove(gone, whyEach(gone, "its process exited"))
	}
}

// remove writes a view without the given members. The same view admits the nodes that are waiting to join.
func (pr *proposer) remove(ids []string, why map[string]string) {
	remaining := pr.view.without(ids...)
	pr.writeView(pr.joiners.appendTo(remaining), why)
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
	isFinished := pr.leave == drained && !pr.lease.leasing
	if !pr.peers.isMonitor || len(pr.joiners.byID) == 0 || isFinished {
		return
	}
	batchReady := pr.joiners.pingJoiners()
	if !batchReady || !pr.lease.leasing || pr.detector.removalInProgress() || !pr.store.mayWrite() {
		return
	}
	if slices.ContainsFunc(pr.peers.others, pr.defersAdmissions) {
		return
	}

	if !pr.joiners.full() {
		pr.writeView(pr.joiners.appendTo(pr.view.Members), nil)
		return
	}
	pr.depart() // an admission that will probably fail must not delay a leave
	if j := pr.joiners.nextInTurn(); j != nil && !pr.store.busy() {
		pr.writeView(append(slices.Clip(pr.view.Members), j.admitted()), nil)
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
	expectedSince := max(pr.lease.lastLeased, pr.recoverableSince, pr.storeCouldGrantSince()) // since when a lease should have come
	lockedOut := pr.now-expectedSince >= pr.params.Lease+pr.peers.staggerDelay()
	if (lockedOut || pr.mayRepairRollback()) && pr.store.mayWrite() {
		pr.writeView(pr.view.Members, nil)
	}
}

// storeCouldGrantSince returns the earliest time at which the store could have granted a lease, in
// clusters that may need its grant. Until the store has settled, lacking a lease does not
// mean being locked out.
func (pr *proposer) storeCouldGrantSince() time.Duration {
	if len(pr.view.Members) <= 2 {
		return pr.store.observedSince + pr.params.Outlast(pr.params.Settle)
	}
	return never
}

// mayRepairRollback reports whether a new view, with an epoch above the lost ones, is all that is
// needed to trust the store again.
func (pr *proposer) mayRepairRollback() bool {
	rolledBackToThisView := pr.store.rolledBack && pr.store.rolledBackTo == pr.view.Stamp
	if !rolledBackToThisView || !pr.lease.Sealed() || !pr.lease.hearsMajority() {
		return false
	}
	return pr.store.settled(pr.now - pr.peers.staggerDelay())
}

// writeView writes the next view, with the reasons for any removals, provided that the view
// is viable.
func (pr *proposer) writeView(members []Member, why map[string]string) {
	next := pr.view.next(members, pr.store.nonce(), pr.millis())
	next.Why = why
	if pr.canGrantLeases(next) {
		pr.store.write(next)
	}
}

// canGrantLeases reports whether a majority of v's voters is responsive, so that leases can be
// granted in v.
func (pr *proposer) canGrantLeases(v *View) bool {
	voters := v.Voters()
	responsive := 0
	for _, id := range voters {
		if pr.isResponsive(id) {
			responsive++
		}
	}
	return len(v.Members) == 0 || responsive >= Quorum(len(voters))
}

// isResponsive reports whether a voter of the next view, which may be a joiner, is likely to answer.
func (pr *proposer) isResponsive(id string) bool {
	if id == StoreVoter || id == pr.self {
		return true
	}
	p, j := pr.peers.byID[id], pr.joiners.byID[id]
	return p != nil && pr.peers.responsive(p) || j != nil && pr.joiners.reaches(j)
}
