package sealedview

import (
	"maps"
	"slices"
	"time"
)

// failureDetector decides which members to remove, and when that is safe. Its Node calls it on each tick. A removal has these steps:
//
//  1. A monitor, which is one of the oldest members, accuses a peer that has been silent for too long (detectFailures).
//  2. It checks that the store still holds the view (confirmBeforeExcluding).
//  3. It asks the voters to exclude the peer, which means to grant it no more leases (askToExclude). The store may be one of them.
//  4. Each voter agrees if it accuses the peer too (onExclude).
//  5. Once a majority's earlier grants have expired, the peer is removable, and the proposer writes a view without it.
type failureDetector struct {
	*env
	store *storeClient
	peers *peerTable
	lease *leaseHolder
	voter *Voter

	postponedUntil  time.Duration // the node was late, and suspects no peer until this time
	removals        []*removal
	lastAsked       time.Duration            // when this node last sent Exclude requests
	lastAskedByPeer time.Duration            // when this node last received one
	excludedByStore map[string]time.Duration // members that the store excludes in this view, and when that was first seen
}

// maxRemovals limits the number of concurrent removals.
const maxRemovals = 64

// install abandons the removals of the previous view.
func (fd *failureDetector) install() {
	fd.removals = nil
	fd.lastAsked = never
	fd.lastAskedByPeer = never
	fd.excludedByStore = make(map[string]time.Duration)
}

// postpone suspends accusations for a while, because this node was paused.
func (fd *failureDetector) postpone() { fd.postponedUntil = fd.now + fd.params.graceAfterPause() }

// leaselessFor returns how long p has lacked a lease while this node has had one.
func (fd *failureDetector) leaselessFor(p *peer) time.Duration {
	if !fd.lease.leasing {
		return 0
	}
	return fd.now - max(p.lastLeased, fd.lease.gainedAt)
}

// overdue returns how long p has been suspect, or a negative duration if it is not.
func (fd *failureDetector) overdue(p *peer) time.Duration {
	silenceLimit := fd.params.Suspect + fd.params.RemovalDelay

	// A responsive peer that cannot get a lease is also suspect, since it either cannot receive or is stuck in a view that the store
	// lost. A new member needs time for its first lease. Adding the removal delay to that would outlast a request's default timeout.
	timeForFirstLease := fd.params.Outlast(fd.params.Settle) + 2*fd.params.Renew + fd.params.Suspect
	leaselessLimit := max(timeForFirstLease, silenceLimit)

	return max(fd.peers.silent(p)-silenceLimit, fd.leaselessFor(p)-leaselessLimit)
}

// accuses reports whether this node thinks that p should be removed. A node that was
// itself late, or that cannot hear a majority of the voters, accuses no one.
func (fd *failureDetector) accuses(p *peer) bool {
	return fd.overdue(p) >= 0 && fd.now >= fd.postponedUntil && fd.lease.hearsMajority()
}

// detectFailures starts a removal for each peer that this node accuses, if it is a monitor.
func (fd *failureDetector) detectFailures() {
	// If the store is a voter, the node need not wait for its own lease, because the store's grant to the peer expires later anyway.
	mayRemove := fd.lease.leasing || slices.Contains(fd.lease.voters, StoreVoter)
	if !fd.peers.isMonitor || !mayRemove {
		return
	}
	for _, p := range fd.peers.others {
		if len(fd.removals) < maxRemovals && fd.needsRemoval(p) {
			fd.startRemoval(p.ID)
		}
	}
}

// needsRemoval reports whether this monitor should start to remove p now.
func (fd *failureDetector) needsRemoval(p *peer) bool {
	hasExited := fd.peers.exits.ids[p.ID] // then proposer.removeExited needs no vote
	if hasExited || !fd.accuses(p) || fd.isRemoving(p.ID) {
		return false
	}
	// The oldest monitor acts first, and the next one only if nothing has happened. A removal that has reached the store needs no wait.
	_, alreadyBegun := fd.excludedByStore[p.ID]
	return alreadyBegun || fd.overdue(p) >= fd.peers.staggerDelay()
}

