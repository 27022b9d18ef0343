package dispatch

import (
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/ledger"
)

// This file estimates how many queued calls can be invited. A method's limit has one permit for each call that may be in progress,
// and the stored ledger says how many are held. The planner also promises a permit to each invited call for a short time, so that it
// doesn't invite more calls than can start.

const (
	// A planner promises a permit to an invitation for minAnswerTimeout, plus the time of a few store calls. It does so for
	// answerTimeoutAfterMove after an interruption or a change of members, because the grain may have to move first. See
	// room.promisePermit.
	minAnswerTimeout, answerTimeoutAfterMove = 500 * time.Millisecond, 3 * time.Second
	// maxShortened limits the invitations to silent receivers that get less time than that. They may be slow to activate rather
	// than busy, and the planner must not activate the whole queue. Each that proves to be active allows one more, as does each start.
	maxShortened = 50
	// silentPerSpeedup is how many invitations in a row must expire for each further step by which their timeout is shortened.
	silentPerSpeedup = 3
	// busyTimeoutDivisor shortens the timeout for a receiver that has answered too late before.
	busyTimeoutDivisor = 16
	// requeueTime is how long the calls of a departed member may take to reach their new receivers, which includes the wait for a sweep.
	requeueTime = 2 * time.Second
)

// A capacity is a planner's estimate of the claims that could succeed: what the ledger has left, less what the planner has promised.
// Only its own methods change its fields.
type capacity struct {
	leaderLimit ledger.Limit        // the leader's
	limit       ledger.Limit        // the strictest of the members
	ledger      ledger.Ledger       // the last one seen, with the updates since; its times are by the leader's clock
	hasLedger   bool                // a ledger has been seen
	used        int                 // in ledger
	byKey       ledger.PermitCounts // likewise

	promised       map[*invitation]bool // the invitations for which a permit is kept free
	promisedByKey  ledger.PermitCounts  // by group
	nextExpiry     time.Time            // none of them lapses before this
	shortenedCount int                  // see maxShortened
	reservations   reservationBudget

	// The calls of a departed member (a ledger.Loss) are about to join the front of the queue, so a permit is withheld for each until it has.
	lostAt   time.Time
	withheld int

	nextInviteAt time.Time     // when the next invitation is due at a fast rate
	lastPaced    *invitation   // the invitation that has last moved nextInviteAt
	lastStart    time.Time     // see Planner.LastStart
	startLag     time.Duration // from the last invitation to its start

	membersChangedAt time.Time     // when the members last changed
	readTook         time.Duration // the last read of the queue
	writeTook        time.Duration // the last write of the ledger
}

func newCapacity(limit ledger.Limit, lastStart time.Time) capacity {
	return capacity{leaderLimit: limit, limit: limit, promised: make(map[*invitation]bool),
		promisedByKey: make(ledger.PermitCounts), lastStart: lastStart}
}

func (r *capacity) noteMembersChanged(at time.Time) { r.membersChangedAt = at }
func (r *capacity) noteRead(took time.Duration)     { r.readTook = took }
func (r *capacity) noteWrite(took time.Duration)    { r.writeTook = took }

// noteQueued records that a call has joined the queue with the given time.
func (r *capacity) noteQueued(at time.Time) {
	if isRequeued := at.Before(r.lostAt); isRequeued {
		r.withheld = max(r.withheld-1, 0)
	}
}

// setLedger replaces the ledger, but keeps what it knows from later updates.
func (r *capacity) setLedger(l ledger.Ledger) {
	l = l.Clone()
	for member, h := range l.Members {
		if heard := r.ledger.Members[member]; heard.Serial > h.Serial {
			l.Members[member] = heard
		}
	}
	if l.LastLoss.Calls > 0 && !l.LastLoss.At.Equal(r.lostAt) {
		r.withheld = l.LastLoss.Calls
		r.lostAt = l.LastLoss.At
		r.nextExpiry = time.Time{}
	}
	r.ledger = l
	r.hasLedger = true
	r.recount()
}

func (r *capacity) setHolding(member string, h ledger.Holding) {
	if r.ledger.Members == nil {
		r.ledger.Members = make(map[string]ledger.Holding)
	}
	if h.Serial > r.ledger.Members[member].Serial {
		r.ledger.Members[member] = h
		r.recount()
	}
}

func (r *capacity) recount() {
	r.used, r.byKey = r.ledger.Usage()
	r.limit = r.leaderLimit
	for h := range maps.Values(r.ledger.Members) {
		r.limit = r.limit.Strictest(h.Limit)
	}
	if r.leaderLimit.PerGroup == 0 { // the leader may not even know the groups
		r.limit.PerGroup = 0
	}
}

// hasSlowRate reports whether a call could not wait for the start after the next. A planner then promises one permit at a time.
func (r *capacity) hasSlowRate() bool { return r.limit.Interval() > ledger.MaxWait }

// nextOpening returns when the next call may be invited, and the number of permits that are neither held nor promised.
func (r *capacity) nextOpening() (at time.Time, free int) {
	if !r.hasLedger {
		return at, 0
	}
	free = r.limit.Permits() - r.used - r.withheld
	interval := r.limit.Interval()
	if interval > 0 {
		at = later(r.nextInviteAt, r.ledger.LastStart.Add(interval-r.startLag))
	}
	if r.hasSlowRate() {
		free = min(free, 1)
		at = later(r.ledger.LastStart, r.lastStart).Add(interval - min(r.startLag, minAnswerTimeout))
	}
	return at, free - len(r.promised)
}

