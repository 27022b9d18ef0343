package planning

import (
	"container/list"
	"time"
)

// This file holds the calls that a Planner has read from the stored queue of a limited method. Each receiver belongs to a group,
// such as a tenant, and the groups are served in rotation. A call is taken from its group while it has an offer, and is then either
// put back or removed.

const (
	// A queue with groups keeps up to totalInMemory available calls in memory, but between minPerGroup and maxPerGroup for each group.
	totalInMemory = 20_000
	minPerGroup   = 16
	maxPerGroup   = 2048
	// maxEntries limits the memory for the calls that are passed over. The calls behind so many have to wait.
	maxEntries = 500_000
)

// A queue is what a planner knows of the stored queue. Without groups, that is its front. With groups, it is the first calls of each
// group. The store doesn't know the groups, so the planner finds them by reading each call once; see reads.go.
type queue struct {
	groupOf func(receiver string) string // nil if there are no groups

	entries       map[string]*entry // by ID
	departed      map[string]*entry // the calls that have left the queue, by ID, until an audit (a second read of the queue) confirms that
	groups        map[string]*group // those that have entries or are incomplete, by name
	incomplete    map[*group]bool   // the groups of which some calls have been read, but did not fit in memory
	rotation      list.List         // the groups that may have an available call, in the order in which they are served
	lastReadOrder int               // the last entry.readOrder

	readState
}

// An entry is a call that a planner knows.
type entry struct {
	Call

	group       *group
	readOrder   int  // counts the calls that have been read before it
	taken       bool // it is not among its group's waiting calls
	seenInAudit int  // the number of the last audit during which it was read, or left the queue

	offeredAt      time.Time // when it last had an offer
	failures       int       // consecutive offers after which it was still queued, for another reason than a lack of room
	needsProbe     bool      // its receiver did not take up the last offer
	wasInterrupted bool      // its last attempt was interrupted
	lateAnswers    int       // the offers for which its receiver came too late; a very long one counts twice
}

// A group holds the entries of the receivers with the same group name.
type group struct {
	name            string
	waiting         callOrder
	size            int           // its entries, including the taken ones
	rotationElement *list.Element // in queue.rotation, or nil
	expiredOffers   int           // how many have gone unanswered since one was last taken up
	reservations    reservationBudget

	knownUntil time.Time // if it is incomplete, its calls that were queued before this are known
	refillPage int       // the page size of the next read for more of its calls
}

func newQueue(groupOf func(receiver string) string, now time.Time) *queue {
	return &queue{groupOf: groupOf, entries: make(map[string]*entry), departed: make(map[string]*entry), groups: make(map[string]*group),
		incomplete: make(map[*group]bool), polledAt: now, auditBeganAt: now}
}

// mayHaveMore reports whether there may be a call that has been neither taken nor passed over.
func (q *queue) mayHaveMore() bool { return !q.atEnd || q.hasMissed() || q.rotation.Len() > 0 }

func (q *queue) isEmpty() bool { return len(q.groups) == 0 && q.atEnd && !q.hasMissed() }

func (q *queue) isFull() bool { return len(q.entries) >= maxEntries }

// firstReadyGroup returns the first group in the rotation that has room, and either an available call or more to read. It returns nil
// if there is none.
func (q *queue) firstReadyGroup(hasRoom, available func(name string) bool) *group {
	for element := q.rotation.Front(); element != nil; {
		g := element.Value.(*group)
		element = element.Next()
		if !hasRoom(g.name) {
			continue
		}
		q.takenOrSkipped += g.waiting.skipUnavailable(available)
		canReadMore := q.incomplete[g] && !q.isFull()
		if !g.waiting.empty() || canReadMore {
			return g
		}
		q.removeFromRotation(g)
	}
	return nil
}

// addToRotation makes sure that g is in the rotation.
func (q *queue) addToRotation(g *group) {
	if g.rotationElement == nil {
		g.rotationElement = q.rotation.PushBack(g)
	}
}

func (q *queue) removeFromRotation(g *group) {
	if g.rotationElement != nil {
		q.rotation.Remove(g.rotationElement)
		g.rotationElement = nil
	}
}

// moveToBack moves g to the back of the rotation, or takes it out if it has no calls left.
func (q *queue) moveToBack(g *group) {
	if g.waiting.empty() && !q.incomplete[g] {
		q.removeFromRotation(g)
	} else {
		q.rotation.MoveToBack(g.rotationElement)
	}
}

// take removes the first call that is waiting in g. It must then be passed to putBack or remove.
func (q *queue) take(g *group) *entry {
	e := g.waiting.take()
	e.taken = true
	q.takenOrSkipped++
	return e
}

// putBack puts a call back at its position, and moves its group to the front of the rotation.
func (q *queue) putBack(e *entry) {
	e.taken = false
	e.group.waiting.add(e)
	q.addToRotation(e.group)
	q.rotation.MoveToFront(e.group.rotationElement)
}

// restoreReceiver makes the calls of a receiver eligible again, after firstReadyGroup has passed them over.
func (q *queue) restoreReceiver(name, receiver string) {
	if g := q.groups[name]; g != nil && g.waiting.restore(receiver) {
		q.addToRotation(g)
	}
}

// groupFor returns the group of a receiver. Unless it gets an entry or becomes incomplete, it must be passed to deleteIfEmpty.
func (q *queue) groupFor(receiver string) *group {
	name := ""
	if q.groupOf != nil {
		name = q.groupOf(receiver)
	}
	if q.groups[name] == nil {
		q.groups[name] = &group{name: name}
	}
	return q.groups[name]
}

// maxInMemory returns the number of available calls that a group may have in memory.
func (q *queue) maxInMemory() int {
	if q.groupOf == nil {
		return maxEntries
	}
	return min(max(totalInMemory/max(len(q.groups), 1), minPerGroup), maxPerGroup)
}

// add makes c an entry of g.
func (q *queue) add(g *group, c Call) *entry {
	q.lastReadOrder++
	g.size++
	e := &entry{Call: c, group: g, readOrder: q.lastReadOrder, seenInAudit: q.audits}
	q.entries[c.ID] = e
	return e
}

// remove records that a call which has been taken has left the queue.
func (q *queue) remove(e *entry) {
	q.forget(e)
	e.seenInAudit = q.audits
	q.departed[e.ID] = e
	q.departures++
}

// forget deletes an entry. It doesn't take it out of its group's waiting calls.
func (q *queue) forget(e *entry) {
	delete(q.entries, e.ID)
	e.group.size--
	q.deleteIfEmpty(e.group)
}

// deleteIfEmpty deletes g if it has no calls.
func (q *queue) deleteIfEmpty(g *group) {
	if g.size == 0 && !q.incomplete[g] {
		q.removeFromRotation(g)
		delete(q.groups, g.name)
	}
}

// prune forgets the entries that are not taken and are gone, and rebuilds each group's waiting calls.
func (q *queue) prune(gone func(*entry) bool) {
	for _, g := range q.groups {
		g.waiting = callOrder{}
	}

	for _, e := range q.entries {
		switch {
		case e.taken: // the answer to its offer decides
		case gone(e):
			q.forget(e)
		default:
			e.group.waiting.add(e)
			q.addToRotation(e.group)
		}
	}
	for g := range q.incomplete {
		q.addToRotation(g)
	}
}
