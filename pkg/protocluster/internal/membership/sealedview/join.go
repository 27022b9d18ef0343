package sealedview

import (
	"maps"
	"slices"
	"time"
)

// joinQueue tracks the nodes that have requested to join, and which of them can be
// admitted. Only monitors add to it.
//
// Joiners are normally admitted in batches, and along with removals. Once the store has rejected
// a view as too large, they are admitted one at a time, in view changes of their own, until
// none of the rejected joiners is left.
type joinQueue struct {
	*env
	peers *peerTable
	lease *leaseHolder

	byID    map[string]*joiner
	retryAt time.Duration // while the view is full, the earliest time for the next admission
}

// joiner is a node that has requested to join.
type joiner struct {
	Member
	since      time.Duration
	pingedAt   time.Duration
	answeredAt time.Duration // when it last answered a Ping
	rejectedAt time.Duration // when a view that included it was last too large for the store
	clashes    bool          // it disagrees with a member about a kind; the joiner detects and reports that itself
}

// admitted returns j's entry in a view.
func (j *joiner) admitted() Member {
	m := j.Member
	m.State, m.Was, m.Ended = Active, Past{}, nil
	return m
}

// install drops the joiners that a newly installed view has admitted, and checks the
// others against its members.
func (q *joinQueue) install() {
	q.retryAt = q.now + q.params.Batch // the new view may have room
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
		if m.Was.seals(q.view) {
			q.lease.recordMoved(m.Was.ID)
		}
		if q.byID[m.ID] == nil && !q.view.Has(m.ID) {
			q.byID[m.ID] = &joiner{
				Member: m, since: q.now, pingedAt: never, answeredAt: never, rejectedAt: never, clashes: clashes(&m, q.view.Members),
			}
		}
	}
	maps.DeleteFunc(q.byID, func(id string, _ *joiner) bool { return !present[id] })
}

// hasNew reports whether a monitor has yet to read any of the announced join requests.
func (q *joinQueue) hasNew(announced []Member) bool {
	return q.peers.isMonitor && slices.ContainsFunc(announced, func(m Member) bool { return q.byID[m.ID] == nil && !q.view.Has(m.ID) })
}

// hasAddress reports whether a joiner answers at address.
func (q *joinQueue) hasAddress(address string) bool {
	for _, j := range q.byID {
		if j.Address == address && q.reaches(j) {
			return true
		}
	}
	return false
}

// pingJoiners pings the joiners, and reports whether a batch of them is ready to be admitted.
func (q *joinQueue) pingJoiners() bool {
	staggerDelay := q.peers.staggerDelay()
	ready := false
	for _, id := range slices.Sorted(maps.Keys(q.byID)) {
		j := q.byID[id]
		if q.now-j.pingedAt >= q.params.Renew {
			j.pingedAt = q.now
			q.emit(Send{&j.Member, Ping{}})
		}
		ready = ready || q.fits(j, len(q.view.Members)) && q.now-j.since >= q.params.Batch+staggerDelay
	}
	return ready
}

func (q *joinQueue) reaches(j *joiner) bool { return q.now-j.answeredAt < 2*q.params.Renew }

// fits reports whether j may be added to a view with that many members.
func (q *joinQueue) fits(j *joiner, members int) bool {
	return q.reaches(j) && !j.clashes && members < maxMembers
}

func clashes(m *Member, members []Member) bool {
	return slices.ContainsFunc(members, func(o Member) bool { _, clash := m.Clash(&o); return clash })
}

// appendTo returns members followed by the reachable joiners, up to maxMembers. It
// skips joiners that disagree about a kind's consistency, and adds none if the view is full.
func (q *joinQueue) appendTo(members []Member) []Member {
	members = slices.Clone(members)
	if q.full() {
		return members
	}
	old := len(members)
	for _, id := range slices.Sorted(maps.Keys(q.byID)) {
		if j := q.byID[id]; q.fits(j, len(members)) && !clashes(&j.Member, members[old:]) {
			members = append(members, j.admitted())
		}
	}
	return members
}

// recordTooLarge records that the store has rejected v because of its size.
func (q *joinQueue) recordTooLarge(v *View) {
	if q.full() { // otherwise v added a batch, part of which may fit
		q.retryAt = q.now + q.params.Lease
	}
	for i := range v.Members {
		if j := q.byID[v.Members[i].ID]; j != nil {
			j.rejectedAt = q.now
		}
	}
}

// full reports whether a joiner for which the store had no room is still waiting.
func (q *joinQueue) full() bool {
	for _, j := range q.byID {
		if j.rejectedAt != never {
			return true
		}
	}
	return false
}

// nextInTurn returns the joiner to add to a full view, or nil if none is due. The joiners take
// turns, so that a large one cannot keep out a smaller one.
func (q *joinQueue) nextInTurn() *joiner {
	if q.now < q.retryAt+q.peers.staggerDelay() {
		return nil
	}
	var next *joiner
	for _, id := range slices.Sorted(maps.Keys(q.byID)) {
		j := q.byID[id]
		waitedLonger := next == nil || j.rejectedAt < next.rejectedAt
		if waitedLonger && q.fits(j, len(q.view.Members)) {
			next = j
		}
	}
	return next
}
