package dispatch

import (
	"maps"
	"slices"
	"time"
)

const (
	// A read aims to find as many new calls as have been taken or passed over since the last, but between minPage and maxPage.
	// One that looks for groups, or audits, has pages of scanPage.
	minPage, maxPage, scanPage = 8, 256, 1024
	// Members report the calls that they queue. In case a report is lost, a lane reads the end of the queue every idlePoll while it has
	// room and nothing to invite, and otherwise every busyPoll if there are groups.
	idlePoll, busyPoll = 250 * time.Millisecond, time.Second
	// scanGap is the time between two reads of the end that only look for groups, so that each serves several calls.
	scanGap = 20 * time.Millisecond
	// lateBy is how long after its Queued time a call is expected to be visible. A later one is found by an audit.
	lateBy = time.Second
	// An audit reads the known part of the queue again, which reveals canceled calls and lets the store delete the holds that have
	// ended. It happens at most every auditEvery. It may read readsPerStart calls for each that has left, or else one per auditPerCall.
	auditEvery, auditPerCall, readsPerStart = 2 * time.Second, 200 * time.Millisecond, 4
	// maxMissed limits the reports that wait for a read. An audit makes up for the others.
	maxMissed = 1000
)

// A purpose is the reason for a read.
type purpose uint8

const (
	extend  purpose = iota // find the calls after the known ones
	recheck                // find a call that has joined the queue among the known ones
	refill                 // find more calls of a partial group
	audit
)

// reads is the part of a queue that decides what to read. The stored queue is ordered by the calls' Queued times, so
// its positions are times too. An extension reads on past the known calls, and an audit reads those again.
type reads struct {
	horizon       time.Time   // the latest Queued time that has been reached
	extendFrom    time.Time   // where the next extension begins
	atEnd         bool        // the last extension has reached the end of the queue, and no call has been reported since
	everAtEnd     bool        // some extension has
	missed        []time.Time // of reported calls before extendFrom, in order
	polledAt      time.Time   // when the last poll began
	extendedAt    time.Time   // when the last extension ended
	reachedEndAt  time.Time   // when an extension last reached the end
	takenOrPassed int         // calls taken or passed over since the last extension
	duplicates    int         // calls that the last read has returned although they were not after its From

	audits       int       // the number of the current or last audit
	auditing     bool      // one is in progress
	auditFrom    time.Time // where it continues
	auditBeganAt time.Time // when it began
	auditedCalls int       // the calls that it has read
	departures   int       // the calls that have left the queue since it began
	overflowed   bool      // a report has been dropped since then; see maxMissed
}

func (r *reads) hasMissed() bool { return len(r.missed) > 0 }

// expect records that a call has joined the queue with the given time.
func (r *reads) expect(at time.Time) {
	switch i, known := slices.BinarySearchFunc(r.missed, at, time.Time.Compare); {
	case !at.Before(r.extendFrom):
		r.atEnd = false
	case known:
	case len(r.missed) < maxMissed:
		r.missed = slices.Insert(r.missed, i, at)
	default:
		r.overflowed = true
	}
}

// poll makes the next extension find the calls that have been queued since the last poll.
func (r *reads) poll(now time.Time) {
	if r.atEnd {
		r.extendFrom = r.polledAt.Add(-lateBy)
		r.polledAt = now
		r.atEnd = false
	}
}

// plan returns the next read, and when it is due. The argument open reports whether a call could be invited now, and next is the
// group whose turn it is, if any.
func (q *queue) plan(now time.Time, open bool, next *group) (_ Read, at time.Time) {
	read := func(p purpose, from time.Time, page int) Read { // a store may return only half
		return Read{From: from, Limit: 2 * (q.duplicates + page), purpose: p, group: next}
	}

	switch {
	case open && q.hasMissed():
		return read(recheck, q.missed[0], minPage), now
	case next != nil && next.line.empty():
		return read(refill, next.knownUntil, max(next.refillPage, q.maxInMemory())), now
	}

	at = q.extendAt(now, open && next == nil)
	if !at.After(now) {
		q.poll(now)
		if q.groupOf != nil {
			return read(extend, q.extendFrom, scanPage), now
		}
		page := q.takenOrPassed
		if now.Sub(q.extendedAt) > auditEvery { // a slow lane needs few entries, and audits them all
			page /= 4
		}
		return read(extend, q.extendFrom, min(max(page, minPage), maxPage)), now
	}

	if !open {
		return Read{}, at
	}
	if due := q.auditAt(); !q.auditing && now.Before(due) {
		return Read{}, earlier(at, due)
	}

	if !q.auditing {
		q.audits++
		q.auditing = true
		q.auditFrom = time.Time{}
		q.auditBeganAt = now
		q.auditedCalls = 0
		q.departures = 0
		q.overflowed = false
	}

	if q.groupOf != nil {
		return read(audit, q.auditFrom, scanPage), now
	}
	return read(audit, q.auditFrom, min(len(q.entries)+1, scanPage)), now
}