func (fd *failureDetector) startRemoval(target string) {
	r := newRemoval(fd.view, target, fd.now)
	since, excluded := fd.excludedByStore[target]
	r.recordStoreVote(fd.params, since, excluded)
	fd.removals = append(fd.removals, r)
	fd.lastAsked = never // so that the voters are asked at once
	fd.store.readWanted = true
}

func (fd *failureDetector) isRemoving(id string) bool {
	return slices.ContainsFunc(fd.removals, func(r *removal) bool { return r.target == id })
}

// advance asks the voters to exclude the targets of pending removals, and returns the
// targets that may be removed now.
func (fd *failureDetector) advance() []string {
	fd.removals = slices.DeleteFunc(fd.removals, func(r *removal) bool {
		// Drop the removal if the target has recovered and can still get a lease.
		// Existing exclusions last until the next view.
		return !fd.accuses(fd.peers.byID[r.target]) && !r.hasMajority()
	})
	if len(fd.removals) == 0 {
		return nil
	}
	for _, r := range fd.removals {
		fd.confirmBeforeExcluding(r)
	}
	if fd.now-fd.lastAsked >= fd.params.Renew/4 {
		fd.lastAsked = fd.now
		fd.askToExclude()
	}
	for _, r := range fd.removals {
		if r.viewConfirmed {
			fd.addOwnVote(r)
		}
	}
	return fd.removable()
}

// confirmBeforeExcluding confirms the view with the store before any voter is asked to exclude the
// target. If the store is down, the target cannot be removed, and the exclusion could not
// be undone either, since that also takes a new view.
func (fd *failureDetector) confirmBeforeExcluding(r *removal) {
	if r.viewConfirmed {
		return
	}
	readSinceAccusation := fd.store.lastContact >= r.startedAt
	holdsView := fd.store.stored != nil && fd.store.stored.Stamp == fd.view.Stamp
	if readSinceAccusation && holdsView {
		r.viewConfirmed = true
		fd.lastAsked = never // so that the voters are asked at once
	} else {
		fd.store.readWanted = true
	}
}

// askToExclude sends Exclude requests to the monitors. They act as voters or, if the
// store votes, as second accusers.
func (fd *failureDetector) askToExclude() {
	for _, p := range fd.peers.monitors {
		for _, r := range fd.removals {
			if p.ID != r.target && r.viewConfirmed {
				fd.emit(Send{p.Member, Exclude{fd.view.Stamp, r.target}})
			}
		}
	}
	fd.excludeInStore()
}

// excludeInStore writes the targets' exclusions to the store, if the store is a voter.
func (fd *failureDetector) excludeInStore() {
	excluded := fd.view.Excluded
	storeVotes := slices.Contains(fd.lease.voters, StoreVoter)
	selfExcluded := slices.Contains(excluded, fd.self)
	if !storeVotes || selfExcluded || !fd.store.mayWrite() {
		return
	}
	for _, r := range fd.removals {
		if !slices.Contains(excluded, r.target) && fd.hasEnoughAccusers(r) && r.viewConfirmed {
			excluded = append(slices.Clip(excluded), r.target)
		}
	}
	if len(excluded) > len(fd.view.Excluded) {
		fd.store.write(fd.view.amended(fd.store.nonce(), func(v *View) { v.Excluded = excluded }))
	}
}

// addOwnVote adds this voter's own exclusion, but only if it completes a majority.
// Otherwise it would merely make the target's lease more fragile.
func (fd *failureDetector) addOwnVote(r *removal) {
	reply := Excluded{View: fd.view.Stamp, Target: r.target, Remaining: fd.voter.Remaining(fd.now, r.target)}
	completesMajority := len(r.expiries())+1 >= Quorum(len(r.voters))
	if fd.lease.isVoter && completesMajority {
		fd.voter.Exclude(fd.view.Stamp, r.target)
	}
	reply.Excluded = fd.voter.Excludes(r.target)
	r.recordReply(fd.params, fd.now, fd.self, reply)
}

