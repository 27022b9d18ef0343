package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file chooses which queued call of a limited method is offered next. An offer asks the call's receiver to claim a permit,
// the right to run one call, and to run it. If the call is still queued afterward for any reason but a full limit, that is a
// failure, and the planner backs off from the receiver. It probes a receiver that has failed before it offers a permit to it again.

const (
	// An answer that comes too late for its permit counts twice if it has taken veryLateAnswer.
	veryLateAnswer = 30 * time.Second
	// maxCallsPerOffer limits the calls in one Offer.
	maxCallsPerOffer = 32
	// The backoff after a failure doubles from minBackoff to maxBackoff, and counts from the offer.
	minBackoff, maxBackoff = time.Second, 30 * time.Second
	// backoffTick is the precision of backoffs. A probe is followed by one that long, so that receivers which recover together keep
	// their order.
	backoffTick = 100 * time.Millisecond
	// maxFailures is the number of consecutive failures after which a call is released.
	maxFailures = 8
	// longRun is how long an attempt must have run for its interruption to end a series of failures.
	longRun = 10 * time.Second
	// maxUnstarted limits the receivers that have neither started nor answered. So many mean an overload, which more would worsen.
	maxUnstarted = 2000
	// idleFor is how long a planner outlasts its last call.
	idleFor = time.Second
)

// A Planner offers a permit to the calls of one method. Call [Planner.Next] and carry out the action, again and again. Report the result of
// a Read before any other call.
type Planner struct {
	capacity capacity
	queue    *queue

	offers           map[string]*offer          // the offers and probes that have no answer yet, by the ID of their call
	offerCounts      map[string]int             // the number of offers, by receiver
	unstarted        map[string]int             // the number of offers that are not known to have started, by receiver
	backingOff       map[string]receiverBackoff // by receiver
	runningElsewhere map[string]bool            // the IDs of the running calls that this planner has not offered; see RunningSet
	endedSinceReport []string                   // those that have been interrupted since the last survey, which the next may still list
	skipped          map[string]*entry          // the calls that were not offered because they are in runningElsewhere
	toRelease        []*entry                   // calls to be taken out of the queue; see Release

	isAsync        bool      // the method has been seen to await, so a receiver can run several calls at a time
	nextBackoffEnd time.Time // no backoff ends before this
	lastBusyAt     time.Time // when the planner last had a call

	justRead  bool      // the last action was a read; a slow store must not keep the planner from getting to an offer
	readBegan time.Time // of the last read
}

// An offer is a request to the receiver of a call that has not been answered yet. A probe counts as one too.
type offer struct {
	*entry

	expiresAt time.Time // until then, the planner keeps a permit free for it
	started   bool      // the semaphore counts its call
	shortened bool      // expiresAt is earlier than usual, because the receivers before it were silent
	reserved  bool      // expiresAt is later than usual, at the others' expense
	refused   bool      // it has been answered, but the permit that it found missing stays unused until expiresAt
}

// A receiverBackoff is a time during which a receiver gets no offers.
type receiverBackoff struct {
	until time.Time
	group string
}

// NewPlanner returns a planner. The function groupOf returns the group of a receiver, and is nil if the method has none. The method's last
// start was at the given time, which may be zero.
func NewPlanner(limit semaphore.Limit, groupOf func(receiver string) string, lastStart, now time.Time) *Planner {
	return &Planner{
		capacity:    newCapacity(limit, lastStart),
		queue:       newQueue(groupOf, now),
		offers:      make(map[string]*offer),
		offerCounts: make(map[string]int),
		unstarted:   make(map[string]int),
		backingOff:  make(map[string]receiverBackoff),
		skipped:     make(map[string]*entry),
		lastBusyAt:  now,
	}
}

// LastStart returns when the last call that a planner has offered began.
func (p *Planner) LastStart() time.Time { return p.capacity.lastStart }

// HasWaitingCalls reports whether a call may be waiting for room, so that a new one must not go first.
func (p *Planner) HasWaitingCalls() bool {
	return len(p.capacity.pending) > 0 || p.queue.mayHaveMore()
}

// NeedsRunningSet reports whether the planner depends on a RunningSet that will go out of date.
func (p *Planner) NeedsRunningSet() bool { return len(p.runningElsewhere) > 0 }

// Next returns the next action.
func (p *Planner) Next(now time.Time, paused bool) Action {
	action := p.chooseAction(now, paused)
	_, p.justRead = action.(Read)
	if p.justRead {
		p.readBegan = now
	}
	return action
}

