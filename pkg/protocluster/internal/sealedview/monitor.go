package sealedview

import (
	"slices"
	"time"
)

// maxRemovals limits the number of concurrent removals.
const maxRemovals = 64

// detectFailures starts removing suspect members. The oldest monitor acts first, and the next
// one acts if nothing happens. If the store is a voter, the node need not wait for its
// own lease, because the store's grant to the target takes longer to expire anyway.
func (n *Node) detectFailures() {
	if !n.isMonitor || !n.leasing && !slices.Contains(n.lease.voters, StoreVoter) {
		return
	}
	wait := time.Duration(-1)
	for _, p := range n.others {
		if len(n.removals) >= maxRemovals || n.ended.ids[p.ID] || !n.accuses(p) || n.removing(p.ID) {
			continue
		}
		if wait < 0 {
			wait = n.staggerDelay()
		}
		since, excluded := n.excluded[p.ID]
		if n.overdue(p) < wait && !excluded {
			continue
		}
		r := newRemoval(n.view, p.ID, n.now)
		r.stored(n.p, since, excluded)
		n.removals = append(n.removals, r)
		n.asked, n.record.wanted = never, true
	}
}

// removes reports whether any node is about to remove a member. Less urgent view changes
// wait, because a new view would restart the removal. They wait indefinitely for a
// removal that is certain to complete, and otherwise only as long as a full removal takes
// in a new view, including failure detection.
func (n *Node) removes() bool {
	under := len(n.removals) > 0 || len(n.view.Excluded) > 0 || n.now-n.heardOf < n.p.Renew
	certain := func(r *removal) bool { return r.due(n.p, n.lease.sealed) != maxTime && n.seconded(r) }
	limit := n.p.Suspect + n.p.Outlast(n.p.Lease) + n.p.Lease/2
	return under && (n.now-max(n.made, n.gained) < limit || slices.ContainsFunc(n.removals, certain))
}

func (n *Node) removing(id string) bool {
	return slices.ContainsFunc(n.removals, func(r *removal) bool { return r.target == id })
}

// remove asks the voters to exclude the targets of pending removals, and writes the next
// view as soon as that is safe.
func (n *Node) remove() {
	n.removals = slices.DeleteFunc(n.removals, func(r *removal) bool {
		// Drop the removal if the target has recovered and can still get a lease.
		// Existing exclusions last until the next view.
		return !n.accuses(n.peers[r.target]) && !r.settled()
	})
	if len(n.removals) == 0 {
		return
	}
	for _, r := range n.removals {
		n.confirmBeforeExcluding(r)
	}
	if n.now-n.asked >= n.p.Renew/4 {
		n.asked = n.now
		n.askToExclude()
	}
	for _, r := range n.removals {
		if r.shown {
			n.excludeMyself(r)
		}
	}
	if targets := n.removable(); len(targets) > 0 && n.leasing && n.hearsMajority() && n.mayWrite() {
		n.change(n.withJoiners(n.view.without(targets...)), n.whyAccused(targets))
	}
}

// confirmBeforeExcluding confirms the view with the store before any voter is asked to exclude the
// target. If the store is down, the target cannot be removed, and the exclusion could not
// be undone either, since that also takes a new view.
func (n *Node) confirmBeforeExcluding(r *removal) {
	s := &n.record
	switch {
	case r.shown:
	case s.contact >= r.since && s.view != nil && s.view.Stamp == n.view.Stamp:
		r.shown, n.asked = true, never
	default:
		s.wanted = true
	}
}

// askToExclude sends Exclude requests to the monitors. They act as voters or, if the
// store votes, as second accusers.
func (n *Node) askToExclude() {
	for _, p := range n.monitors {
		for _, r := range n.removals {
			if p.ID != r.target && r.shown {
				n.do(Send{p.Member, Exclude{n.view.Stamp, r.target}})
			}
		}
	}
	n.askStore()
}

// askStore writes the targets' exclusions to the store, if the store is a voter.
func (n *Node) askStore() {
	excluded := n.view.Excluded
	if !slices.Contains(n.lease.voters, StoreVoter) || slices.Contains(excluded, n.config.Self.ID) || !n.mayWrite() {
		return
	}
	for _, r := range n.removals {
		if !slices.Contains(excluded, r.target) && n.seconded(r) && r.shown {
			excluded = append(slices.Clip(excluded), r.target)
		}
	}
	if len(excluded) > len(n.view.Excluded) {
		n.write(n.view.amended(n.nonce(), func(v *View) { v.Excluded = excluded }))
	}
}

