package sealedview

import (
	"maps"
	"slices"
	"time"
)

// A failureDetector removes failed members safely: it decides which ones have failed, and makes sure that they have lost their leases.
// Every node has one, and its Node calls it on each tick. Suppose that member C stops responding:
//
//  1. A monitor accuses C once C has been silent for too long, and starts a removal (detectFailures).
//  2. It reads the store, to check that a new view can be written at all (confirmBeforeExcluding).
//  3. It asks the voters to exclude C (askToExclude). If the store is a voter, it records the exclusion there.
//  4. Each voter agrees only if it accuses C too, and replies with how long its grants to C still last (onExclude, onExcluded).
//  5. When the grants of a majority have expired, C is removable, and the Node's proposer writes a view without it.
//
// The methods follow in that order. A removal normally needs two accusers, so that one slow member can't remove healthy ones.
type failureDetector struct {
	*env // the parameters, the current time and the installed view

	store *storeClient
	peers *peerTable   // the other members, and when each was last heard from
	lease *leaseHolder // this node's own lease
	voter *Voter       // this node's own vote

	postponedUntil  time.Duration            // this node has been paused, and accuses no peer until this time
	removals        []*removal               // those that this node is carrying out, one for each target
	lastAsked       time.Duration            // when this node last sent Exclude requests
	lastAskedByPeer time.Duration            // when this node last received one
	excludedByStore map[string]time.Duration // members that the store excludes in this view, and when this node first saw that
}

// maxRemovals limits the number of concurrent removals.
const maxRemovals = 64

// install is called for each new view. It abandons the removals of the previous one, because exclusions last for only one view.
func (fd *failureDetector) install() {
	fd.removals = nil
	fd.lastAsked = never
	fd.lastAskedByPeer = never
	fd.excludedByStore = make(map[string]time.Duration)
}

// detectFailures starts a removal for each peer that this node accuses, if it is a monitor.
func (fd *failureDetector) detectFailures() {
	// A monitor normally starts a removal only while it has a lease itself. If the store is a voter, it need not wait for that, because
	// the store's grant to the peer expires later anyway.
	mayRemove := fd.lease.leasing || fd.storeIsVoter()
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
	hasExited := fd.peers.exits.ids[p.ID] // a process that has provably exited is removed without a vote
	if hasExited || !fd.accuses(p) || fd.isRemoving(p.ID) {
		return false
	}

	// The monitors would all start at once, so each waits a little longer than the next older one. It need not wait if the store already
	// excludes p, which shows that a removal has begun.
	_, alreadyBegun := fd.excludedByStore[p.ID]
	return alreadyBegun || fd.overdue(p) >= fd.peers.staggerDelay()
}

// accuses reports whether this node thinks that p should be removed. A node that has just been paused, or that cannot hear a majority of
// the voters, accuses no one, because the fault may be its own.
func (fd *failureDetector) accuses(p *peer) bool {
	return fd.overdue(p) >= 0 && fd.now >= fd.postponedUntil && fd.lease.hearsMajority()
}

// overdue returns how long ago p has crossed the limit for being accused. The result is negative if it has not.
func (fd *failureDetector) overdue(p *peer) time.Duration {
	silenceLimit := fd.params.Suspect + fd.params.RemovalDelay

	// A peer that responds, but cannot get a lease, has failed too: either it cannot receive, or it is stuck in a view that the store has
	// lost. This limit must leave a new member time for its first lease. It is not added to the removal delay, because the sum would
	// outlast a request's default timeout.
	timeForFirstLease := fd.params.Outlast(fd.params.Settle) + 2*fd.params.Renew + fd.params.Suspect
	leaselessLimit := max(timeForFirstLease, silenceLimit)

	return max(fd.peers.silent(p)-silenceLimit, fd.leaselessFor(p)-leaselessLimit)
}