// onExclude returns the reply to an Exclude. This node acts as the second accuser, so it
// agrees only if it also suspects the target.
func (fd *failureDetector) onExclude(request Exclude) Excluded {
	reply := Excluded{View: fd.view.Stamp, Target: request.Target}
	if request.View == fd.view.Stamp {
		fd.lastAskedByPeer = fd.now
		if p := fd.peers.byID[request.Target]; p != nil && fd.accuses(p) {
			fd.voter.Exclude(request.View, request.Target)
		}
		reply.Excluded = fd.voter.Excludes(request.Target)
	}
	reply.Remaining = fd.voter.Remaining(fd.now, request.Target)
	return reply
}

// onExcluded records a peer's reply to an Exclude.
func (fd *failureDetector) onExcluded(from string, reply Excluded) {
	for _, r := range fd.removals {
		if r.target == reply.Target {
			if reply.Excluded && from != r.target {
				r.hasSecondAccuser = true
			}
			r.recordReply(fd.params, fd.now, from, reply)
		}
	}
}

// recordStoreExclusions records the members that the store excludes.
func (fd *failureDetector) recordStoreExclusions(ids []string) {
	maps.DeleteFunc(fd.excludedByStore, func(id string, _ time.Duration) bool { return !slices.Contains(ids, id) })
	for _, id := range ids {
		if _, known := fd.excludedByStore[id]; !known {
			fd.excludedByStore[id] = fd.now
		}
	}
	for _, r := range fd.removals {
		since, excluded := fd.excludedByStore[r.target]
		r.recordStoreVote(fd.params, since, excluded)
	}
}

// hasEnoughAccusers reports whether the accusation has enough support: another member agrees, or
// no other monitor is responsive.
func (fd *failureDetector) hasEnoughAccusers(r *removal) bool {
	return r.hasSecondAccuser || !slices.ContainsFunc(fd.peers.monitors, func(p *peer) bool {
		return p.ID != r.target && fd.peers.responsive(p)
	})
}

// removable returns the targets that may be removed now. It returns none if more targets
// will be ready soon, because a second view change would have to wait for another lease
// duration.
func (fd *failureDetector) removable() []string {
	var ready []string
	firstDue := maxTime
	moreSoon := slices.ContainsFunc(fd.peers.others, fd.nearlySuspect)
	for _, r := range fd.removals {
		switch due := r.due(fd.params, fd.lease.sealed); {
		case due == maxTime || !fd.hasEnoughAccusers(r): // the vote is still open
			justBegun := fd.now-r.startedAt < fd.params.Renew
			moreSoon = moreSoon || justBegun
		case due <= fd.now:
			ready = append(ready, r.target)
			firstDue = min(firstDue, due)
		case due <= fd.now+fd.params.Lease/2:
			moreSoon = true
		}
	}

	canWait := fd.now-firstDue < fd.params.Lease/2
	if moreSoon && canWait {
		return nil
	}
	return ready
}

// nearlySuspect reports whether p has missed enough renewals that it may soon be accused.
func (fd *failureDetector) nearlySuspect(p *peer) bool {
	return fd.peers.silent(p) >= fd.params.twoRoundsMissed() && !fd.isRemoving(p.ID)
}

// whyAccused returns the removal reason for each target.
func (fd *failureDetector) whyAccused(targets []string) map[string]string {
	why := make(map[string]string, len(targets))
	for _, id := range targets {
		why[id] = "it stopped responding"
		if fd.peers.responsive(fd.peers.byID[id]) {
			why[id] = "it was responding but could not get a lease"
		}
	}
	return why
}

// removalInProgress reports whether any node is about to remove a member. Less urgent view changes then wait, because a new view
// would restart the removal.
func (fd *failureDetector) removalInProgress() bool {
	askedRecently := fd.now-fd.lastAskedByPeer < fd.params.Renew
	if len(fd.removals) == 0 && len(fd.view.Excluded) == 0 && !askedRecently {
		return false
	}

	// They wait as long as a whole removal takes in a new view, and beyond that only for one that is certain to complete.
	wholeRemoval := fd.params.Suspect + fd.params.Outlast(fd.params.Lease) + fd.params.Lease/2
	waited := fd.now - max(fd.lease.installedAt, fd.lease.gainedAt)
	isCertain := func(r *removal) bool { return r.due(fd.params, fd.lease.sealed) != maxTime && fd.hasEnoughAccusers(r) }
	return waited < wholeRemoval || slices.ContainsFunc(fd.removals, isCertain)
}