func (p *Planner) chooseAction(now time.Time, paused bool) Action {
	if len(p.toRelease) > 0 {
		e := p.toRelease[0]
		p.toRelease = p.toRelease[1:]
		p.queue.remove(e)
		return Release{e.Call}
	}

	wakeAt := earlier(p.capacity.expireOffers(now), p.endBackoffs(now))
	nextOfferAt, free := p.capacity.nextOpening()
	canOffer := free > 0 && !paused && len(p.unstarted) < maxUnstarted
	if canOffer && now.Before(nextOfferAt) {
		canOffer = false
		wakeAt = earlier(wakeAt, nextOfferAt)
	}

	var next *group
	if canOffer {
		next = p.nextGroup()
	}

	// A read that is due goes before an offer, unless reads are taking too much of the time.
	hasCallReady := next != nil && !next.waiting.empty()
	readBudgetLeft := !now.Before(p.readBegan.Add(2 * p.capacity.readTook)) // reads take at most half of the time
	readsFirst := !p.justRead && (readBudgetLeft || p.queue.hasMissed())
	if !hasCallReady || readsFirst {
		read, readAt := p.queue.planRead(now, canOffer, next)
		if !readAt.After(now) {
			return read
		}
		wakeAt = earlier(wakeAt, readAt)
	}

	if hasCallReady {
		return p.sendOffer(now, next, min(free/2, maxCallsPerOffer))
	}

	if !p.queue.isEmpty() {
		p.lastBusyAt = now
	} else if now.Sub(p.lastBusyAt) >= idleFor {
		return Stop{}
	}
	return Wait{earlier(wakeAt, p.lastBusyAt.Add(idleFor))}
}

// nextGroup returns the group that may offer a permit to a call next, or nil. It sets aside the calls that are already running.
func (p *Planner) nextGroup() *group {
	for {
		g := p.queue.firstReadyGroup(p.capacity.groupHasRoom, p.isAvailable)
		if g == nil || g.waiting.empty() {
			return g
		}
		if _, runs := p.runningElsewhere[g.waiting.first().ID]; !runs {
			return g
		}
		e := p.queue.take(g)
		p.skipped[e.ID] = e
	}
}

// sendOffer offers a permit to the first call of g. If its receiver has failed, that is only a probe, which costs the others nothing.
// If the next offers would go to the same receiver, it gets them too, up to maxCount in all.
func (p *Planner) sendOffer(now time.Time, g *group, maxCount int) Action {
	first := p.beginOffer(now, g)
	if first.needsProbe {
		p.unstarted[first.Receiver] = 1
		return Probe{first.Call}
	}

	calls := []Call{first.Call}
	for p.isAsync && first.lateAnswers == 0 && len(calls) < maxCount {
		nextOfferAt, _ := p.capacity.nextOpening()
		g = p.nextGroup()
		if now.Before(nextOfferAt) || g == nil || g.waiting.empty() {
			break
		}
		if next := g.waiting.first(); next.Receiver != first.Receiver || next.needsProbe {
			break
		}
		calls = append(calls, p.beginOffer(now, g).Call)
	}
	p.unstarted[first.Receiver] = len(calls)
	return Offer{Calls: calls, ReportActivation: first.shortened}
}

// beginOffer takes the first call of g.
func (p *Planner) beginOffer(now time.Time, g *group) *offer {
	o := &offer{entry: p.queue.take(g)}
	o.offeredAt = now
	p.offers[o.ID] = o
	p.offerCounts[o.Receiver]++
	if !o.needsProbe {
		p.capacity.addPending(o, now)
		p.queue.moveToBack(g)
	}
	return o
}

// decrementUnstarted records that one offer of a receiver has started or ended.
func (p *Planner) decrementUnstarted(receiver string) {
	p.unstarted[receiver]--
	if p.unstarted[receiver] == 0 {
		delete(p.unstarted, receiver)
	}
}

// OnRead reports the result of a Read. It has fewer than half of r.Limit calls only if the queue has no more.
func (p *Planner) OnRead(now time.Time, r Read, calls []Call) {
	p.capacity.noteRead(now.Sub(p.readBegan))
	// A call that is still queued although its answer did not say so must not be attempted again. Its receiver may be of a Manual kind
	// that has handled it and not saved yet, which only an inbox knows.
	p.toRelease = append(p.toRelease, p.queue.applyRead(now, r, calls)...)
}

// OnQueued reports that calls have joined the queue, the first of them with the given time.
func (p *Planner) OnQueued(at time.Time) {
	p.queue.noteQueued(at)
	p.capacity.noteQueued(at)
}

// OnSemaphore reports a stored semaphore, with its LastStart and LastLoss by the planner's own clock.
func (p *Planner) OnSemaphore(stored semaphore.State) { p.capacity.setSemaphore(stored) }

// OnMembersChanged reports when the members have last changed.
func (p *Planner) OnMembersChanged(at time.Time) { p.capacity.noteMembersChanged(at) }

// OnSemaphoreWrite reports how long the last write of the semaphore has taken.
func (p *Planner) OnSemaphoreWrite(took time.Duration) { p.capacity.noteWrite(took) }

// OnUpdate reports an update, which may not be stored yet.
func (p *Planner) OnUpdate(u semaphore.Update) { p.capacity.setHolding(u.Member, u.Holding) }

// OnStarted reports that the last semaphore or update counts the call with the given ID.
func (p *Planner) OnStarted(now time.Time, id string) {
	o := p.offers[id]
	if o == nil || o.started {
		return
	}
	o.started = true
	p.capacity.noteStart(o, now)
	p.decrementUnstarted(o.Receiver)
	p.queue.restoreReceiver(o.group.name, o.Receiver)
}

