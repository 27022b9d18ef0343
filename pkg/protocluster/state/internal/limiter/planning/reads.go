package planning

import (
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

// This file decides which part of a method's stored queue to read next, and merges the result into the calls in memory (queue.go).
// The stored queue is ordered by the time at which each call joined it, so a position in it is a time. readPurpose lists the four
// reasons to read.

const (
	// A read aims to find as many new calls as have been taken or passed over since the last, but between minPage and maxPage.
	// One that looks for groups, or audits, has pages of scanPage.
	minPage  = 8
	maxPage  = 256
	scanPage = 1024
	// Members report the calls that they queue. In case a report is lost, a planner reads the end of the queue every idlePoll while it has
	// room and nothing to offer, and otherwise every busyPoll if there are groups.
	idlePoll = 250 * time.Millisecond
	busyPoll = time.Second
	// scanGap is the time between two reads of the end that only look for groups, so that each serves several calls.
	scanGap = 20 * time.Millisecond
	// visibleWithin is how long after its Queued time a call is expected to be visible. A later one is found by an audit.
	visibleWithin = time.Second
	// An audit reads the known part of the queue again, which reveals canceled calls and lets the store delete the queue entries that have
	// ended. It happens at most every auditEvery. It may read auditReadsPerDeparture calls for each that has left, or else one per
	// auditPerCall.
	auditEvery             = 2 * time.Second
	auditPerCall           = 200 * time.Millisecond
	auditReadsPerDeparture = 4
	// maxMissed limits the reports that wait for a read. An audit makes up for the others.
	maxMissed = 1000
)

// A readPurpose is the reason for a read.
type readPurpose uint8

const (
	readNew    readPurpose = iota // find the calls after the known ones
	readMissed                    // find a call that has joined the queue among the known ones
	readGroup                     // find more calls of a group whose calls did not all fit in memory
	readAudit                     // read the known calls again, to find those that have been canceled
)

// readState is the part of a queue that decides what to read.
type readState struct {
	horizon        time.Time   // the latest Queued time that has been reached
	newFrom        time.Time   // where the next readNew begins
	atEnd          bool        // the last readNew has reached the end of the queue, and no call has been reported since
	everAtEnd      bool        // some readNew has
	missed         []time.Time // the positions before newFrom at which members have reported new calls, in order
	polledAt       time.Time   // when the last poll began
	readNewAt      time.Time   // when the last readNew ended
	reachedEndAt   time.Time   // when a readNew last reached the end
	takenOrSkipped int         // calls taken or passed over since the last readNew
	rereadCalls    int         // calls that the last read has returned although they were not after its From

	audits        int       // the number of the current or last audit
	auditing      bool      // one is in progress
	auditFrom     time.Time // where it continues
	auditBeganAt  time.Time // when it began
	auditedCalls  int       // the calls that it has read
	departures    int       // the calls that have left the queue since it began
	droppedReport bool      // a report has been dropped since then; see maxMissed
}

func (r *readState) hasMissed() bool { return len(r.missed) > 0 }

// noteQueued records that a call has joined the queue with the given time.
func (r *readState) noteQueued(at time.Time) {
	switch i, known := slices.BinarySearchFunc(r.missed, at, time.Time.Compare); {
	case !at.Before(r.newFrom):
		r.atEnd = false
	case known: // it has been reported before
	case len(r.missed) < maxMissed:
		r.missed = slices.Insert(r.missed, i, at)
	default:
		r.droppedReport = true
	}
}

// rewindForPoll makes the next readNew find the calls that have been queued since the last poll.
func (r *readState) rewindForPoll(now time.Time) {
	if r.atEnd {
		r.newFrom = r.polledAt.Add(-visibleWithin)
		r.polledAt = now
		r.atEnd = false
	}
}

// planRead returns the next read, and when it is due. The argument canOffer reports whether the limit has room now, and next is
// the group that would be served, if any.
func (q *queue) planRead(now time.Time, canOffer bool, next *group) (_ Read, dueAt time.Time) {
	read := func(p readPurpose, from time.Time, page int) Read { // a store may return only half
		return Read{From: from, Limit: 2 * (q.rereadCalls + page), purpose: p, group: next}
	}

	switch {
	case canOffer && q.hasMissed():
		return read(readMissed, q.missed[0], minPage), now
	case next != nil && next.waiting.empty():
		return read(readGroup, next.knownUntil, max(next.refillPage, q.maxInMemory())), now
	}

	idle := canOffer && next == nil
	dueAt = q.readNewDueAt(now, idle)
	if !dueAt.After(now) {
		q.rewindForPoll(now)
		if q.groupOf != nil {
			return read(readNew, q.newFrom, scanPage), now
		}
		page := q.takenOrSkipped
		if now.Sub(q.readNewAt) > auditEvery { // a slow planner needs few entries, and audits them all
			page /= 4
		}
		return read(readNew, q.newFrom, min(max(page, minPage), maxPage)), now
	}

	if !canOffer {
		return Read{}, dueAt
	}
	if due := q.auditDueAt(); !q.auditing && now.Before(due) {
		return Read{}, earlier(dueAt, due)
	}

	if !q.auditing {
		q.beginAudit(now)
	}

	if q.groupOf != nil {
		return read(readAudit, q.auditFrom, scanPage), now
	}
	return read(readAudit, q.auditFrom, min(len(q.entries)+1, scanPage)), now
}

func (r *readState) beginAudit(now time.Time) {
	r.audits++
	r.auditing = true
	r.auditFrom = time.Time{}
	r.auditBeganAt = now
	r.auditedCalls = 0
	r.departures = 0
	r.droppedReport = false
}

// auditDueAt returns when the next audit is due.
func (q *queue) auditDueAt() time.Time {
	length := max(q.auditedCalls, len(q.entries))
	if q.droppedReport || auditReadsPerDeparture*q.departures >= length {
		return q.auditBeganAt.Add(auditEvery)
	}
	return q.auditBeganAt.Add(max(auditEvery, time.Duration(length)*auditPerCall))
}

// readNewDueAt returns when the next readNew is due. The argument idle reports whether there is room and nothing to offer.
func (q *queue) readNewDueAt(now time.Time, idle bool) time.Time {
	switch {
	case q.isFull(), !idle && q.groupOf == nil:
		return now.Add(time.Hour) // not until something changes
	case idle && q.atEnd:
		return q.polledAt.Add(idlePoll)
	case idle:
		return now
	case q.atEnd:
		return q.polledAt.Add(busyPoll)
	}
	return q.reachedEndAt.Add(scanGap)
}

// applyRead adds the result of r. It returns the calls that were believed to have left the queue, but are still in it.
// Those are marked as taken.
func (q *queue) applyRead(now time.Time, r Read, calls []Call) (stillQueued []*entry) {
	reachedEnd := len(calls) < r.Limit/2 // a store may return only half of Limit even if it has more
	last := r.From
	if len(calls) > 0 {
		last = timers.Later(last, calls[len(calls)-1].Queued)
	}

	q.rereadCalls = slices.IndexFunc(calls, func(c Call) bool { return c.Queued.After(r.From) })
	if q.rereadCalls < 0 {
		q.rereadCalls = len(calls)
	}

	if r.purpose == readNew {
		q.horizon = timers.Later(q.horizon, last)
		q.newFrom = last
		q.atEnd = reachedEnd
		q.takenOrSkipped = 0
		q.readNewAt = now
		if !q.everAtEnd && q.groupOf != nil {
			q.auditedCalls += len(calls) // the first scan is as good as an audit
		}
		if reachedEnd {
			q.reachedEndAt = now
			q.everAtEnd = true
		}
	}

	stillQueued = q.addEntries(r, calls, last, reachedEnd)
	wasCovered := func(at time.Time) bool { return !at.Before(r.From) && (reachedEnd || at.Before(last)) }
	q.missed = slices.DeleteFunc(q.missed, wasCovered)

	switch g := r.group; {
	case r.purpose == readGroup && g.waiting.empty() && g.rotationElement != nil: // it found nothing, so try a larger page later
		g.refillPage = min(r.Limit, scanPage)
		q.moveToBack(g)
	case r.purpose == readGroup:
		g.refillPage = 0
	case r.purpose == readAudit:
		q.advanceAudit(len(calls), last, reachedEnd)
	}
	return stillQueued
}

// addEntries makes entries of the calls that a read has returned, as far as their groups have room. The read has reached last, and the
// end of the queue if reachedEnd is true.
func (q *queue) addEntries(r Read, calls []Call, last time.Time, reachedEnd bool) (stillQueued []*entry) {
	overflowed := make(map[*group]bool)
	for _, c := range calls {
		if e := q.entries[c.ID]; e != nil {
			e.seenInAudit = q.audits
			if !e.taken {
				e.Wake = c.Wake // it may have joined the queue again
			}
			continue
		}
		if c.Queued.After(q.horizon) { // leave it to a readNew
			q.atEnd = false
			continue
		}
		g := q.groupFor(c.Receiver)
		departed := q.departed[c.ID]
		neverLeft := departed != nil && departed.Wake.Equal(c.Wake)
		behindKnown := q.incomplete[g] && !c.Queued.Before(g.knownUntil)
		followsGap := behindKnown && (overflowed[g] || r.From.After(g.knownUntil))
		groupIsFull := g.waiting.activeCalls >= q.maxInMemory()
		switch {
		case neverLeft:
			e := q.add(g, c)
			e.taken = true
			stillQueued = append(stillQueued, e)
		case followsGap: // it must not overtake the calls of its group that are not in memory
		case groupIsFull && (behindKnown || !q.incomplete[g]):
			q.incomplete[g] = true
			overflowed[g] = true
			g.knownUntil = c.Queued
		default:
			g.waiting.add(q.add(g, c))
			q.addToRotation(g)
		}
	}

	q.advanceIncomplete(r, overflowed, last, reachedEnd)
	return stillQueued
}

// advanceIncomplete records how far the read r has filled the gap of each incomplete group, other than those that have overflowed again.
func (q *queue) advanceIncomplete(r Read, overflowed map[*group]bool, last time.Time, reachedEnd bool) {
	for g := range q.incomplete {
		switch {
		case overflowed[g], r.From.After(g.knownUntil): // the gap begins where it did
		case reachedEnd, last.After(q.horizon): // no gap is left
			delete(q.incomplete, g)
			q.deleteIfEmpty(g)
		default:
			g.knownUntil = timers.Later(g.knownUntil, last)
		}
	}
}

// advanceAudit records that the audit has read n more calls. Once it is complete, the calls that it has not found are forgotten.
func (q *queue) advanceAudit(n int, last time.Time, reachedEnd bool) {
	q.auditedCalls += n
	q.auditFrom = last
	q.auditing = !reachedEnd && !last.After(q.horizon)
	if q.auditing {
		return
	}
	unseen := func(e *entry) bool { return e.seenInAudit < q.audits }
	maps.DeleteFunc(q.departed, func(_ string, e *entry) bool { return unseen(e) })
	q.prune(unseen)
}
