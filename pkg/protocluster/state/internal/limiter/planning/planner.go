package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file chooses a planner's next action. answers.go handles the results.

const (
	// maxCallsPerOffer limits the calls in one Offer.
	maxCallsPerOffer = 32
	// idleFor is how long a planner outlasts its last call.
	idleFor = time.Second
)

// A Planner decides which queued call of one method is offered a permit next. The leader's queue runner, in package limiter, calls
// [Planner.Next] and carries out the action, again and again. It reports each result to a method whose name begins with On, and must
// report that of a [Read] before anything else.
//
// A call that the planner has read is either waiting in queue, or has been taken from there into offers, running or toRelease.
type Planner struct {
	queue     *queue    // which calls are waiting
	capacity  capacity  // how many of them can start
	receivers receivers // which of their receivers can take an offer

	offers    map[string]*offer // the offers and probes that have no answer yet, by the ID of their call
	running   alreadyRunning    // the calls that need no offer
	toRelease []*entry          // the calls for the next Release actions

	lastBusyAt time.Time // when the queue last had a call
	justRead   bool      // the last action was a Read
	readBegan  time.Time // when the last Read began
}

// An offer is an unanswered request to the receiver of a call. A probe counts as one too.
type offer struct {
	*entry

	expiresAt time.Time // until then, the planner keeps a permit free for it
	started   bool      // its call has got a permit
	shortened bool      // expiresAt is earlier than usual, because the receivers before it were silent
	reserved  bool      // expiresAt is later than usual, at the others' expense
	refused   bool      // it has been answered, but the permit that it found missing stays unused until expiresAt
}

// NewPlanner returns a planner. The function groupOf returns the group of a receiver, and is nil if the method has none. The method's last
// start was at the given time, which may be zero.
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

// Next returns the next action. It makes no offers if paused is true.
func (p *Planner) Next(now time.Time, paused bool) Action {
	action := p.chooseAction(now, paused)
	_, p.justRead = action.(Read)
	if p.justRead {
		p.readBegan = now
	}
	return action
}

// chooseAction returns the first action that is due, of a release, a read and an offer. Otherwise the planner waits or stops.
func (p *Planner) chooseAction(now time.Time, paused bool) Action {
	if len(p.toRelease) > 0 {
		return p.release()
	}

	nextExpiry := p.capacity.expireOffers(now)
	nextBackoffEnd := p.receivers.endBackoffs(now, p.queue.restoreReceiver)
	wakeAt := earlier(nextExpiry, nextBackoffEnd)

	// An offer needs a free permit, and must keep to the method's rate.
	rateAllowsAt, free := p.capacity.nextOpening()
	canOffer := free > 0 && !paused && !p.receivers.areOverloaded()
	if canOffer && now.Before(rateAllowsAt) {
		canOffer = false
		wakeAt = earlier(wakeAt, rateAllowsAt)
	}

	// It also needs a call that is in memory.
	var next *group
	if canOffer {
		next = p.nextGroup()
	}
	hasCall := next != nil && !next.waiting.empty()

	if !hasCall || p.mayDelayOfferForRead(now) {
		read, dueAt := p.queue.planRead(now, canOffer, next)
		if !dueAt.After(now) {
			return read
		}
		wakeAt = earlier(wakeAt, dueAt)
	}
	if hasCall {
		maxCalls := min(free/2, maxCallsPerOffer) // half of the free permits stay for the following offers, which may go to others
		return p.offerNext(now, next, maxCalls)
	}
	return p.waitOrStop(now, wakeAt)
}

// release takes the first call of p.toRelease out of the queue.
func (p *Planner) release() Release {
	e := p.toRelease[0]
	p.toRelease = p.toRelease[1:]
	p.queue.remove(e)
	return Release{e.Call}
}

// nextGroup returns the group whose turn it is, or nil if none can take an offer. It skips the calls that are already running.
// If the group has no waiting call, more of its calls must be read first.
func (p *Planner) nextGroup() *group {
	for {
		g := p.queue.firstReadyGroup(p.capacity.groupHasRoom, p.receivers.isAvailable)
		if g == nil || g.waiting.empty() || !p.running.has(g.waiting.first().ID) {
			return g
		}
		p.running.skip(p.queue.take(g))
	}
}

// mayDelayOfferForRead reports whether a read that is due goes before an offer. So that a slow store doesn't starve the offers, two reads
// in a row never do, and reads get at most half of the time unless the planner is known to have missed a call.
func (p *Planner) mayDelayOfferForRead(now time.Time) bool {
	hasTimeForRead := now.Sub(p.readBegan) >= 2*p.capacity.readTook
	return !p.justRead && (hasTimeForRead || p.queue.hasMissed())
}

// offerNext makes an offer for the first call of g. If its receiver has failed, that is only a probe, which needs no permit.
// If the following offers would go to the same receiver, it gets them at once, up to maxCalls in all.
// The first call is offered even if maxCalls is 0.
func (p *Planner) offerNext(now time.Time, g *group, maxCalls int) Action {
	first := p.beginOffer(now, g)
	if first.needsProbe {
		p.receivers.addOffers(first.Receiver, 1)
		return Probe{first.Call}
	}

	calls := []Call{first.Call}
	// A receiver can run several calls at a time only if the method awaits. One that has answered late is probably still busy.
	takesSeveral := p.receivers.methodAwaits && first.lateAnswers == 0
	for takesSeveral && len(calls) < maxCalls {
		g := p.nextGroupIfFor(now, first.Receiver)
		if g == nil {
			break
		}
		calls = append(calls, p.beginOffer(now, g).Call)
	}
	p.receivers.addOffers(first.Receiver, len(calls))

	// Only maxShortened offers may expire early while their receivers might still be activating. The report lets another one do so.
	return Offer{Calls: calls, ReportActivation: first.shortened}
}

// nextGroupIfFor returns the next group if the rate allows another offer now, and that would go to receiver. Otherwise it returns nil.
func (p *Planner) nextGroupIfFor(now time.Time, receiver string) *group {
	rateAllowsAt, _ := p.capacity.nextOpening()
	g := p.nextGroup()
	if now.Before(rateAllowsAt) || g == nil || g.waiting.empty() {
		return nil
	}
	if next := g.waiting.first(); next.Receiver != receiver || next.needsProbe {
		return nil
	}
	return g
}

// beginOffer takes the first call of g. Unless that only gets a probe, it keeps a permit free for it, and ends the group's turn.
func (p *Planner) beginOffer(now time.Time, g *group) *offer {
	o := &offer{entry: p.queue.take(g)}
	o.offeredAt = now
	p.offers[o.ID] = o
	if !o.needsProbe {
		p.capacity.addPending(o, now)
		p.queue.moveToBack(g)
	}
	return o
}

// waitOrStop waits until wakeAt at the latest, or stops if the queue has been empty for idleFor.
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

// LastStart returns when the last call that has had an offer began.
func (p *Planner) LastStart() time.Time { return p.capacity.lastStart }

// HasWaitingCalls reports whether a call may be waiting for room, so that a new one must not go first.
func (p *Planner) HasWaitingCalls() bool {
	return len(p.capacity.pending) > 0 || p.queue.mayHaveMore()
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