// OnReceiverActive reports that the receiver of an offer with ReportActivation is active, so its activation is not why it is silent.
func (p *Planner) OnReceiverActive() { p.capacity.allowShortening() }

// OnMethodAsync reports that an attempt has freed its receiver for other calls before ending.
func (p *Planner) OnMethodAsync() {
	if !p.isAsync {
		p.isAsync = true
		for _, o := range p.offers {
			p.queue.restoreReceiver(o.group.name, o.Receiver)
		}
	}
}

// OnRunningSet reports what the members are running. The planner takes ownership of s.
func (p *Planner) OnRunningSet(now time.Time, s RunningSet) {
	p.runningElsewhere = s.Running
	p.capacity.nextExpiry = now
	for _, id := range p.endedSinceReport {
		delete(p.runningElsewhere, id)
	}

	p.endedSinceReport = nil
	for id := range p.runningElsewhere {
		if p.offers[id] != nil {
			delete(p.runningElsewhere, id)
		}
	}

	for id := range p.skipped {
		if _, runs := p.runningElsewhere[id]; !runs {
			p.OnInterrupted(id)
		}
	}
}

// OnInterrupted reports that an attempt at a call has ended, and that the call may still be queued.
func (p *Planner) OnInterrupted(id string) {
	if _, ran := p.runningElsewhere[id]; ran {
		p.endedSinceReport = append(p.endedSinceReport, id)
		delete(p.runningElsewhere, id)
	}
	if e := p.skipped[id]; e != nil {
		delete(p.skipped, id)
		p.queue.putBack(e)
	}
}

// endOffer ends the offer of a call, and returns it.
func (p *Planner) endOffer(id string) *offer {
	o := p.offers[id]
	delete(p.offers, id)
	if !o.started {
		p.decrementUnstarted(o.Receiver)
	}
	p.offerCounts[o.Receiver]--
	if p.offerCounts[o.Receiver] == 0 {
		delete(p.offerCounts, o.Receiver)
	}
	p.queue.restoreReceiver(o.group.name, o.Receiver)
	return o
}

// OnProbeResult reports the result of the probe for a call.
func (p *Planner) OnProbeResult(now time.Time, id string, answered bool) {
	e := p.endOffer(id).entry
	e.needsProbe = !answered
	if e.needsProbe {
		p.recordFailure(e)
		return
	}
	p.backOff(e, now.Add(backoffTick))
	p.queue.putBack(e)
}

// OnAnswer reports the result of the offer for a call.
func (p *Planner) OnAnswer(now time.Time, id string, a Answer) {
	o := p.endOffer(id)
	e := o.entry
	took := now.Sub(o.offeredAt)
	isLate := !now.Before(o.expiresAt)
	p.capacity.noteAnswer(o, a, now)
	switch {
	case !a.StillQueued:
		p.queue.remove(e)
	case a.NoRoom:
		if isLate {
			e.lateAnswers++
			if took >= veryLateAnswer {
				e.lateAnswers++
			}
		}
		p.queue.putBack(e)
	case a.NotAttempted || !o.started: // the receiver could not take the call
		e.needsProbe = true
		p.recordFailure(e)
	default: // the attempt was interrupted
		e.lateAnswers = 0
		e.wasInterrupted = true
		if took >= longRun {
			e.failures = 0
		}
		p.recordFailure(e)
	}
}

// recordFailure backs off from the receiver of a call that is still queued after its offer, and puts the call back or releases it.
func (p *Planner) recordFailure(e *entry) {
	e.failures++
	p.backOff(e, e.offeredAt.Add(backoff.Delay(e.failures, minBackoff, maxBackoff)))
	if e.failures >= maxFailures {
		p.toRelease = append(p.toRelease, e)
	} else {
		p.queue.putBack(e)
	}
}

func (p *Planner) backOff(e *entry, until time.Time) {
	p.backingOff[e.Receiver] = receiverBackoff{until: until, group: e.group.name}
	p.nextBackoffEnd = earlier(p.nextBackoffEnd, until)
}

// endBackoffs makes the receivers available whose backoff is over. It returns when the next may be.
func (p *Planner) endBackoffs(now time.Time) time.Time {
	if now.Before(p.nextBackoffEnd) {
		return p.nextBackoffEnd
	}
	next := now.Add(time.Hour)
	for receiver, r := range p.backingOff {
		if now.Before(r.until) {
			next = earlier(next, r.until)
		} else {
			delete(p.backingOff, receiver)
			p.queue.restoreReceiver(r.group, receiver)
		}
	}
	p.nextBackoffEnd = timers.Later(next, now.Add(backoffTick))
	return p.nextBackoffEnd
}

// isAvailable reports whether a receiver may get another offer now.
func (p *Planner) isAvailable(receiver string) bool {
	_, backsOff := p.backingOff[receiver]
	occupied := !p.isAsync && p.offerCounts[receiver] > 0
	return !backsOff && !occupied && p.unstarted[receiver] == 0
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
