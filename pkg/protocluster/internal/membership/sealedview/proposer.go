package sealedview

import (
	"slices"
	"time"
)

// A proposer writes the next view to the store when the membership has to change. On each tick, its Node calls one method for each reason:
//
//   - removeAccused removes members that have failed.
//   - removeExited removes members whose processes have provably exited.
//   - admit adds the nodes that wait to join.
//   - depart, in leave.go, carries out this node's own graceful leave.
//   - clearExclusions writes the same members again, if a view has become unable to grant leases.
//
// Each does nothing unless its change is due. Any monitor may write, and the write is a compare-and-swap, so only one of two competing
// views succeeds. To avoid that competition, a monitor often waits for its stagger delay, which grows with the number of responsive
// members that are older than it.
//
// Two conditions recur. lease.leasing says that this node has a lease, which shows that its view is the one in use. store.mayWrite says
// that the store holds that view, and that no other operation on the store is in flight.
type proposer struct {
	*env // the parameters, the current time and the installed view

	store    *storeClient
	peers    *peerTable   // the other members
	lease    *leaseHolder // this node's own lease
	joiners  *joinQueue
	detector *failureDetector

	leave            leaving       // how far this node's graceful leave has got
	recoverableSince time.Duration // since when the cluster has had all that it needs to grant leases; see clearExclusions
}

// removeAccused lets the failure detector advance its removals, and writes a view without the members whose leases have expired.
func (pr *proposer) removeAccused() {
	targets := pr.detector.advance()
	if len(targets) == 0 || !pr.lease.leasing || !pr.lease.hearsMajority() || !pr.store.mayWrite() {
		return
	}
	pr.remove(targets, pr.detector.whyAccused(targets))
}

// removeExited removes the members whose processes have provably exited. They can't be serving, so there is no need for a vote, or to wait
// for their leases to expire.
func (pr *proposer) removeExited() {
	exits := &pr.peers.exits
	if len(exits.ids) == 0 || !pr.lease.leasing || !pr.peers.isMonitor {
		return
	}
	isOwnTurn := pr.now-exits.lastAdded >= pr.peers.staggerDelay()
	if !isOwnTurn || !pr.store.mayWrite() {
		return
	}

	if gone := pr.peers.exited(); len(gone) > 0 {
		pr.remove(gone, whyEach(gone, "its process exited"))
	}
}

// remove writes a view without the given members. why has the reason for each. The same view admits the nodes that are waiting to join.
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

// admit writes a view that adds the joiners. They are collected for a moment, so that one view admits all that start together.
func (pr *proposer) admit() {
	isAboutToLeave := pr.leave == drained && !pr.lease.leasing // it has stopped its activations, and has lost its lease
	if !pr.peers.isMonitor || len(pr.joiners.byID) == 0 || isAboutToLeave {
		return
	}

	// A joiner is admitted only after it has answered a ping, which shows that messages pass in both directions. If a removal is in
	// progress, its view will admit the joiners.
	batchReady := pr.joiners.pingJoiners()
	if !batchReady || !pr.lease.leasing || pr.detector.removalInProgress() || !pr.store.mayWrite() {
		return
	}
	if slices.ContainsFunc(pr.peers.others, pr.defersAdmissions) {
		return // a member seems to be down, and the joiners would be stuck waiting for its barrier
	}

	if pr.joiners.full() {
		pr.admitOne()
		return
	}
	pr.writeView(pr.joiners.appendTo(pr.view.Members), nil)
}

// admitOne is for when the store has rejected a view as too large. It tries the joiners one at a time, since a smaller one may still fit.
func (pr *proposer) admitOne() {
	pr.depart() // this write will probably fail, so it must not delay this node's own leave
	if j := pr.joiners.nextInTurn(); j != nil && !pr.store.busy() {
		pr.writeView(append(slices.Clip(pr.view.Members), j.admitted()), nil)
	}
}

// clearExclusions writes a new view with the same members if this node can't get a lease, although the store and a majority of the voters
// respond. That happens when removals were abandoned after some voters had excluded their targets, because only a new view ends an
// exclusion. It is safe without a lease, because no member is removed.
func (pr *proposer) clearExclusions() {
	if !pr.lease.canRecover() {
		pr.recoverableSince = pr.now
	}
	if pr.lease.leasing || !pr.peers.isMonitor {
		return
	}

	// Conclude that exclusions are the cause if nothing else has stood in the way of a lease for a whole lease duration.
	expectedSince := max(pr.lease.lastLeased, pr.recoverableSince, pr.storeCouldGrantSince())
	lockedOut := pr.now-expectedSince >= pr.params.Lease+pr.peers.staggerDelay()
	if (lockedOut || pr.mayRepairRollback()) && pr.store.mayWrite() {
		pr.writeView(pr.view.Members, nil)
	}
}

// storeCouldGrantSince returns the earliest time at which reading the store could have counted as a grant. That requires the node to have
// observed the store for Params.Settle. A cluster of more than two members doesn't need the store's grant, and the result is then never.
func (pr *proposer) storeCouldGrantSince() time.Duration {
	if len(pr.view.Members) <= 2 {
		return pr.store.observedSince + pr.params.Outlast(pr.params.Settle)
	}
	return never
}

// mayRepairRollback reports whether the store has lost writes, as when a backup was restored, and a new view would repair that. The nodes
// trust such a store again only after a new view, whose epoch exceeds the lost ones. This node may write it if the store has gone back
// to the installed view, and the others have had time to restore any newer one.
func (pr *proposer) mayRepairRollback() bool {
	rolledBackToThisView := pr.store.rolledBack && pr.store.rolledBackTo == pr.view.Stamp
	if !rolledBackToThisView || !pr.lease.Sealed() || !pr.lease.hearsMajority() {
		return false
	}
	return pr.store.settled(pr.now - pr.peers.staggerDelay())
}

// writeView starts to write the successor of the installed view, with the given members. why has the reason for each removal. It does
// nothing if no member could get a lease in that view.
func (pr *proposer) writeView(members []Member, why map[string]string) {
	next := pr.view.next(members, pr.store.nonce(), pr.millis())
	next.Why = why
	if pr.canGrantLeases(next) {
		pr.store.write(next)
	}
}

// canGrantLeases reports whether a majority of v's voters is responsive. A view without members needs no leases, so it passes too.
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
	member, joiner := pr.peers.byID[id], pr.joiners.byID[id]
	return member != nil && pr.peers.responsive(member) || joiner != nil && pr.joiners.reaches(joiner)
}
