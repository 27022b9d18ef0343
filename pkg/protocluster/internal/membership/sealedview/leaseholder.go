package sealedview

import (
	"slices"
	"time"
)

// leaseHolder maintains the node's own Lease. It replaces the lease on every view change,
// determines when the view is sealed, and records when the node gained and last held a lease.
type leaseHolder struct {
	*env
	store *storeClient
	peers *peerTable

	Lease                     // in the installed view
	installedAt time.Duration // when the view was installed; it was written no later than this
	movedVoters []string      // previous voters known to have left the previous view
	isVoter     bool          // this node is one of the voters
	leasing     bool          // the node had a lease at the last check
	gainedAt    time.Duration // when leasing became true
	lastLeased  time.Duration // when leasing was last true, or the view was installed
	inherited   time.Duration // when the last lease from an earlier view expires

	// upToDateAt is when the node last had a lease in any view, or learned a view from the store itself.
	// It has the value never at first, and after a suspension.
	upToDateAt time.Duration
}

// expiry returns when the lease expires. A drained node does not serve, but still
// needs its lease to change the view.
func (h *leaseHolder) expiry() time.Duration {
	switch {
	case h.view == nil:
		return never
	case !h.params.enforces(leaseCheck):
		return maxTime
	}
	return h.Until(h.params)
}

// carried returns when the last lease from an earlier view expires. A conflicting record in the store
// limits it like the current lease.
func (h *leaseHolder) carried() time.Duration { return min(h.inherited, h.doubt+h.params.Term()) }

func (h *leaseHolder) leased() bool { return h.now < h.expiry() }

// retire records when the current lease expires. It must be called just before
// a new view is installed.
func (h *leaseHolder) retire() {
	h.inherited = max(h.inherited, h.expiry())
	if h.leased() {
		h.store.rolledBack = false // the node had a lease, so the other members follow this view too
	}
}

// install starts the lease for a newly installed view, and starts counting the previous
// view's voters that have installed it. A majority seals the view, because those voters
// no longer grant leases in the previous view and reject any other successor of it.
func (h *leaseHolder) install() {
	h.Lease = newLease(h.view)
	h.isVoter = slices.Contains(h.voters, h.self)
	h.installedAt = h.now
	h.leasing = false
	h.lastLeased = h.now
	h.movedVoters = h.movedVoters[:0]
	if len(h.view.Previous) == 0 {
		h.Seal(h.now)
	}
	h.recordMoved(h.self)
	h.recordMoved(StoreVoter) // the store already holds the view
}

// recordMoved records that a node has installed this view, or will never install another
// successor of the previous view.
func (h *leaseHolder) recordMoved(id string) {
	if h.Sealed() || !slices.Contains(h.view.Previous, id) || slices.Contains(h.movedVoters, id) {
		return
	}
	h.movedVoters = append(h.movedVoters, id)
	if len(h.movedVoters) >= Quorum(len(h.view.Previous)) {
		h.Seal(h.now)
	}
}

// countExited counts exited voters of the previous view toward sealing the installed view.
// Such a voter might have moved to a fork instead, so the store must be settled first: by
// then it would show the fork, or the fork's members would have restored it.
func (h *leaseHolder) countExited() {
	if h.Sealed() || len(h.peers.exits.ids) == 0 || !h.undisputed() || !h.store.settled(h.now) {
		return
	}
	for _, id := range h.view.Previous {
		if h.peers.exits.ids[id] {
			h.recordMoved(id)
		}
	}
}

// check updates the state that depends on whether the node has a lease.
func (h *leaseHolder) check() {
	if h.now >= h.installedAt+h.params.Outlast(h.params.Store) {
		h.Seal(h.now) // every confirmation of the previous view has expired
	}
	h.countExited()
	leasing := h.leased()
	if leasing && !h.leasing {
		h.gainedAt = h.now
		h.warned = "" // so that the last warning is repeated if its cause returns
	}
	if leasing {
		h.lastLeased, h.upToDateAt = h.now, h.now
	}
	if h.now-h.upToDateAt > h.params.Settle { // another cluster may have started in that time
		h.Renounce(h.now - h.params.Term())
	}
	h.leasing = leasing
}

