package sealedview

import (
	"slices"
	"time"
)

// ended tracks the members whose processes have provably exited. Such a member can never
// serve or grant again, so there is no need to wait for it.
type ended struct {
	ids   map[string]bool
	news  time.Duration // when an ID was last added
	asked time.Duration // when the host was last asked
}

// recordExited records exited members, ignoring IDs that are irrelevant to the installed and
// stored views.
func (n *Node) recordExited(ids []string) {
	matters := func(v *View, id string) bool { return v != nil && v.concerns(id) }
	for _, id := range ids {
		if id != n.config.Self.ID && !n.ended.ids[id] && (matters(n.view, id) || matters(n.record.view, id)) {
			n.ended.ids[id], n.ended.news = true, n.now
		}
	}
}

// concerns reports whether id is a member of v or counts toward sealing it.
func (v *View) concerns(id string) bool { return v.Has(id) || slices.Contains(v.Previous, id) }

// haveMoved counts exited voters of the previous view toward sealing the installed view.
// Such a voter might have moved to a fork instead, so the store must be settled first: by
// then it would show the fork, or the fork's members would have restored it.
func (n *Node) haveMoved() {
	if n.lease.Sealed() || len(n.ended.ids) == 0 || !n.undisputed() || !n.settled(n.now) {
		return
	}
	for _, id := range n.view.Previous {
		if n.ended.ids[id] {
			n.hasMoved(id)
		}
	}
}

// undisputed reports whether the store holds the installed view and is not known to have
// lost any writes.
func (n *Node) undisputed() bool {
	v := n.record.view
	return v != nil && v.Stamp == n.view.Stamp && !n.record.rolledBack && n.lease.doubt == maxTime
}

// inquire asks the host whether members have exited. A joining node asks about every
// member of the stored view, and a member asks about silent peers. Non-monitors do not
// exchange messages with each other, so they ask only when a monitor is silent.
func (n *Node) inquire() {
	if n.now-n.ended.asked < n.p.Renew {
		return
	}
	var missing []*Member
	ask := func(m *Member) {
		if m.Process != "" && !n.ended.ids[m.ID] {
			missing = append(missing, m)
		}
	}
	switch v := n.record.view; {
	case n.view != nil:
		gone := func(p *peer) bool { return n.silent(p) >= 2*n.p.Renew }
		those := n.others
		if !n.isMonitor && !slices.ContainsFunc(n.monitors, gone) {
			those = nil
		}
		for _, p := range those {
			if gone(p) {
				ask(p.Member)
			}
		}
	case v != nil:
		for i := range v.Members {
			ask(&v.Members[i])
		}
	}
	if len(missing) > 0 {
		n.ended.asked = n.now
		n.do(Inquire{missing})
	}
}

// removeExited removes exited members from the view. Like a graceful leave, this needs neither
// exclusion by the voters nor a wait for leases to expire.
func (n *Node) removeExited() {
	if len(n.ended.ids) == 0 || !n.leasing || !n.isMonitor || n.now-n.ended.news < n.staggerDelay() || !n.mayWrite() {
		return
	}
	if gone := n.dead(); len(gone) > 0 {
		n.change(n.withJoiners(n.view.without(gone...)), whyEach(gone, "its process exited"))
	}
}

// dead returns the members of the installed view that have exited.
func (n *Node) dead() []string {
	if len(n.ended.ids) == 0 {
		return nil // the common case
	}
	var gone []string
	for _, p := range n.others {
		if n.ended.ids[p.ID] {
			gone = append(gone, p.ID)
		}
	}
	return gone
}

// unopposed reports whether an override can skip waiting for view confirmations to
// expire. Every member that would be dropped must have exited, and so must a majority of
// the voters, so that no lease can be granted in this view. The view must be sealed, and
// the store must be settled, which gives other members time to restore any lost writes.
func (n *Node) unopposed() bool {
	v := n.record.view
	if v == nil || len(n.ended.ids) == 0 || !n.settled(n.now) {
		return false
	}
	alive := func(id string) bool { return !n.ended.ids[id] }
	if n.view == nil {
		return !slices.ContainsFunc(v.Members, func(m Member) bool { return alive(m.ID) }) || !n.p.keeps(allEnded)
	}
	if !n.undisputed() || !n.lease.Sealed() {
		return false
	}
	voters := v.Voters()
	left := slices.ContainsFunc(n.others, func(p *peer) bool { return alive(p.ID) && n.silent(p) >= n.p.Suspect })
	voting := len(slices.DeleteFunc(voters, func(id string) bool { return !alive(id) }))
	return (!left || !n.p.keeps(allEnded)) && voting < Quorum(len(v.Voters()))
}

// whyEach maps every ID to the same removal reason.
func whyEach(ids []string, reason string) map[string]string {
	why := make(map[string]string, len(ids))
	for _, id := range ids {
		why[id] = reason
	}
	return why
}