// tryReserve makes t a reservation if both its method and its group can afford one, and reports whether they can.
func (r *capacity) tryReserve(t *invitation, now time.Time) bool {
	method, group := r.maxPromises()
	if !r.reservations.allows(now, method) || !t.group.reservations.allows(now, group) {
		return false
	}
	r.reservations.inProgress++
	t.group.reservations.inProgress++
	t.promisedUntil = now.Add(maxReservation)
	t.reserved = true
	return true
}

// maxPromises returns the number of invitations that can have room at a time, in all and for one group.
func (r *capacity) maxPromises() (method, group int) {
	if r.hasSlowRate() {
		return 1, 1
	}
	return r.limit.Permits(), r.limit.GroupPermits()
}

// groupHasRoom reports whether a group is below its own limit.
func (r *capacity) groupHasRoom(group string) bool {
	return r.limit.PerGroup == 0 || r.byKey[group]+r.promisedByKey[group] < r.limit.PerGroup
}

// answerTimeout returns how long an idle receiver may take to answer an invitation by starting the call.
func (r *capacity) answerTimeout() time.Duration {
	return minAnswerTimeout + 4*(r.readTook+r.writeTook)
}

// promisePermit decides how long the other calls wait for t, and promises it a permit until then.
func (r *capacity) promisePermit(t *invitation, now time.Time) {
	switch {
	case t.lateAnswers > 1 && r.tryReserve(t, now): // it has been late twice, and now has a reservation
	case t.lateAnswers > 0: // it is probably still busy
		t.promisedUntil = now.Add(r.answerTimeout() / busyTimeoutDivisor)
	case t.wasInterrupted:
		t.promisedUntil = now.Add(max(r.answerTimeout(), answerTimeoutAfterMove))
	default:
		wait := r.answerTimeout()
		speedup := t.group.expiredInvitations / silentPerSpeedup
		if speedup > 0 && r.shortenedCount < maxShortened { // pass over a series of silent receivers quickly
			wait /= time.Duration(1 + speedup)
			r.shortenedCount++
			t.shortened = true
		}
		t.promisedUntil = later(now.Add(wait), r.membersChangedAt.Add(answerTimeoutAfterMove))
	}

	r.promised[t] = true
	r.nextExpiry = earlier(r.nextExpiry, t.promisedUntil)
	r.promisedByKey.Add(t.group.name, 1)
	if !r.hasSlowRate() {
		if now.Sub(r.nextInviteAt) > ledger.CatchUp { // a planner that has been held up must not make a burst
			r.nextInviteAt = now
		}
		r.nextInviteAt = r.nextInviteAt.Add(r.limit.Interval())
		r.lastPaced = t
	}
}

// noteStart records that the ledger counts the call of t.
func (r *capacity) noteStart(t *invitation, now time.Time) {
	r.endPromise(t, now)
	t.group.expiredInvitations = 0
	r.allowShortening()
	r.startLag = now.Sub(t.invitedAt)
}

func (r *capacity) allowShortening() { r.shortenedCount = max(r.shortenedCount-1, 0) }

// noteAnswer records the answer to the invitation t.
func (r *capacity) noteAnswer(t *invitation, a Answer, now time.Time) {
	if !a.NoRoom {
		r.endPromise(t, now)
		if a.NotAttempted {
			r.refundStart(t)
		}
		return
	}
	r.endReservation(t, now)
	t.refused = true
	t.promisedUntil = t.invitedAt.Add(r.answerTimeout())
	if !now.After(t.promisedUntil) {
		t.group.expiredInvitations = 0
	}
	r.nextExpiry = now
}

// endPromise stops keeping a permit free for t, if it has been promised one.
func (r *capacity) endPromise(t *invitation, now time.Time) {
	if !r.promised[t] {
		return
	}
	delete(r.promised, t)
	r.promisedByKey.Add(t.group.name, -1)
	r.endReservation(t, now)
}

func (r *capacity) endReservation(t *invitation, now time.Time) {
	if t.reserved {
		t.reserved = false
		method, group := r.maxPromises()
		r.reservations.endReservation(now, now.Sub(t.invitedAt), method)
		t.group.reservations.endReservation(now, now.Sub(t.invitedAt), group)
	}
}

// refundStart gives back the start that t has not used. That of an earlier invitation has passed, and making up for it would bunch
// the calls.
func (r *capacity) refundStart(t *invitation) {
	if t == r.lastPaced {
		r.nextInviteAt = r.nextInviteAt.Add(-r.limit.Interval())
		r.lastPaced = nil
	}
}

// expirePromises drops the invitations whose promisedUntil has passed, and returns when the next one may be.
func (r *capacity) expirePromises(now time.Time) time.Time {
	if now.Before(r.nextExpiry) {
		return r.nextExpiry
	}

	r.nextExpiry = now.Add(time.Hour)
	if until := r.lostAt.Add(requeueTime); now.Before(until) {
		r.nextExpiry = until
	} else {
		r.withheld = 0
	}

	for t := range r.promised {
		switch {
		case now.Before(t.promisedUntil):
			r.nextExpiry = earlier(r.nextExpiry, t.promisedUntil)
		case t.refused: // its receiver has answered, so it doesn't count as silent
			r.endPromise(t, now)
		default:
			r.endPromise(t, now)
			r.refundStart(t)
			t.group.expiredInvitations++
		}
	}
	return r.nextExpiry
}
