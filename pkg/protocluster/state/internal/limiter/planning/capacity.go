package planning

import (
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file estimates how many queued calls can be invited. A method's limit has one permit for each call that may be in progress,
// and the stored ledger says how many are held. The planner also promises a permit to each invited call for a short time, so that it
// doesn't invite more calls than can start.

const (
	// A planner promises a permit to an invitation for minAnswerTimeout, plus the time of a few store calls. It does so for
	// answerTimeoutAfterMove after an interruption or a change of members, because the grain may have to move first. See
	// capacity.promisePermit.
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
	leaderLimit semaphore.Limit        // the leader's
	limit       semaphore.Limit        // the strictest of the members
	ledger      semaphore.Ledger       // the last one seen, with the updates since; its times are by the leader's clock
	hasLedger   bool                   // a ledger has been seen
	used        int                    // in ledger
	byKey       semaphore.PermitCounts // likewise

	promised       map[*invitation]bool   // the invitations for which a permit is kept free
	promisedByKey  semaphore.PermitCounts // by group
	nextExpiry     time.Time              // none of them lapses before this
	shortenedCount int                    // see maxShortened
	reservations   reservationBudget

	// The calls of a departed member (a semaphore.Loss) are about to join the front of the queue, so a permit is withheld for each
	// until it has.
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

func newCapacity(limit semaphore.Limit, lastStart time.Time) capacity {
	return capacity{leaderLimit: limit, limit: limit, promised: make(map[*invitation]bool),
		promisedByKey: make(semaphore.PermitCounts), lastStart: lastStart}
}

func (c *capacity) noteMembersChanged(at time.Time) { c.membersChangedAt = at }
func (c *capacity) noteRead(took time.Duration)     { c.readTook = took }
func (c *capacity) noteWrite(took time.Duration)    { c.writeTook = took }

// noteQueued records that a call has joined the queue with the given time.
func (c *capacity) noteQueued(at time.Time) {
	if isRequeued := at.Before(c.lostAt); isRequeued {
		c.withheld = max(c.withheld-1, 0)
	}
}

// setLedger replaces the ledger, but keeps what it knows from later updates.
func (c *capacity) setLedger(l semaphore.Ledger) {
	l = l.Clone()
	for member, h := range l.Members {
		if heard := c.ledger.Members[member]; heard.Serial > h.Serial {
			l.Members[member] = heard
		}
	}
	if l.LastLoss.Calls > 0 && !l.LastLoss.At.Equal(c.lostAt) {
		c.withheld = l.LastLoss.Calls
		c.lostAt = l.LastLoss.At
		c.nextExpiry = time.Time{}
	}
	c.ledger = l
	c.hasLedger = true
	c.recount()
}

func (c *capacity) setHolding(member string, h semaphore.Holding) {
	if c.ledger.Members == nil {
		c.ledger.Members = make(map[string]semaphore.Holding)
	}
	if h.Serial > c.ledger.Members[member].Serial {
		c.ledger.Members[member] = h
		c.recount()
	}
}

func (c *capacity) recount() {
	c.used, c.byKey = c.ledger.Usage()
	c.limit = c.leaderLimit
	for h := range maps.Values(c.ledger.Members) {
		c.limit = c.limit.Strictest(h.Limit)
	}
	if c.leaderLimit.PerGroup == 0 { // the leader may not even know the groups
		c.limit.PerGroup = 0
	}
}

// hasSlowRate reports whether a call could not wait for the start after the next. A planner then promises one permit at a time.
func (c *capacity) hasSlowRate() bool { return c.limit.Interval() > semaphore.MaxWait }

// nextOpening returns when the next call may be invited, and the number of permits that are neither held nor promised.
func (c *capacity) nextOpening() (at time.Time, free int) {
	if !c.hasLedger {
		return at, 0
	}
	free = c.limit.Permits() - c.used - c.withheld
	interval := c.limit.Interval()
	if interval > 0 {
		at = timers.Later(c.nextInviteAt, c.ledger.LastStart.Add(interval-c.startLag))
	}
	if c.hasSlowRate() {
		free = min(free, 1)
		at = timers.Later(c.ledger.LastStart, c.lastStart).Add(interval - min(c.startLag, minAnswerTimeout))
	}
	return at, free - len(c.promised)
}

// tryReserve makes inv a reservation if both its method and its group can afford one, and reports whether they can.
func (c *capacity) tryReserve(inv *invitation, now time.Time) bool {
	method, group := c.maxPromises()
	if !c.reservations.allows(now, method) || !inv.group.reservations.allows(now, group) {
		return false
	}
	c.reservations.inProgress++
	inv.group.reservations.inProgress++
	inv.promisedUntil = now.Add(maxReservation)
	inv.reserved = true
	return true
}

// maxPromises returns the number of invitations that can have room at a time, in all and for one group.
func (c *capacity) maxPromises() (method, group int) {
	if c.hasSlowRate() {
		return 1, 1
	}
	return c.limit.Permits(), c.limit.GroupPermits()
}

// groupHasRoom reports whether a group is below its own limit.
func (c *capacity) groupHasRoom(group string) bool {
	return c.limit.PerGroup == 0 || c.byKey[group]+c.promisedByKey[group] < c.limit.PerGroup
}

// answerTimeout returns how long an idle receiver may take to answer an invitation by starting the call.
func (c *capacity) answerTimeout() time.Duration {
	return minAnswerTimeout + 4*(c.readTook+c.writeTook)
}

// promisePermit decides how long the other calls wait for inv, and promises it a permit until then.
func (c *capacity) promisePermit(inv *invitation, now time.Time) {
	switch {
	case inv.lateAnswers > 1 && c.tryReserve(inv, now): // it has been late twice, and now has a reservation
	case inv.lateAnswers > 0: // it is probably still busy
		inv.promisedUntil = now.Add(c.answerTimeout() / busyTimeoutDivisor)
	case inv.wasInterrupted:
		inv.promisedUntil = now.Add(max(c.answerTimeout(), answerTimeoutAfterMove))
	default:
		wait := c.answerTimeout()
		speedup := inv.group.expiredInvitations / silentPerSpeedup
		if speedup > 0 && c.shortenedCount < maxShortened { // pass over a series of silent receivers quickly
			wait /= time.Duration(1 + speedup)
			c.shortenedCount++
			inv.shortened = true
		}
		inv.promisedUntil = timers.Later(now.Add(wait), c.membersChangedAt.Add(answerTimeoutAfterMove))
	}

	c.promised[inv] = true
	c.nextExpiry = earlier(c.nextExpiry, inv.promisedUntil)
	c.promisedByKey.Add(inv.group.name, 1)
	if !c.hasSlowRate() {
		if now.Sub(c.nextInviteAt) > semaphore.CatchUp { // a planner that has been held up must not make a burst
			c.nextInviteAt = now
		}
		c.nextInviteAt = c.nextInviteAt.Add(c.limit.Interval())
		c.lastPaced = inv
	}
}

// noteStart records that the ledger counts the call of inv.
func (c *capacity) noteStart(inv *invitation, now time.Time) {
	c.endPromise(inv, now)
	inv.group.expiredInvitations = 0
	c.allowShortening()
	c.startLag = now.Sub(inv.invitedAt)
}

func (c *capacity) allowShortening() { c.shortenedCount = max(c.shortenedCount-1, 0) }

// noteAnswer records the answer to the invitation inv.
func (c *capacity) noteAnswer(inv *invitation, a Answer, now time.Time) {
	if !a.NoRoom {
		c.endPromise(inv, now)
		if a.NotAttempted {
			c.refundStart(inv)
		}
		return
	}
	c.endReservation(inv, now)
	inv.refused = true
	inv.promisedUntil = inv.invitedAt.Add(c.answerTimeout())
	if !now.After(inv.promisedUntil) {
		inv.group.expiredInvitations = 0
	}
	c.nextExpiry = now
}

// endPromise stops keeping a permit free for inv, if it has been promised one.
func (c *capacity) endPromise(inv *invitation, now time.Time) {
	if !c.promised[inv] {
		return
	}
	delete(c.promised, inv)
	c.promisedByKey.Add(inv.group.name, -1)
	c.endReservation(inv, now)
}

func (c *capacity) endReservation(inv *invitation, now time.Time) {
	if inv.reserved {
		inv.reserved = false
		method, group := c.maxPromises()
		c.reservations.endReservation(now, now.Sub(inv.invitedAt), method)
		inv.group.reservations.endReservation(now, now.Sub(inv.invitedAt), group)
	}
}

// refundStart gives back the start that inv has not used. That of an earlier invitation has passed, and making up for it would bunch
// the calls.
func (c *capacity) refundStart(inv *invitation) {
	if inv == c.lastPaced {
		c.nextInviteAt = c.nextInviteAt.Add(-c.limit.Interval())
		c.lastPaced = nil
	}
}

// expirePromises drops the invitations whose promisedUntil has passed, and returns when the next one may be.
func (c *capacity) expirePromises(now time.Time) time.Time {
	if now.Before(c.nextExpiry) {
		return c.nextExpiry
	}

	c.nextExpiry = now.Add(time.Hour)
	if until := c.lostAt.Add(requeueTime); now.Before(until) {
		c.nextExpiry = until
	} else {
		c.withheld = 0
	}

	for inv := range c.promised {
		switch {
		case now.Before(inv.promisedUntil):
			c.nextExpiry = earlier(c.nextExpiry, inv.promisedUntil)
		case inv.refused: // its receiver has answered, so it doesn't count as silent
			c.endPromise(inv, now)
		default:
			c.endPromise(inv, now)
			c.refundStart(inv)
			inv.group.expiredInvitations++
		}
	}
	return c.nextExpiry
}
