package planning

import (
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file estimates how many offers could succeed. An offer is pending until its call starts, it is answered, or it expires. The planner
// keeps a permit free for each pending offer, so that it makes no more than can start.

const (
	// A planner keeps an offer pending for minAnswerTimeout, plus the time of a few store calls. It does so for
	// answerTimeoutAfterMove after an interruption or a change of members, because the grain may have to move first. See
	// capacity.addPending.
	minAnswerTimeout       = 500 * time.Millisecond
	answerTimeoutAfterMove = 3 * time.Second
	// maxShortened limits the offers to silent receivers that get less time than that. They may be slow to activate rather
	// than busy, and the planner must not activate the whole queue. Each that proves to be active allows one more, as does each start.
	maxShortened = 50
	// silentPerSpeedup is how many offers in a row must expire for each further step by which their timeout is shortened.
	silentPerSpeedup = 3
	// busyTimeoutDivisor shortens the timeout for a receiver that has answered too late before.
	busyTimeoutDivisor = 16
	// requeueTime is how long the calls of a departed member may take to reach their new receivers, which includes the wait for a sweep.
	requeueTime = 2 * time.Second
)

// A capacity is a planner's estimate of the claims that could succeed: what the semaphore has left, less the pending offers.
type capacity struct {
	leaderLimit  semaphore.Limit        // the leader's
	limit        semaphore.Limit        // the strictest of the members
	sem          semaphore.State        // the last one seen, with the updates since; its times are by the leader's clock
	hasSemaphore bool                   // a semaphore has been seen
	used         int                    // in semaphore
	byKey        semaphore.PermitCounts // likewise

	pending        map[*offer]bool        // the offers for which a permit is kept free
	pendingByKey   semaphore.PermitCounts // by group
	nextExpiry     time.Time              // none of them lapses before this
	shortenedCount int                    // see maxShortened
	reservations   reservationBudget

	// The calls of a departed member (a semaphore.Loss) are about to join the front of the queue, so a permit is withheld for each
	// until it has.
	lostAt   time.Time
	withheld int

	nextOfferAt time.Time     // when the next offer is due at a fast rate
	lastPaced   *offer        // the offer that has last moved nextOfferAt
	lastStart   time.Time     // the last start before this planner was created
	startLag    time.Duration // from the last offer to its start

	membersChangedAt time.Time     // when the members last changed
	readTook         time.Duration // the last read of the queue
	writeTook        time.Duration // the last write of the semaphore
}

func newCapacity(limit semaphore.Limit, lastStart time.Time) capacity {
	return capacity{leaderLimit: limit, limit: limit, pending: make(map[*offer]bool),
		pendingByKey: make(semaphore.PermitCounts), lastStart: lastStart}
}

// noteQueued records that a call has joined the queue with the given time.
func (c *capacity) noteQueued(at time.Time) {
	if isRequeued := at.Before(c.lostAt); isRequeued {
		c.withheld = max(c.withheld-1, 0)
	}
}

// setSemaphore replaces the semaphore, but keeps what it knows from later updates.
func (c *capacity) setSemaphore(l semaphore.State) {
	l = l.Clone()
	for member, h := range l.Members {
		if heard := c.sem.Members[member]; heard.Serial > h.Serial {
			l.Members[member] = heard
		}
	}
	if l.LastLoss.Calls > 0 && !l.LastLoss.At.Equal(c.lostAt) {
		c.withheld = l.LastLoss.Calls
		c.lostAt = l.LastLoss.At
		c.nextExpiry = time.Time{}
	}
	c.sem = l
	c.hasSemaphore = true
	c.recount()
}

func (c *capacity) setHolding(member string, h semaphore.Holding) {
	if c.sem.Members == nil {
		c.sem.Members = make(map[string]semaphore.Holding)
	}
	if h.Serial > c.sem.Members[member].Serial {
		c.sem.Members[member] = h
		c.recount()
	}
}

func (c *capacity) recount() {
	c.used, c.byKey = c.sem.Usage()
	c.limit = c.leaderLimit
	for h := range maps.Values(c.sem.Members) {
		c.limit = c.limit.Strictest(h.Limit)
	}
	if c.leaderLimit.PerGroup == 0 { // the leader may not even know the groups
		c.limit.PerGroup = 0
	}
}

// hasSlowRate reports whether a call could not wait for the start after the next. A planner then makes one offer at a time.
func (c *capacity) hasSlowRate() bool { return c.limit.Interval() > semaphore.MaxWait }

// nextOpening returns when the next offer may be made, and the number of permits that are neither held nor kept for a pending offer.
func (c *capacity) nextOpening() (at time.Time, free int) {
	if !c.hasSemaphore {
		return at, 0
	}
	free = c.limit.Permits() - c.used - c.withheld
	interval := c.limit.Interval()
	if interval > 0 {
		at = timers.Later(c.nextOfferAt, c.sem.LastStart.Add(interval-c.startLag))
	}
	if c.hasSlowRate() {
		free = min(free, 1)
		at = timers.Later(c.sem.LastStart, c.lastStart).Add(interval - min(c.startLag, minAnswerTimeout))
	}
	return at, free - len(c.pending)
}

// tryReserve makes o a reservation if both its method and its group can afford one, and reports whether they can.
func (c *capacity) tryReserve(o *offer, now time.Time) bool {
	method, group := c.maxPending()
	if !c.reservations.allows(now, method) || !o.group.reservations.allows(now, group) {
		return false
	}
	c.reservations.inProgress++
	o.group.reservations.inProgress++
	o.expiresAt = now.Add(maxReservation)
	o.reserved = true
	return true
}

// maxPending returns the number of offers that can have room at a time, in all and for one group.
func (c *capacity) maxPending() (method, group int) {
	if c.hasSlowRate() {
		return 1, 1
	}
	return c.limit.Permits(), c.limit.GroupPermits()
}

// groupHasRoom reports whether a group is below its own limit.
func (c *capacity) groupHasRoom(group string) bool {
	return c.limit.PerGroup == 0 || c.byKey[group]+c.pendingByKey[group] < c.limit.PerGroup
}

// answerTimeout returns how long an idle receiver may take to answer an offer by starting the call.
func (c *capacity) answerTimeout() time.Duration {
	return minAnswerTimeout + 4*(c.readTook+c.writeTook)
}

// addPending decides how long the other calls wait for o, and keeps a permit free for it until then.
func (c *capacity) addPending(o *offer, now time.Time) {
	switch {
	case o.lateAnswers > 1 && c.tryReserve(o, now): // it has been late twice, and now has a reservation
	case o.lateAnswers > 0: // it is probably still busy
		o.expiresAt = now.Add(c.answerTimeout() / busyTimeoutDivisor)
	case o.wasInterrupted:
		o.expiresAt = now.Add(max(c.answerTimeout(), answerTimeoutAfterMove))
	default:
		wait := c.answerTimeout()
		speedup := o.group.expiredOffers / silentPerSpeedup
		if speedup > 0 && c.shortenedCount < maxShortened { // pass over a series of silent receivers quickly
			wait /= time.Duration(1 + speedup)
			c.shortenedCount++
			o.shortened = true
		}
		o.expiresAt = timers.Later(now.Add(wait), c.membersChangedAt.Add(answerTimeoutAfterMove))
	}

	c.pending[o] = true
	c.nextExpiry = earlier(c.nextExpiry, o.expiresAt)
	c.pendingByKey.Add(o.group.name, 1)
	if !c.hasSlowRate() {
		if now.Sub(c.nextOfferAt) > semaphore.CatchUp { // a planner that has been held up must not make a burst
			c.nextOfferAt = now
		}
		c.nextOfferAt = c.nextOfferAt.Add(c.limit.Interval())
		c.lastPaced = o
	}
}

// noteStart records that the semaphore counts the call of o.
func (c *capacity) noteStart(o *offer, now time.Time) {
	c.endPending(o, now)
	o.group.expiredOffers = 0
	c.allowShortening()
	c.startLag = now.Sub(o.offeredAt)
}

func (c *capacity) allowShortening() { c.shortenedCount = max(c.shortenedCount-1, 0) }

// noteAnswer records the answer to the offer o.
func (c *capacity) noteAnswer(o *offer, a Answer, now time.Time) {
	if !a.NoRoom {
		c.endPending(o, now)
		if a.NotAttempted {
			c.refundStart(o)
		}
		return
	}
	c.endReservation(o, now)
	o.refused = true
	o.expiresAt = o.offeredAt.Add(c.answerTimeout())
	if !now.After(o.expiresAt) {
		o.group.expiredOffers = 0
	}
	c.nextExpiry = now
}

// endPending stops keeping a permit free for o, if it is pending.
func (c *capacity) endPending(o *offer, now time.Time) {
	if !c.pending[o] {
		return
	}
	delete(c.pending, o)
	c.pendingByKey.Add(o.group.name, -1)
	c.endReservation(o, now)
}

func (c *capacity) endReservation(o *offer, now time.Time) {
	if o.reserved {
		o.reserved = false
		method, group := c.maxPending()
		c.reservations.endReservation(now, now.Sub(o.offeredAt), method)
		o.group.reservations.endReservation(now, now.Sub(o.offeredAt), group)
	}
}

// refundStart gives back the start that o has not used. That of an earlier offer has passed, and making up for it would bunch
// the calls.
func (c *capacity) refundStart(o *offer) {
	if o == c.lastPaced {
		c.nextOfferAt = c.nextOfferAt.Add(-c.limit.Interval())
		c.lastPaced = nil
	}
}

// expireOffers drops the offers whose expiresAt has passed, and returns when the next one may be.
func (c *capacity) expireOffers(now time.Time) time.Time {
	if now.Before(c.nextExpiry) {
		return c.nextExpiry
	}

	c.nextExpiry = now.Add(time.Hour)
	if until := c.lostAt.Add(requeueTime); now.Before(until) {
		c.nextExpiry = until
	} else {
		c.withheld = 0
	}

	for o := range c.pending {
		switch {
		case now.Before(o.expiresAt):
			c.nextExpiry = earlier(c.nextExpiry, o.expiresAt)
		case o.refused: // its receiver has answered, so it doesn't count as silent
			c.endPending(o, now)
		default:
			c.endPending(o, now)
			c.refundStart(o)
			o.group.expiredOffers++
		}
	}
	return c.nextExpiry
}
