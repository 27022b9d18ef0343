package dispatch

import (
	"container/list"
	"time"
)

const (
	// A queue with groups keeps up to totalKept available calls in memory, but between minKept and maxKept for each group.
	totalKept, minKept, maxKept = 20_000, 16, 2048
	// maxKnown limits the memory for the calls that are passed over. The calls behind so many have to wait.
	maxKnown = 500_000
)

// A queue is what a lane knows of the stored queue. Without groups, that is its front. With groups, it is the first calls of each
// group. The store doesn't know the groups, so the lane finds them by reading each call once; see reads.go.
type queue struct {
	groupOf func(receiver string) string // nil if there are no groups

	entries  map[string]*entry // by ID
	departed map[string]*entry // the calls that have left the queue and may not have been audited since, by ID
	groups   map[string]*group // those that have entries or are partial, by name
	partial  map[*group]bool   // the groups with calls before the horizon that are not entries
	ring     list.List         // the groups that may have an available call, in the order of their turns
	lastRank int               // the last entry.rank

	reads
}

// An entry is a call that a lane knows.
type entry struct {
	Call

	group *group
	rank  int  // counts the calls that have been read before it
	taken bool // it is not in its group's line
	audit int  // the number of the last audit during which it was read, or left the queue

	invited  time.Time // when it last had a turn
	setbacks int       // consecutive turns after which it was still queued, for another reason than a lack of room
	failed   bool      // its receiver did not take the last turn
	moving   bool      // its last attempt was interrupted
	misses   int       // the turns for which its receiver came too late; a very long one counts twice
}

// A group holds the entries of the receivers with the same group name.
type group struct {
	name         string
	line         line
	size         int           // its entries, including the taken ones
	ringElement  *list.Element // in queue.ring, or nil
	expiredTurns int           // of its invitations, since one of them was last taken up
	budget       budget

	knownUntil time.Time // if it is partial, its calls that were queued before this are known
	refillPage int       // the page of its next refill
}

func newQueue(groupOf func(receiver string) string, now time.Time) *queue {
	return &queue{groupOf: groupOf, entries: make(map[string]*entry), departed: make(map[string]*entry), groups: make(map[string]*group),
		partial: make(map[*group]bool), polledAt: now, auditBeganAt: now}
}

// mayHaveMore reports whether there may be a call that has been neither taken nor passed over.
func (q *queue) mayHaveMore() bool { return !q.atEnd || q.hasMissed() || q.ring.Len() > 0 }

func (q *queue) isEmpty() bool { return len(q.groups) == 0 && q.atEnd && !q.hasMissed() }

func (q *queue) isFull() bool { return len(q.entries) >= maxKnown }

// first returns the first group in the ring that has room, and either an available call or more to read. It returns nil if there is none.
func (q *queue) first(hasRoom, available func(name string) bool) *group {
	for seat := q.ring.Front(); seat != nil; {
		g := seat.Value.(*group)
		seat = seat.Next()
		if !hasRoom(g.name) {
			continue
		}
		q.takenOrPassed += g.line.passOver(available)
		if !g.line.empty() || q.partial[g] && !q.isFull() {
			return g
		}
		q.removeFromRing(g)
	}
	return nil
}

// addToRing makes sure that g is in the ring.
func (q *queue) addToRing(g *group) {
	if g.ringElement == nil {
		g.ringElement = q.ring.PushBack(g)
	}
}

func (q *queue) removeFromRing(g *group) {
	if g.ringElement != nil {
		q.ring.Remove(g.ringElement)
		g.ringElement = nil
	}
}

// endTurnOf ends the turn of g.
func (q *queue) endTurnOf(g *group) {
	if g.line.empty() && !q.partial[g] {
		q.removeFromRing(g)
	} else {
		q.ring.MoveToBack(g.ringElement)
	}
}

// take removes the first call from the line of g. It must then be passed to putFirst or remove.
func (q *queue) take(g *group) *entry {
	e := g.line.take()
	e.taken = true
	q.takenOrPassed++
	return e
}

// putFirst puts a call back in its place, and gives its group the next turn.
func (q *queue) putFirst(e *entry) {
	e.taken = false
	e.group.line.add(e)
	q.addToRing(e.group)
	q.ring.MoveToFront(e.group.ringElement)
}

// recall makes the calls of a receiver eligible again, after first has passed them over.
func (q *queue) recall(name, receiver string) {
	if g := q.groups[name]; g != nil && g.line.recall(receiver) {
		q.addToRing(g)
	}
}

// groupFor returns the group of a receiver. Unless it gets an entry or becomes partial, it must be passed to deleteIfEmpty.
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
		return maxKnown
	}
	return min(max(totalKept/max(len(q.groups), 1), minKept), maxKept)
}

// add makes c an entry of g.
func (q *queue) add(g *group, c Call) *entry {
	q.lastRank++
	g.size++
	e := &entry{Call: c, group: g, rank: q.lastRank, audit: q.audits}
	q.entries[c.ID] = e
	return e
}

// remove records that a call which has been taken has left the queue.
func (q *queue) remove(e *entry) {
	q.forget(e)
	e.audit = q.audits
	q.departed[e.ID] = e
	q.departures++
}

// forget deletes an entry. It doesn't take it out of its line.
func (q *queue) forget(e *entry) {
	delete(q.entries, e.ID)
	e.group.size--
	q.deleteIfEmpty(e.group)
}

// deleteIfEmpty deletes g if it has no calls.
func (q *queue) deleteIfEmpty(g *group) {
	if g.size == 0 && !q.partial[g] {
		q.removeFromRing(g)
		delete(q.groups, g.name)
	}
}

// prune forgets the entries that are not taken and are gone, and rebuilds the lines.
func (q *queue) prune(gone func(*entry) bool) {
	for _, g := range q.groups {
		g.line = line{}
	}

	for _, e := range q.entries {
		switch {
		case e.taken:
		case gone(e):
			q.forget(e)
		default:
			e.group.line.add(e)
			q.addToRing(e.group)
		}
	}
	for g := range q.partial {
		q.addToRing(g)
	}
}
