package sealedview

import (
	"maps"
	"slices"
	"time"
)

// joiner is a node that has requested to join.
type joiner struct {
	Member
	since    time.Duration
	knocked  time.Duration
	answered time.Duration // when it last answered a Knock
	clashes  bool          // it disagrees with a member about a kind; the joiner detects and reports that itself
}

// ask makes a joining node read the store and knock on the monitors.
func (n *Node) ask() {
	if n.now < n.renewAt {
		return
	}
	n.renewAt = n.now + n.p.Renew
	n.record.wanted = true
	v := n.record.view
	if v == nil {
		return
	}
	for i := range v.Members[:min(len(v.Members), maxMonitors)] {
		n.do(Send{&v.Members[i], Knock{}})
	}
}

// knocked answers a Knock. A monitor reads the store if it does not recognize the sender.
// A drained member without a lease does not answer, so that it cannot stop a joiner from
// overriding an otherwise dead cluster.
func (n *Node) knocked(from *Member) bool {
	if n.leave == drained && !n.leasing {
		return false
	}
	n.do(Send{from, Answer{}})
	switch {
	case n.view == nil:
		n.record.wanted, n.overrideState.since = true, n.now
	case n.isMonitor && n.peers[from.ID] == nil && n.joiners[from.ID] == nil:
		n.record.wanted = true
	}
	return false
}

// updateJoiners updates the set of joiners from the join requests in the store.
func (n *Node) updateJoiners(announced []Member) {
	if !n.isMonitor {
		clear(n.joiners)
		return
	}
	present := make(map[string]bool, len(announced))
	for _, m := range announced {
		present[m.ID] = true
		if w := m.Was; n.view.Before.Epoch >= w.View.Epoch {
			n.hasMoved(w.ID) // the check above rules out a move to a fork
		}
		if n.joiners[m.ID] == nil && !n.view.Has(m.ID) {
			n.joiners[m.ID] = &joiner{Member: m, since: n.now, knocked: never, answered: never, clashes: clashes(&m, n.view.Members)}
		}
	}
	maps.DeleteFunc(n.joiners, func(id string, _ *joiner) bool { return !present[id] })
}

// admit adds a batch of joiners that are reachable in both directions. It defers to a
// pending removal, which admits them in the same view change. The oldest monitor acts
// first.
func (n *Node) admit() {
	if !n.isMonitor || len(n.joiners) == 0 || n.leave == drained && !n.leasing {
		return
	}
	staggerDelay, ready := n.staggerDelay(), false
	for _, id := range slices.Sorted(maps.Keys(n.joiners)) {
		j := n.joiners[id]
		if n.now-j.knocked >= n.p.Renew {
			j.knocked = n.now
			n.do(Send{&j.Member, Knock{}})
		}
		ready = ready || n.fits(j, len(n.view.Members)) && n.now-j.since >= n.p.Batch+staggerDelay
	}
	if ready && n.leasing && !n.removes() && n.mayWrite() {
		n.change(n.withJoiners(n.view.Members), nil)
	}
}

func (n *Node) reaches(j *joiner) bool { return n.now-j.answered < 2*n.p.Renew }

// fits reports whether j may be added to a view with that many members.
func (n *Node) fits(j *joiner, members int) bool {
	return n.reaches(j) && !j.clashes && members < maxMembers
}

func clashes(m *Member, members []Member) bool {
	return slices.ContainsFunc(members, func(o Member) bool { _, clash := m.Clash(&o); return clash })
}

// withJoiners returns members followed by the reachable joiners, up to maxMembers. It
// skips joiners that disagree about a kind's consistency.
func (n *Node) withJoiners(members []Member) []Member {
	members = slices.Clone(members)
	old := len(members)
	for _, id := range slices.Sorted(maps.Keys(n.joiners)) {
		if j := n.joiners[id]; n.fits(j, len(members)) && !clashes(&j.Member, members[old:]) {
			m := j.Member
			m.State, m.Was, m.Ended = Active, Past{}, nil
			members = append(members, m)
		}
	}
	return members
}

// news reports whether a watch notification contains anything new.
func (n *Node) news(e Seen) bool {
	if n.view == nil || e.View == nil || e.View.Nonce != n.view.Nonce {
		return true
	}
	return n.isMonitor && slices.ContainsFunc(e.Joiners, func(m Member) bool { return n.joiners[m.ID] == nil && !n.view.Has(m.ID) })
}
