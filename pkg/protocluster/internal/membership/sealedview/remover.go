package sealedview

import (
	"maps"
	"slices"
	"time"
)

// remover is the failure detector. It accuses peers, collects the voters' exclusions, and
// determines when the accused can safely be removed. The proposer then writes the view.
type remover struct {
	*env
	store *storeClient
	peers *peerTable
	lease *leaseKeeper
	voter *Voter

	doubt    time.Duration // the node was late, and suspects no peer until this time
	removals []*removal
	asked    time.Duration            // when this node last sent Exclude requests
	heardOf  time.Duration            // when this node last received one
	excluded map[string]time.Duration // members that the store excludes in this view, and when that was first seen
}

// maxRemovals limits the number of concurrent removals.
const maxRemovals = 64

// install abandons the removals of the previous view.
func (rm *remover) install() {
	rm.removals, rm.asked, rm.heardOf = nil, never, never
	rm.excluded = make(map[string]time.Duration)
}

// holdOff suspends accusations for a while, because this node was paused.
func (rm *remover) holdOff() { rm.doubt = rm.now + rm.p.doubt() }

// leaselessFor returns how long p has lacked a lease while this node has had one.
func (rm *remover) leaselessFor(p *peer) time.Duration {
	if !rm.lease.leasing {
		return 0
	}
	return rm.now - max(p.fit, rm.lease.gained)
}

// overdue returns how long p has been suspect, or a negative duration if it is not. A
// responsive peer that cannot get a lease is also suspect, since it either cannot receive
// or is stuck in a view that the store lost. The grace period allows a new member to wait
// for the store to settle. The removal delay overlaps with it, because their sum would
// outlast a request's default timeout.
func (rm *remover) overdue(p *peer) time.Duration {
	grace := rm.p.Outlast(rm.p.Settle) + 2*rm.p.Renew + rm.p.Suspect
	timeout := rm.p.Suspect + rm.p.RemovalDelay
	return max(rm.peers.silent(p)-timeout, rm.leaselessFor(p)-max(grace, timeout))
}

// accuses reports whether this node thinks that p should be removed. A node that was
// itself late, or that cannot hear a majority of the voters, accuses no one.
func (rm *remover) accuses(p *peer) bool {
	return rm.overdue(p) >= 0 && rm.now >= rm.doubt && rm.lease.hearsMajority()
}

// detectFailures starts removing suspect members. The oldest monitor acts first, and the next
// one acts if nothing happens. If the store is a voter, the node need not wait for its
// own lease, because the store's grant to the target takes longer to expire anyway.
func (rm *remover) detectFailures() {
	if !rm.peers.isMonitor || !rm.lease.leasing && !slices.Contains(rm.lease.voters, StoreVoter) {
		return
	}
	wait := time.Duration(-1)
	for _, p := range rm.peers.others {
		if len(rm.removals) >= maxRemovals || rm.peers.ended.ids[p.ID] || !rm.accuses(p) || rm.removing(p.ID) {
			continue
		}
		if wait < 0 {
			wait = rm.peers.staggerDelay()
		}
		since, excluded := rm.excluded[p.ID]
		if rm.overdue(p) < wait && !excluded {
			continue
		}
		r := newRemoval(rm.view, p.ID, rm.now)
		r.stored(rm.p, since, excluded)
		rm.removals = append(rm.removals, r)
		rm.asked, rm.store.wanted = never, true
	}
}

// inProgress reports whether any node is about to remove a member. Less urgent view changes
// wait, because a new view would restart the removal. They wait indefinitely for a
// removal that is certain to complete, and otherwise only as long as a full removal takes
// in a new view, including failure detection.
func (rm *remover) inProgress() bool {
	under := len(rm.removals) > 0 || len(rm.view.Excluded) > 0 || rm.now-rm.heardOf < rm.p.Renew
	certain := func(r *removal) bool { return r.due(rm.p, rm.lease.sealed) != maxTime && rm.seconded(r) }
	limit := rm.p.Suspect + rm.p.Outlast(rm.p.Lease) + rm.p.Lease/2
	return under && (rm.now-max(rm.lease.made, rm.lease.gained) < limit || slices.ContainsFunc(rm.removals, certain))
}

func (rm *remover) removing(id string) bool {
	return slices.ContainsFunc(rm.removals, func(r *removal) bool { return r.target == id })
}

// advance asks the voters to exclude the targets of pending removals, and returns the
// targets that may be removed now.
func (rm *remover) advance() []string {
	rm.removals = slices.DeleteFunc(rm.removals, func(r *removal) bool {
		// Drop the removal if the target has recovered and can still get a lease.
		// Existing exclusions last until the next view.
		return !rm.accuses(rm.peers.byID[r.target]) && !r.settled()
	})
	if len(rm.removals) == 0 {
		return nil
	}
	for _, r := range rm.removals {
		rm.confirmBeforeExcluding(r)
	}
	if rm.now-rm.asked >= rm.p.Renew/4 {
		rm.asked = rm.now
		rm.askToExclude()
	}
	for _, r := range rm.removals {
		if r.shown {
			rm.excludeMyself(r)
		}
	}
	return rm.removable()
}

