package sealedview

import (
	"maps"
	"slices"
	"time"
)

// failureDetector is the failure detector. It accuses peers, collects the voters' exclusions, and
// determines when the accused can safely be removed. The proposer then writes the view.
type failureDetector struct {
	*env
	store *storeClient
	peers *peerTable
	lease *leaseHolder
	voter *Voter

	postponedUntil  time.Duration // the node was late, and suspects no peer until this time
	removals        []*removal
	lastAsked       time.Duration            // when this node last sent Exclude requests
	lastRequest     time.Duration            // when this node last received one
	excludedByStore map[string]time.Duration // members that the store excludes in this view, and when that was first seen
}

// maxRemovals limits the number of concurrent removals.
const maxRemovals = 64

// install abandons the removals of the previous view.
func (fd *failureDetector) install() {
	fd.removals, fd.lastAsked, fd.lastRequest = nil, never, never
	fd.excludedByStore = make(map[string]time.Duration)
}

// postpone suspends accusations for a while, because this node was paused.
func (fd *failureDetector) postpone() { fd.postponedUntil = fd.now + fd.p.doubt() }

// leaselessFor returns how long p has lacked a lease while this node has had one.
func (fd *failureDetector) leaselessFor(p *peer) time.Duration {
	if !fd.lease.leasing {
		return 0
	}
	return fd.now - max(p.lastLeased, fd.lease.gainedAt)
}

// overdue returns how long p has been suspect, or a negative duration if it is not. A
// responsive peer that cannot get a lease is also suspect, since it either cannot receive
// or is stuck in a view that the store lost. The grace period allows a new member to wait
// for the store to settle. The removal delay overlaps with it, because their sum would
// outlast a request's default timeout.
func (fd *failureDetector) overdue(p *peer) time.Duration {
	grace := fd.p.Outlast(fd.p.Settle) + 2*fd.p.Renew + fd.p.Suspect
	timeout := fd.p.Suspect + fd.p.RemovalDelay
	return max(fd.peers.silent(p)-timeout, fd.leaselessFor(p)-max(grace, timeout))
}

// accuses reports whether this node thinks that p should be removed. A node that was
// itself late, or that cannot hear a majority of the voters, accuses no one.
func (fd *failureDetector) accuses(p *peer) bool {
	return fd.overdue(p) >= 0 && fd.now >= fd.postponedUntil && fd.lease.hearsMajority()
}

// detectFailures starts removing suspect members. The oldest monitor acts first, and the next
// one acts if nothing happens. If the store is a voter, the node need not wait for its
// own lease, because the store's grant to the target takes longer to expire anyway.
func (fd *failureDetector) detectFailures() {
	if !fd.peers.isMonitor || !fd.lease.leasing && !slices.Contains(fd.lease.voters, StoreVoter) {
		return
	}
	wait := time.Duration(-1)
	for _, p := range fd.peers.others {
		if len(fd.removals) >= maxRemovals || fd.peers.exits.ids[p.ID] || !fd.accuses(p) || fd.removing(p.ID) {
			continue
		}
		if wait < 0 {
			wait = fd.peers.staggerDelay()
		}
		since, excluded := fd.excludedByStore[p.ID]
		if fd.overdue(p) < wait && !excluded {
			continue
		}
		r := newRemoval(fd.view, p.ID, fd.now)
		r.recordStoreVote(fd.p, since, excluded)
		fd.removals = append(fd.removals, r)
		fd.lastAsked, fd.store.wanted = never, true
	}
}

// removalInProgress reports whether any node is about to remove a member. Less urgent view changes
// wait, because a new view would restart the removal. They wait indefinitely for a
// removal that is certain to complete, and otherwise only as long as a full removal takes
// in a new view, including failure detection.
func (fd *failureDetector) removalInProgress() bool {
	under := len(fd.removals) > 0 || len(fd.view.Excluded) > 0 || fd.now-fd.lastRequest < fd.p.Renew
	certain := func(r *removal) bool { return r.due(fd.p, fd.lease.sealed) != maxTime && fd.seconded(r) }
	limit := fd.p.Suspect + fd.p.Outlast(fd.p.Lease) + fd.p.Lease/2
	return under && (fd.now-max(fd.lease.installedAt, fd.lease.gainedAt) < limit || slices.ContainsFunc(fd.removals, certain))
}

func (fd *failureDetector) removing(id string) bool {
	return slices.ContainsFunc(fd.removals, func(r *removal) bool { return r.target == id })
}

