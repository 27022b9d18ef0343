package sealedview

import (
	"maps"
	"slices"
	"time"
)

// joinQueue tracks the nodes that have requested to join, and which of them can be
// admitted. Only monitors add to it.
type joinQueue struct {
	*env
	peers *peerTable
	lease *leaseKeeper

	byID map[string]*joiner
}

// joiner is a node that has requested to join.
type joiner struct {
	Member
	since    time.Duration
	knocked  time.Duration
	answered time.Duration // when it last answered a Knock
	clashes  bool          // it disagrees with a member about a kind; the joiner detects and reports that itself
}

// install drops the joiners that a newly installed view has admitted, and checks the
// others against its members.
func (q *joinQueue) install() {
	maps.DeleteFunc(q.byID, func(id string, _ *joiner) bool { return q.view.Has(id) })
	for _, j := range q.byID {
		j.clashes = clashes(&j.Member, q.view.Members)
	}
}

// update updates the set of joiners from the join requests in the store.
func (q *joinQueue) update(announced []Member) {
	if !q.peers.isMonitor {
		clear(q.byID)
		return
	}
	present := make(map[string]bool, len(announced))
	for _, m := range announced {
		present[m.ID] = true
		if w := m.Was; q.view.Before.Epoch >= w.View.Epoch {
			q.lease.hasMoved(w.ID) // the check above rules out a move to a fork
		}
		if q.byID[m.ID] == nil && !q.view.Has(m.ID) {
			q.byID[m.ID] = &joiner{Member: m, since: q.now, knocked: never, answered: never, clashes: clashes(&m, q.view.Members)}
		}
	}
	maps.DeleteFunc(q.byID, func(id string, _ *joiner) bool { return !present[id] })
}

// hasNew reports whether a monitor has yet to read any of the announced join requests.
func (q *joinQueue) hasNew(announced []Member) bool {
	return q.peers.isMonitor && slices.ContainsFunc(announced, func(m Member) bool { return q.byID[m.ID] == nil && !q.view.Has(m.ID) })
}

// probe knocks on the joiners, and reports whether a batch of them is ready to be admitted.
func (q *joinQueue) probe() bool {
	staggerDelay, ready := q.peers.staggerDelay(), false
	for _, id := range slices.Sorted(maps.Keys(q.byID)) {
		j := q.byID[id]
		if q.now-j.knocked >= q.p.Renew {
			j.knocked = q.now
			q.do(Send{&j.Member, Knock{}})
		}
		ready = ready || q.fits(j, len(q.view.Members)) && q.now-j.since >= q.p.Batch+staggerDelay
	}
	return ready
}

func (q *joinQueue) reaches(j *joiner) bool { return q.now-j.answered < 2*q.p.Renew }

// fits reports whether j may be added to a view with that many members.
func (q *joinQueue) fits(j *joiner, members int) bool {
	return q.reaches(j) && !j.clashes && members < maxMembers
}

func clashes(m *Member, members []Member) bool {
	return slices.ContainsFunc(members, func(o Member) bool { _, clash := m.Clash(&o); return clash })
}

// appendTo returns members followed by the reachable joiners, up to maxMembers. It
// skips joiners that disagree about a kind's consistency.
func (q *joinQueue) appendTo(members []Member) []Member {
	members = slices.Clone(members)
	old := len(members)
	for _, id := range slices.Sorted(maps.Keys(q.byID)) {
		if j := q.byID[id]; q.fits(j, len(members)) && !clashes(&j.Member, members[old:]) {
			m := j.Member
			m.State, m.Was, m.Ended = Active, Past{}, nil
			members = append(members, m)
		}
	}
	return members
}