// confirm records that the store held the installed view at some time after sent. The
// record confirms the view and serves as the store's grant.
func (h *leaseHolder) confirm(sent time.Duration) {
	if h.view.Override != "" && h.params.enforces(overrideHides) {
		return // a pending override prevents confirmation
	}
	if h.store.rolledBack && !h.store.repairsRollback(sent, h.view.Stamp) {
		return // other members may be using a view that the store lost
	}
	h.store.rolledBack = false
	h.doubt = maxTime
	h.Confirmation(sent)
	// If the store takes longer than a term to answer, every confirmation is renounced before it arrives. A cluster in which
	// no member has a lease then recovers only through the answer that brings a new view.
	if bringsView := h.installedAt == h.now; bringsView && h.now-sent < h.params.StoreTimeout() {
		h.upToDateAt = h.now
	}
	if h.store.settled(sent) && !slices.Contains(h.view.Excluded, h.self) {
		h.Grant(StoreVoter, sent)
	}
}

// clockStopped invalidates the grants received before a suspension, which may have lasted for any time.
func (h *leaseHolder) clockStopped() {
	sealed := h.sealed
	h.Lease = newLease(h.view)
	h.sealed = sealed
	h.inherited = never
	h.upToDateAt = never
}

// undisputed reports whether the store holds the installed view and is not known to have
// lost any writes.
func (h *leaseHolder) undisputed() bool {
	v := h.store.stored
	return v != nil && v.Stamp == h.view.Stamp && !h.store.rolledBack && h.doubt == maxTime
}

// canRecover reports whether the cluster can recover without an override: the store holds
// the installed view, the view is sealed, and a majority of its voters is responsive.
// Voters on an older view do not count, because they may be unable to follow. While
// this holds, a monitor cancels other nodes' intents, which is always safe.
func (h *leaseHolder) canRecover() bool {
	return h.view != nil && h.undisputed() && h.Sealed() && h.quorumSatisfies(func(p *peer) bool { return !p.behind })
}

// hearsMajority reports whether a majority of the voters is responsive.
func (h *leaseHolder) hearsMajority() bool {
	return h.quorumSatisfies(func(*peer) bool { return true })
}

// quorumSatisfies reports whether a majority of the voters is responsive and satisfies fit.
func (h *leaseHolder) quorumSatisfies(fit func(*peer) bool) bool {
	heard := 0
	for _, id := range h.voters {
		p := h.peers.byID[id]
		switch {
		case id == h.self,
			id == StoreVoter && h.now-h.store.lastContact < h.params.Suspect,
			p != nil && h.peers.responsive(p) && fit(p):
			heard++
		}
	}
	return heard >= Quorum(len(h.voters))
}

// Confirmation records that the store held the view at the given time.
func (l *Lease) Confirmation(at time.Duration) { l.confirmed = max(l.confirmed, at) }

// Renounce invalidates view confirmations older than before. A member that has lacked a
// lease for a while may have been paused while the store lost the view and a new cluster
// started without it.
func (l *Lease) Renounce(before time.Duration) { l.floor = max(l.floor, before) }

// Vouch records that another member had a lease in this view when it answered a request
// sent at the given time. No other cluster can have started before then, so that member's
// view confirmation is valid here too. This lets a member recover from a pause during a
// store outage.
func (l *Lease) Vouch(at time.Duration) { l.vouched = max(l.vouched, at) }

// Seal records that the view is sealed.
func (l *Lease) Seal(now time.Duration) { l.sealed = min(l.sealed, now) }

// Sealed reports whether the view is known to be sealed.
func (l *Lease) Sealed() bool { return l.sealed != maxTime }

// Doubt records that a read sent at the given time did not return the view. If the store
// has lost the view, another cluster may start serving after Params.Settle. Only reading
// the view again or restoring it clears the doubt.
func (l *Lease) Doubt(sent time.Duration) { l.doubt = min(l.doubt, sent) }

// granted returns when the request that voter last granted was sent.
func (l *Lease) granted(voter string) time.Duration {
	if i := slices.Index(l.voters, voter); i >= 0 {
		return l.sent[i]
	}
	return never
}