// leaselessFor returns how long p has lacked a lease while this node has had one. If this node has none either, p is not to blame.
func (fd *failureDetector) leaselessFor(p *peer) time.Duration {
	if !fd.lease.leasing {
		return 0
	}
	return fd.now - max(p.lastLeased, fd.lease.gainedAt)
}

// postpone suspends accusations for a while. The Node calls it when it has been paused, because every peer then seems to have been silent.
func (fd *failureDetector) postpone() { fd.postponedUntil = fd.now + fd.params.graceAfterPause() }

// startRemoval begins to remove the member with the ID target.
func (fd *failureDetector) startRemoval(target string) {
	r := newRemoval(fd.view, target, fd.now)
	fd.countStoreVote(r)
	fd.removals = append(fd.removals, r)
	fd.lastAsked = never       // so that the voters are asked at once
	fd.store.readWanted = true // for confirmBeforeExcluding
}

func (fd *failureDetector) isRemoving(id string) bool {
	return slices.ContainsFunc(fd.removals, func(r *removal) bool { return r.target == id })
}

// advance takes each removal through as many of steps 2 to 5 as it can, and returns the targets that may be removed now. The proposer
// calls it on each tick.
func (fd *failureDetector) advance() []string {
	// Abandon a removal if its target has recovered, unless a majority has already excluded it, so that it can't get a lease again.
	fd.removals = slices.DeleteFunc(fd.removals, func(r *removal) bool {
		return !fd.accuses(fd.peers.byID[r.target]) && !r.hasMajority()
	})
	if len(fd.removals) == 0 {
		return nil
	}

	for _, r := range fd.removals {
		fd.confirmBeforeExcluding(r)
	}

	// Requests may be lost, and a voter may come to agree later, so keep asking.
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

// confirmBeforeExcluding sets r.viewConfirmed once the store has been reached since the removal began, and still holds the installed view.
// Until then no voter is asked. Both removing the target and undoing its exclusion take a new view, so an exclusion while the store is
// down would leave the target in the view, but unable to serve.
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

// askToExclude sends an Exclude request for each confirmed removal to the other monitors. Even one that is not a voter can be the second
// accuser.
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

// excludeInStore obtains the store's vote, if the store is a voter. The store can't decide anything, so this node writes the targets to
// the stored view's list of excluded members. A member that finds itself there no longer counts reading the store as a grant.
func (fd *failureDetector) excludeInStore() {
	excluded := fd.view.Excluded
	selfExcluded := slices.Contains(excluded, fd.self)
	if !fd.storeIsVoter() || selfExcluded || !fd.store.mayWrite() {
		return
	}

	for _, r := range fd.removals {
		if !slices.Contains(excluded, r.target) && fd.hasEnoughAccusers(r) && r.viewConfirmed {
			excluded = append(slices.Clip(excluded), r.target) // copies, because a view is immutable
		}
	}
	if len(excluded) > len(fd.view.Excluded) {
		fd.store.write(fd.view.amended(fd.store.nonce(), func(v *View) { v.Excluded = excluded }))
	}
}

func (fd *failureDetector) storeIsVoter() bool { return slices.Contains(fd.lease.voters, StoreVoter) }

// recordStoreExclusions is called with the list of excluded members whenever the store is seen to hold the installed view.
func (fd *failureDetector) recordStoreExclusions(ids []string) {
	maps.DeleteFunc(fd.excludedByStore, func(id string, _ time.Duration) bool { return !slices.Contains(ids, id) })
	for _, id := range ids {
		if _, known := fd.excludedByStore[id]; !known {
			fd.excludedByStore[id] = fd.now
		}
	}

	for _, r := range fd.removals {
		fd.countStoreVote(r)
	}
}

// countStoreVote tells r whether the store excludes its target.
func (fd *failureDetector) countStoreVote(r *removal) {
	since, excluded := fd.excludedByStore[r.target]
	r.recordStoreVote(fd.params, since, excluded)
}

// onExclude handles another monitor's request to exclude a member, and returns the reply. This node agrees only if it has the same view,
// and accuses the target too.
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

// onExcluded records a peer's reply to this node's request.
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

// addOwnVote makes this node's own voter exclude the target, but only if that completes a majority. If the removal were abandoned, an
// earlier exclusion would leave a healthy member with one voter fewer for the rest of the view.
func (fd *failureDetector) addOwnVote(r *removal) {
	completesMajority := len(r.expiries())+1 >= Quorum(len(r.voters))
	if fd.lease.isVoter && completesMajority {
		fd.voter.Exclude(fd.view.Stamp, r.target)
	}

	r.recordReply(fd.params, fd.now, fd.self, Excluded{
		View: fd.view.Stamp, Target: r.target, Excluded: fd.voter.Excludes(r.target), Remaining: fd.voter.Remaining(fd.now, r.target),
	})
}

// hasEnoughAccusers reports whether another member accuses the target too, or there is no responsive monitor that could.
func (fd *failureDetector) hasEnoughAccusers(r *removal) bool {
	couldAccuse := func(p *peer) bool { return p.ID != r.target && fd.peers.responsive(p) }
	return r.hasSecondAccuser || !slices.ContainsFunc(fd.peers.monitors, couldAccuse)
}

// removable returns the targets whose leases have expired, so that they may be removed now.
//
// Members often fail together, as when they share a machine. It is faster to remove them all with one view, because a removal in the next
// view would first have to wait for a whole lease duration. So if more targets will be ready soon, removable returns none, for up to
// half a lease duration.
func (fd *failureDetector) removable() []string {
	var ready []string
	firstDue := maxTime // when the first of the ready targets became ready
	moreSoon := slices.ContainsFunc(fd.peers.others, fd.nearlySuspect)
	for _, r := range fd.removals {
		switch due := r.due(fd.params, fd.lease.sealed); {
		case due == maxTime || !fd.hasEnoughAccusers(r): // the vote is still open
			justBegun := fd.now-r.startedAt < fd.params.Renew
			moreSoon = moreSoon || justBegun
		case due <= fd.now: // its lease has expired
			ready = append(ready, r.target)
			firstDue = min(firstDue, due)
		case due <= fd.now+fd.params.Lease/2: // it will soon
			moreSoon = true
		}
	}

	canWait := fd.now-firstDue < fd.params.Lease/2
	if moreSoon && canWait {
		return nil
	}
	return ready
}

// nearlySuspect reports whether p is not being removed yet, but has been silent for so long that it may soon be.
func (fd *failureDetector) nearlySuspect(p *peer) bool {
	return fd.peers.silent(p) >= fd.params.twoRoundsMissed() && !fd.isRemoving(p.ID)
}

// whyAccused returns the reason for removing each target, which the new view records for operators.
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

// removalInProgress reports whether joins and graceful leaves must wait, because this node or another is removing a member. Their new view
// would clear the exclusions, and the removal would have to start over.
func (fd *failureDetector) removalInProgress() bool {
	askedRecently := fd.now-fd.lastAskedByPeer < fd.params.Renew
	if len(fd.removals) == 0 && len(fd.view.Excluded) == 0 && !askedRecently {
		return false
	}

	// A removal that never gets its majority must not block them forever. Each view therefore gives removals only the time that one
	// normally takes, counted from when this node got its lease. After that, only a removal that is certain to complete has priority.
	normalDuration := fd.params.Suspect + fd.params.Outlast(fd.params.Lease) + fd.params.Lease/2
	elapsed := fd.now - max(fd.lease.installedAt, fd.lease.gainedAt)
	isCertain := func(r *removal) bool { return r.due(fd.params, fd.lease.sealed) != maxTime && fd.hasEnoughAccusers(r) }
	return elapsed < normalDuration || slices.ContainsFunc(fd.removals, isCertain)
}