// advance asks the voters to exclude the targets of pending removals, and returns the
// targets that may be removed now.
func (fd *failureDetector) advance() []string {
	fd.removals = slices.DeleteFunc(fd.removals, func(r *removal) bool {
		// Drop the removal if the target has recovered and can still get a lease.
		// Existing exclusions last until the next view.
		return !fd.accuses(fd.peers.byID[r.target]) && !r.complete()
	})
	if len(fd.removals) == 0 {
		return nil
	}
	for _, r := range fd.removals {
		fd.confirmBeforeExcluding(r)
	}
	if fd.now-fd.lastAsked >= fd.p.Renew/4 {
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
	switch {
	case r.viewConfirmed:
	case fd.store.contact >= r.since && fd.store.stored != nil && fd.store.stored.Stamp == fd.view.Stamp:
		r.viewConfirmed, fd.lastAsked = true, never
	default:
		fd.store.wanted = true
	}
}

// askToExclude sends Exclude requests to the monitors. They act as voters or, if the
// store votes, as second accusers.
func (fd *failureDetector) askToExclude() {
	for _, p := range fd.peers.monitors {
		for _, r := range fd.removals {
			if p.ID != r.target && r.viewConfirmed {
				fd.do(Send{p.Member, Exclude{fd.view.Stamp, r.target}})
			}
		}
	}
	fd.askStore()
}

// askStore writes the targets' exclusions to the store, if the store is a voter.
func (fd *failureDetector) askStore() {
	excluded := fd.view.Excluded
	if !slices.Contains(fd.lease.voters, StoreVoter) || slices.Contains(excluded, fd.self) || !fd.store.mayWrite() {
		return
	}
	for _, r := range fd.removals {
		if !slices.Contains(excluded, r.target) && fd.seconded(r) && r.viewConfirmed {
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
	a := Excluded{View: fd.view.Stamp, Target: r.target, Remaining: fd.voter.Remaining(fd.now, r.target)}
	if fd.lease.isVoter && len(r.expiries())+1 >= Quorum(len(r.voters)) {
		fd.voter.Exclude(fd.view.Stamp, r.target)
	}
	a.Excluded = fd.voter.Excludes(r.target)
	r.recordReply(fd.p, fd.now, fd.self, a)
}

// onExclude returns the reply to an Exclude. This node acts as the second accuser, so it
// agrees only if it also suspects the target.
func (fd *failureDetector) onExclude(m Exclude) Excluded {
	a := Excluded{View: fd.view.Stamp, Target: m.Target}
	if m.View == fd.view.Stamp {
		fd.lastRequest = fd.now
		if p := fd.peers.byID[m.Target]; p != nil && fd.accuses(p) {
			fd.voter.Exclude(m.View, m.Target)
		}
		a.Excluded = fd.voter.Excludes(m.Target)
	}
	a.Remaining = fd.voter.Remaining(fd.now, m.Target)
	return a
}

// onExcluded records a peer's reply to an Exclude.
func (fd *failureDetector) onExcluded(from string, m Excluded) {
	for _, r := range fd.removals {
		if r.target == m.Target {
			r.seconded = r.seconded || m.Excluded && from != r.target
			r.recordReply(fd.p, fd.now, from, m)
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
		r.recordStoreVote(fd.p, since, excluded)
	}
}

// seconded reports whether the accusation has enough support: another member agrees, or
// no other monitor is responsive.
func (fd *failureDetector) seconded(r *removal) bool {
	return r.seconded || !slices.ContainsFunc(fd.peers.monitors, func(p *peer) bool {
		return p.ID != r.target && fd.peers.responsive(p)
	})
}

// removable returns the targets that may be removed now. It returns none if more targets
// will be ready soon, because a second view change would have to wait for another lease
// duration.
func (fd *failureDetector) removable() []string {
	var ready []string
	first, wait := maxTime, slices.ContainsFunc(fd.peers.others, fd.nearlySuspect)
	for _, r := range fd.removals {
		switch due := r.due(fd.p, fd.lease.sealed); {
		case due == maxTime || !fd.seconded(r):
			wait = wait || fd.now-r.since < fd.p.Renew
		case due <= fd.now:
			ready = append(ready, r.target)
			first = min(first, due)
		case due <= fd.now+fd.p.Lease/2:
			wait = true
		}
	}
	if wait && fd.now-first < fd.p.Lease/2 {
		return nil
	}
	return ready
}

// nearlySuspect reports whether p has missed enough renewals that it may soon be accused.
func (fd *failureDetector) nearlySuspect(p *peer) bool {
	return fd.peers.silent(p) >= fd.p.twoRoundsMissed() && !fd.removing(p.ID)
}

// whyAccused returns the removal reason for each target.
func (fd *failureDetector) whyAccused(targets []string) map[string]string {
	why := make(map[string]string, len(targets))
	for _, id := range targets {
		if why[id] = "it stopped responding"; fd.peers.responsive(fd.peers.byID[id]) {
			why[id] = "it was responding but could not get a lease"
		}
	}
	return why
}