// excludeMyself adds this voter's own exclusion, but only if it completes a majority.
// Otherwise it would merely make the target's lease more fragile.
func (n *Node) excludeMyself(r *removal) {
	self := n.config.Self.ID
	a := Excluded{View: n.view.Stamp, Target: r.target, Remaining: n.voter.Remaining(n.now, r.target)}
	if n.isVoter && len(r.times())+1 >= Quorum(len(r.voters)) {
		n.voter.Exclude(n.view.Stamp, r.target)
	}
	a.Excluded = n.voter.Excludes(r.target)
	r.answer(n.p, n.now, self, a)
}

// seconded reports whether the accusation has enough support: another member agrees, or
// no other monitor is responsive.
func (n *Node) seconded(r *removal) bool {
	return r.seconded || !slices.ContainsFunc(n.monitors, func(p *peer) bool {
		return p.ID != r.target && n.silent(p) < n.p.Suspect
	})
}

// removable returns the targets that may be removed now. It returns none if more targets
// will be ready soon, because a second view change would have to wait for another lease
// duration.
func (n *Node) removable() []string {
	var ready []string
	first, wait := maxTime, slices.ContainsFunc(n.others, n.nearlySuspect)
	for _, r := range n.removals {
		switch due := r.due(n.p, n.lease.sealed); {
		case due == maxTime || !n.seconded(r):
			wait = wait || n.now-r.since < n.p.Renew
		case due <= n.now:
			ready = append(ready, r.target)
			first = min(first, due)
		case due <= n.now+n.p.Lease/2:
			wait = true
		}
	}
	if wait && n.now-first < n.p.Lease/2 {
		return nil
	}
	return ready
}

// nearlySuspect reports whether p has missed enough renewals that it may soon be accused.
func (n *Node) nearlySuspect(p *peer) bool {
	return n.silent(p) >= 2*n.p.Renew+n.p.Renew/2 && !n.removing(p.ID)
}

// unlock writes a new view with the same members if leases cannot be obtained although a
// majority is responsive. Abandoned removals can leave exclusions behind, and only a new
// view clears them. This is safe because no member is replaced.
func (n *Node) unlock() {
	if !n.canRecover() {
		n.overrideState.recoverableSince = n.now
	}
	if n.leasing || !n.isMonitor {
		return
	}
	locked := n.now-max(n.served, n.overrideState.recoverableSince, n.grantable()) >= n.p.Lease+n.staggerDelay()
	if (locked || n.mayRepairRollback()) && n.mayWrite() {
		n.change(n.view.Members, nil)
	}
}

// grantable returns the earliest time at which the store could have granted a lease, in
// clusters that may need its grant. Until the store has settled, lacking a lease does not
// mean being locked out.
func (n *Node) grantable() time.Duration {
	if len(n.view.Members) <= 2 {
		return n.record.since + n.p.Outlast(n.p.Settle)
	}
	return never
}

// mayRepairRollback reports whether a new view, with an epoch above the lost ones, is all that is
// needed to trust the store again.
func (n *Node) mayRepairRollback() bool {
	return n.record.rolledBack && n.record.rolledBackTo == n.view.Stamp && n.lease.Sealed() && n.hearsMajority() &&
		n.settled(n.now-n.staggerDelay())
}

// change writes the next view, with the reasons for any removals, provided that the view
// is viable.
func (n *Node) change(members []Member, why map[string]string) {
	next := n.view.next(members, n.nonce(), n.millis())
	if next.Why = why; n.viable(next) {
		n.write(next)
	}
}

// whyAccused returns the removal reason for each target.
func (n *Node) whyAccused(targets []string) map[string]string {
	why := make(map[string]string, len(targets))
	for _, id := range targets {
		if why[id] = "it stopped responding"; n.silent(n.peers[id]) < n.p.Suspect {
			why[id] = "it was responding but could not get a lease"
		}
	}
	return why
}

// viable reports whether a majority of v's voters is responsive, so that leases can be
// granted in v.
func (n *Node) viable(v *View) bool {
	voters, heard := v.Voters(), 0
	for _, id := range voters {
		p, j := n.peers[id], n.joiners[id]
		if id == StoreVoter || id == n.config.Self.ID || p != nil && n.silent(p) < n.p.Suspect || j != nil && n.reaches(j) {
			heard++
		}
	}
	return len(v.Members) == 0 || heard >= Quorum(len(voters))
}
