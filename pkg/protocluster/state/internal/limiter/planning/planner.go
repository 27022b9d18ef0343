package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// A Planner decides which queued call of one limited method runs next. Suppose that at most 10 calls of order.Charge may run at a time,
// and that 500 more are waiting in the method's stored queue. Each time that a permit becomes free, the planner picks one of those calls
// and makes it an offer: it invites the call's receiver to claim the permit and run the call.
//
// The planner does no I/O. A goroutine on the leader (the first member that hosts the kind) calls [Planner.Next] in a loop, and carries out
// the action that it returns:
//
//   - [Read] reads a page of the stored queue. The planner knows only the calls that it has read.
//   - [Offer] sends an offer to a receiver.
//   - [Probe] asks a receiver that has failed whether it answers again, before it gets another offer.
//   - [Release] takes a call out of the stored queue, as after too many failures.
//   - [Wait] waits for news, or until a given time.
//   - [Stop] ends the loop, because the queue is empty.
//
// That goroutine reports results and other news to the methods whose names begin with On. It must report the result of a Read before any
// other news, and before it calls Next again. A Planner is not safe for concurrent use.
type Planner struct {
	queue     *queue    // the calls that have been read and are waiting, by group
	capacity  capacity  // estimates how many permits are free, and when the method's rate allows the next start
	receivers receivers // knows which receivers are too busy for an offer, or are backing off after a failure

	// A call that has been read is either waiting in queue, or in one of these.
	offers    map[string]*offer // the offers and probes that have no answer yet, by the ID of their call
	running   alreadyRunning    // the calls that need no offer because they are running, as after a change of leader
	toRelease []*entry          // the calls that are waiting for a Release action

	lastBusyAt time.Time // when the queue last had a call
	justRead   bool      // the previous action was a Read
	readBegan  time.Time // when the last Read began
}

// idleFor is how long the queue must stay empty before the planner stops.
const idleFor = time.Second

// NewPlanner returns a planner for a method with the given limit.
//
// The function groupOf returns the group of a receiver, such as its tenant. It is nil if the method has no groups. The argument lastStart
// is when a call of the method last began, from which its rate counts, or zero if that is unknown.
func NewPlanner(limit semaphore.Limit, groupOf func(receiver string) string, lastStart, now time.Time) *Planner {
	return &Planner{
		queue:      newQueue(groupOf, now),
		capacity:   newCapacity(limit, lastStart),
		receivers:  newReceivers(),
		offers:     make(map[string]*offer),
		running:    alreadyRunning{skipped: make(map[string]*entry)},
		lastBusyAt: now,
	}
}

// Next returns the next action. A release goes first, then a read, and then an offer or a probe. If none of those is due, the planner
// waits or stops. It makes no offers or probes if paused is true.
func (p *Planner) Next(now time.Time, paused bool) Action {
	followsRead := p.justRead
	p.justRead = false

	if len(p.toRelease) > 0 {
		return p.release()
	}

	// Catch up with the time. An offer that has expired frees its permit, and a receiver whose backoff is over can get offers again.
	// If there turns out to be nothing to do, wakeAt is the earliest time at which that may change.
	nextExpiry := p.capacity.expireOffers(now)
	nextBackoffEnd := p.receivers.endBackoffs(now, p.queue.restoreReceiver)
	wakeAt := earlier(nextExpiry, nextBackoffEnd)

	// An offer needs a free permit, and must keep to the method's rate. There is none while very many receivers have yet to respond
	// to theirs, because that is a sign of overload.
	rateAllowsAt, freePermits := p.capacity.nextOpening()
	canOffer := freePermits > 0 && !paused && !p.receivers.areOverloaded()
	if canOffer && now.Before(rateAllowsAt) {
		canOffer = false
		wakeAt = earlier(wakeAt, rateAllowsAt)
	}

	// An offer also needs a call. Groups take turns, and the one whose turn it is may have to have more of its calls read first.
	var nextGroup *group
	if canOffer {
		nextGroup = p.nextGroup()
	}
	offerIsReady := nextGroup != nil && !nextGroup.waiting.empty()

	// A read that is due goes before the offer, unless the previous action was a read too, or reads are taking too much time.
	readMayGoFirst := !followsRead && p.hasTimeForRead(now)
	if !offerIsReady || readMayGoFirst {
		read, dueAt := p.queue.planRead(now, canOffer, nextGroup)
		if !dueAt.After(now) {
			p.justRead = true
			p.readBegan = now
			return read
		}
		wakeAt = earlier(wakeAt, dueAt)
	}

	if offerIsReady {
		return p.offerNext(now, nextGroup, freePermits) // offers.go builds the Offer or Probe
	}
	return p.waitOrStop(now, wakeAt)
}

// release returns the action for the first call in p.toRelease, and forgets that call.
func (p *Planner) release() Release {
	e := p.toRelease[0]
	p.toRelease = p.toRelease[1:]
	p.queue.remove(e)
	return Release{e.Call}
}

// nextGroup returns the group whose turn it is, or nil if no group can take an offer. If the result has no waiting call, its next calls
// are in the store, and must be read first.
func (p *Planner) nextGroup() *group {
	for {
		g := p.queue.firstReadyGroup(p.capacity.groupHasRoom, p.receivers.isAvailable)
		if g == nil || g.waiting.empty() || !p.running.has(g.waiting.first().ID) {
			return g
		}

		// The group's first call is already running, and stays in the stored queue until it ends. Set it aside, and look again.
		p.running.skip(p.queue.take(g))
	}
}

// hasTimeForRead reports whether a read may delay an offer that is ready. So that a slow store doesn't starve the offers, reads get at
// most half of the time. That limit doesn't apply if a call has joined the part of the queue that the planner has already read, because
// the offer could overtake that call.
func (p *Planner) hasTimeForRead(now time.Time) bool {
	return now.Sub(p.readBegan) >= 2*p.capacity.readTook || p.queue.hasMissed()
}

// waitOrStop returns a Wait that ends by wakeAt, or Stop if the queue has been empty for idleFor.
func (p *Planner) waitOrStop(now, wakeAt time.Time) Action {
	if !p.queue.isEmpty() {
		p.lastBusyAt = now
	}

	stopAt := p.lastBusyAt.Add(idleFor)
	if !now.Before(stopAt) {
		return Stop{}
	}
	return Wait{earlier(wakeAt, stopAt)}
}

// HasWaitingCalls reports whether a queued call may be waiting for a permit, or is about to claim one that it has been offered. While
// that is so, a new call must join the queue, or it would go first.
func (p *Planner) HasWaitingCalls() bool {
	return len(p.capacity.pending) > 0 || p.queue.mayHaveMore()
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