// auditAt returns when the next audit is due.
func (q *queue) auditAt() time.Time {
	length := max(q.auditedCalls, len(q.entries))
	if q.overflowed || readsPerStart*q.departures >= length {
		return q.auditBeganAt.Add(auditEvery)
	}
	return q.auditBeganAt.Add(max(auditEvery, time.Duration(length)*auditPerCall))
}

// extendAt returns when the next extension is due. The argument idle reports whether there is room and nothing to invite.
func (q *queue) extendAt(now time.Time, idle bool) time.Time {
	switch {
	case q.isFull(), !idle && q.groupOf == nil:
		return now.Add(time.Hour)
	case idle && q.atEnd:
		return q.polledAt.Add(idlePoll)
	case idle:
		return now
	case q.atEnd:
		return q.polledAt.Add(busyPoll)
	}
	return q.reachedEndAt.Add(scanGap)
}

// found adds the result of r. It returns the calls that were believed to have left the queue, but still have their places.
// Those are taken.
func (q *queue) found(now time.Time, r Read, calls []Call) (stayed []*entry) {
	whole := len(calls) < r.Limit/2
	last := r.From
	if len(calls) > 0 {
		last = later(last, calls[len(calls)-1].Queued)
	}

	q.duplicates = slices.IndexFunc(calls, func(c Call) bool { return c.Queued.After(r.From) })
	if q.duplicates < 0 {
		q.duplicates = len(calls)
	}

	if r.purpose == extend {
		q.horizon = later(q.horizon, last)
		q.extendFrom = last
		q.atEnd = whole
		q.takenOrPassed = 0
		q.extendedAt = now
		if !q.everAtEnd && q.groupOf != nil {
			q.auditedCalls += len(calls) // the first scan is as good as an audit
		}
		if whole {
			q.reachedEndAt = now
			q.everAtEnd = true
		}
	}

	stayed = q.addEntries(r, calls, last, whole)
	q.missed = slices.DeleteFunc(q.missed, func(at time.Time) bool { return !at.Before(r.From) && (whole || at.Before(last)) })
	switch g := r.group; {
	case r.purpose == refill && g.line.empty() && g.ringElement != nil:
		g.refillPage = min(r.Limit, scanPage)
		q.endTurnOf(g)
	case r.purpose == refill:
		g.refillPage = 0
	case r.purpose == audit:
		q.advanceAudit(len(calls), last, whole)
	}
	return stayed
}

// addEntries makes entries of the calls that a read has returned, as far as their groups have room. The read has reached last, and the
// end of the queue if whole is true.
func (q *queue) addEntries(r Read, calls []Call, last time.Time, whole bool) (stayed []*entry) {
	overflowed := make(map[*group]bool)
	for _, c := range calls {
		if e := q.entries[c.ID]; e != nil {
			e.audit = q.audits
			if !e.taken {
				e.Wake = c.Wake // it may have joined the queue again
			}
			continue
		}
		if c.Queued.After(q.horizon) {
			q.atEnd = false
			continue
		}
		g := q.groupFor(c.Receiver)
		switch gone, behindKnown := q.departed[c.ID], q.partial[g] && !c.Queued.Before(g.knownUntil); {
		case gone != nil && gone.Wake.Equal(c.Wake):
			e := q.add(g, c)
			e.taken = true
			stayed = append(stayed, e)
		case behindKnown && (overflowed[g] || r.From.After(g.knownUntil)):
		case g.line.available >= q.maxInMemory() && (behindKnown || !q.partial[g]):
			q.partial[g] = true
			overflowed[g] = true
			g.knownUntil = c.Queued
		default:
			g.line.add(q.add(g, c))
			q.addToRing(g)
		}
	}

	for g := range q.partial {
		switch {
		case overflowed[g], r.From.After(g.knownUntil):
		case whole, last.After(q.horizon):
			delete(q.partial, g)
			q.deleteIfEmpty(g)
		default:
			g.knownUntil = later(g.knownUntil, last)
		}
	}
	return stayed
}

// advanceAudit records that the audit has read n more calls. Once it is complete, the calls that it has not found are forgotten.
func (q *queue) advanceAudit(n int, last time.Time, whole bool) {
	q.auditedCalls += n
	q.auditFrom = last
	q.auditing = !whole && !last.After(q.horizon)
	if q.auditing {
		return
	}
	unseen := func(e *entry) bool { return e.audit < q.audits }
	maps.DeleteFunc(q.departed, func(_ string, e *entry) bool { return unseen(e) })
	q.prune(unseen)
}