// confirmBeforeExcluding confirms the view with the store before any voter is asked to exclude the
// target. If the store is down, the target cannot be removed, and the exclusion could not
// be undone either, since that also takes a new view.
func (rm *remover) confirmBeforeExcluding(r *removal) {
	switch {
	case r.shown:
	case rm.store.contact >= r.since && rm.store.stored != nil && rm.store.stored.Stamp == rm.view.Stamp:
		r.shown, rm.asked = true, never
	default:
		rm.store.wanted = true
	}
}

// askToExclude sends Exclude requests to the monitors. They act as voters or, if the
// store votes, as second accusers.
func (rm *remover) askToExclude() {
	for _, p := range rm.peers.monitors {
		for _, r := range rm.removals {
			if p.ID != r.target && r.shown {
				rm.do(Send{p.Member, Exclude{rm.view.Stamp, r.target}})
			}
		}
	}
	rm.askStore()
}

// askStore writes the targets' exclusions to the store, if the store is a voter.
func (rm *remover) askStore() {
	excluded := rm.view.Excluded
	if !slices.Contains(rm.lease.voters, StoreVoter) || slices.Contains(excluded, rm.self) || !rm.store.mayWrite() {
		return
	}
	for _, r := range rm.removals {
		if !slices.Contains(excluded, r.target) && rm.seconded(r) && r.shown {
			excluded = append(slices.Clip(excluded), r.target)
		}
	}
	if len(excluded) > len(rm.view.Excluded) {
		rm.store.write(rm.view.amended(rm.store.nonce(), func(v *View) { v.Excluded = excluded }))
	}
}

// excludeMyself adds this voter's own exclusion, but only if it completes a majority.
// Otherwise it would merely make the target's lease more fragile.
func (rm *remover) excludeMyself(r *removal) {
	a := Excluded{View: rm.view.Stamp, Target: r.target, Remaining: rm.voter.Remaining(rm.now, r.target)}
	if rm.lease.isVoter && len(r.times())+1 >= Quorum(len(r.voters)) {
		rm.voter.Exclude(rm.view.Stamp, r.target)
	}
	a.Excluded = rm.voter.Excludes(r.target)
	r.answer(rm.p, rm.now, rm.self, a)
}

// exclude returns the reply to an Exclude. This node acts as the second accuser, so it
// agrees only if it also suspects the target.
func (rm *remover) exclude(m Exclude) Excluded {
	a := Excluded{View: rm.view.Stamp, Target: m.Target}
	if m.View == rm.view.Stamp {
		rm.heardOf = rm.now
		if p := rm.peers.byID[m.Target]; p != nil && rm.accuses(p) {
			rm.voter.Exclude(m.View, m.Target)
		}
		a.Excluded = rm.voter.Excludes(m.Target)
	}
	a.Remaining = rm.voter.Remaining(rm.now, m.Target)
	return a
}

// answered records a peer's reply to an Exclude.
func (rm *remover) answered(from string, m Excluded) {
	for _, r := range rm.removals {
		if r.target == m.Target {
			r.seconded = r.seconded || m.Excluded && from != r.target
			r.answer(rm.p, rm.now, from, m)
		}
	}
}

// excludes records the members that the store excludes.
func (rm *remover) excludes(ids []string) {
	maps.DeleteFunc(rm.excluded, func(id string, _ time.Duration) bool { return !slices.Contains(ids, id) })
	for _, id := range ids {
		if _, known := rm.excluded[id]; !known {
			rm.excluded[id] = rm.now
		}
	}
	for _, r := range rm.removals {
		since, excluded := rm.excluded[r.target]
		r.stored(rm.p, since, excluded)
	}
}

// seconded reports whether the accusation has enough support: another member agrees, or
// no other monitor is responsive.
func (rm *remover) seconded(r *removal) bool {
	return r.seconded || !slices.ContainsFunc(rm.peers.monitors, func(p *peer) bool {
		return p.ID != r.target && rm.peers.responsive(p)
	})
}

// removable returns the targets that may be removed now. It returns none if more targets
// will be ready soon, because a second view change would have to wait for another lease
// duration.
func (rm *remover) removable() []string {
	var ready []string
	first, wait := maxTime, slices.ContainsFunc(rm.peers.others, rm.nearlySuspect)
	for _, r := range rm.removals {
		switch due := r.due(rm.p, rm.lease.sealed); {
		case due == maxTime || !rm.seconded(r):
			wait = wait || rm.now-r.since < rm.p.Renew
		case due <= rm.now:
			ready = append(ready, r.target)
			first = min(first, due)
		case due <= rm.now+rm.p.Lease/2:
			wait = true
		}
	}
	if wait && rm.now-first < rm.p.Lease/2 {
		return nil
	}
	return ready
}

// nearlySuspect reports whether p has missed enough renewals that it may soon be accused.
func (rm *remover) nearlySuspect(p *peer) bool {
	return rm.peers.silent(p) >= rm.p.twoRoundsMissed() && !rm.removing(p.ID)
}

// whyAccused returns the removal reason for each target.
func (rm *remover) whyAccused(targets []string) map[string]string {
	why := make(map[string]string, len(targets))
	for _, id := range targets {
		if why[id] = "it stopped responding"; rm.peers.responsive(rm.peers.byID[id]) {
			why[id] = "it was responding but could not get a lease"
		}
	}
	return why
}
