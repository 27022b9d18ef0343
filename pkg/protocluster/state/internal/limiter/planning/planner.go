package planning

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// This file chooses which queued call of a limited method is invited next. An invitation asks the call's receiver to claim a permit,
// the right to run one call, and to run it. If the call is still queued afterward for any reason but a full limit, that is a
// setback, and the planner backs off from the receiver. It probes a receiver that has failed before it invites it again.

const (
	// An answer that comes too late for its permit counts twice if it has taken veryLateAnswer.
	veryLateAnswer = 30 * time.Second
	// maxCallsPerInvite limits the calls in one Invite.
	maxCallsPerInvite = 32
	// The backoff after a setback doubles from minBackoff to maxBackoff, and counts from the invitation.
	minBackoff, maxBackoff = time.Second, 30 * time.Second
	// backoffTick is the precision of backoffs. A probe is followed by one that long, so that receivers which recover together keep
	// their order.
	backoffTick = 100 * time.Millisecond
	// maxSetbacks is the number of consecutive setbacks after which a call is released.
	maxSetbacks = 8
	// longRun is how long an attempt must have run for its interruption to end a series of setbacks.
	longRun = 10 * time.Second
	// maxUnstarted limits the receivers that have neither started nor answered. So many mean an overload, which more would worsen.
	maxUnstarted = 2000
	// idleFor is how long a planner outlasts its last call.
	idleFor = time.Second
)

// A Planner invites the calls of one method. Call [Planner.Next] and carry out the action, again and again. Report the result of a
// Read before any other call.
type Planner struct {
	capacity capacity
	queue    *queue

	invitations      map[string]*invitation     // the invitations and probes that have no answer yet, by the ID of their call
	invitationCounts map[string]int             // the number of invitations, by receiver
	unstarted        map[string]int             // the number of invitations that are not known to have started, by receiver
	backingOff       map[string]receiverBackoff // by receiver
	runningElsewhere map[string]bool            // the IDs of the running calls that this planner has not invited; see Survey
	endedSinceSurvey []string                   // those that have been interrupted since the last survey, which the next may still list
	skipped          map[string]*entry          // the calls that were not invited because they are in runningElsewhere
	toRelease        []*entry                   // calls to be taken out of the queue; see Release

	isAsync        bool      // the method has been seen to await, so a receiver can run several calls at a time
	nextBackoffEnd time.Time // no backoff ends before this
	lastBusyAt     time.Time // when the planner last had a call

	justRead  bool      // the last action was a read; a slow store must not keep the planner from getting to an invitation
	readBegan time.Time // of the last read
}

// An invitation is a request to the receiver of a call that has not been answered yet. A probe counts as one too.
type invitation struct {
	*entry

	promisedUntil time.Time // until then, the planner keeps a permit free for it
	started       bool      // the ledger counts its call
	shortened     bool      // promisedUntil is earlier than usual, because the receivers before it were silent
	reserved      bool      // promisedUntil is later than usual, at the others' expense
	refused       bool      // it has been answered, but the permit that it found missing stays unused until promisedUntil
}

// A receiverBackoff is a time during which a receiver gets no invitations.
type receiverBackoff struct {
	until time.Time
	group string
}

// NewPlanner returns a planner. The function groupOf returns the group of a receiver, and is nil if the method has none. The method's last
// start was at the given time, which may be zero.
func NewPlanner(limit semaphore.Limit, groupOf func(receiver string) string, lastStart, now time.Time) *Planner {
	return &Planner{
		capacity:         newCapacity(limit, lastStart),
		queue:            newQueue(groupOf, now),
		invitations:      make(map[string]*invitation),
		invitationCounts: make(map[string]int),
		unstarted:        make(map[string]int),
		backingOff:       make(map[string]receiverBackoff),
		skipped:          make(map[string]*entry),
		lastBusyAt:       now,
	}
}

// LastStart returns when the last call that a planner has invited began.
func (p *Planner) LastStart() time.Time { return p.capacity.lastStart }

// HasWaitingCalls reports whether a call may be waiting for room, so that a new one must not go first.
func (p *Planner) HasWaitingCalls() bool {
	return len(p.capacity.promised) > 0 || p.queue.mayHaveMore()
}

// NeedsSurvey reports whether the planner depends on a Survey that will go out of date.
func (p *Planner) NeedsSurvey() bool { return len(p.runningElsewhere) > 0 }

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

	wakeAt := earlier(p.capacity.expirePromises(now), p.endBackoffs(now))
	nextInviteAt, free := p.capacity.nextOpening()
	canInvite := free > 0 && !paused && len(p.unstarted) < maxUnstarted
	if canInvite && now.Before(nextInviteAt) {
		canInvite = false
		wakeAt = earlier(wakeAt, nextInviteAt)
	}

	var next *group
	if canInvite {
		next = p.nextGroup()
	}

	// A read that is due goes before an invitation, unless reads are taking too much of the time.
	hasCallToInvite := next != nil && !next.waiting.empty()
	readBudgetLeft := !now.Before(p.readBegan.Add(2 * p.capacity.readTook)) // reads take at most half of the time
	readsFirst := !p.justRead && (readBudgetLeft || p.queue.hasMissed())
	if !hasCallToInvite || readsFirst {
		read, readAt := p.queue.planRead(now, canInvite, next)
		if !readAt.After(now) {
			return read
		}
		wakeAt = earlier(wakeAt, readAt)
	}

	if hasCallToInvite {
		return p.invite(now, next, min(free/2, maxCallsPerInvite))
	}

	if !p.queue.isEmpty() {
		p.lastBusyAt = now
	} else if now.Sub(p.lastBusyAt) >= idleFor {
		return Stop{}
	}
	return Wait{earlier(wakeAt, p.lastBusyAt.Add(idleFor))}
}

// nextGroup returns the group that may invite a call next, or nil. It sets aside the calls that are already running.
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

// invite invites the first call of g. If its receiver has failed, that is only a probe, which costs the others nothing.
// If the next invitations would go to the same receiver, it gets them too, up to maxCount in all.
func (p *Planner) invite(now time.Time, g *group, maxCount int) Action {
	first := p.beginInvitation(now, g)
	if first.needsProbe {
		p.unstarted[first.Receiver] = 1
		return Probe{first.Call}
	}

	calls := []Call{first.Call}
	for p.isAsync && first.lateAnswers == 0 && len(calls) < maxCount {
		nextInviteAt, _ := p.capacity.nextOpening()
		g = p.nextGroup()
		if now.Before(nextInviteAt) || g == nil || g.waiting.empty() {
			break
		}
		if next := g.waiting.first(); next.Receiver != first.Receiver || next.needsProbe {
			break
		}
		calls = append(calls, p.beginInvitation(now, g).Call)
	}
	p.unstarted[first.Receiver] = len(calls)
	return Invite{Calls: calls, ReportActivation: first.shortened}
}

// beginInvitation takes the first call of g.
func (p *Planner) beginInvitation(now time.Time, g *group) *invitation {
	inv := &invitation{entry: p.queue.take(g)}
	inv.invitedAt = now
	p.invitations[inv.ID] = inv
	p.invitationCounts[inv.Receiver]++
	if !inv.needsProbe {
		p.capacity.promisePermit(inv, now)
		p.queue.moveToBack(g)
	}
	return inv
}

// decrementUnstarted records that one invitation of a receiver has started or ended.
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

// OnLedger reports a stored ledger, with its LastStart and LastLoss by the planner's own clock.
func (p *Planner) OnLedger(stored semaphore.Ledger) { p.capacity.setLedger(stored) }

// OnMembersChanged reports when the members have last changed.
func (p *Planner) OnMembersChanged(at time.Time) { p.capacity.noteMembersChanged(at) }

// OnLedgerWrite reports how long the last write of the ledger has taken.
func (p *Planner) OnLedgerWrite(took time.Duration) { p.capacity.noteWrite(took) }

// OnUpdate reports an update, which may not be stored yet.
func (p *Planner) OnUpdate(u semaphore.Update) { p.capacity.setHolding(u.Member, u.Holding) }

// OnStarted reports that the last ledger or update counts the call with the given ID.
func (p *Planner) OnStarted(now time.Time, id string) {
	inv := p.invitations[id]
	if inv == nil || inv.started {
		return
	}
	inv.started = true
	p.capacity.noteStart(inv, now)
	p.decrementUnstarted(inv.Receiver)
	p.queue.restoreReceiver(inv.group.name, inv.Receiver)
}

// OnReceiverActive reports that the receiver of an invitation with ReportActivation is active, so its activation is not why it is silent.
func (p *Planner) OnReceiverActive() { p.capacity.allowShortening() }

// OnMethodAsync reports that an attempt has freed its receiver for other calls before ending.
func (p *Planner) OnMethodAsync() {
	if !p.isAsync {
		p.isAsync = true
		for _, inv := range p.invitations {
			p.queue.restoreReceiver(inv.group.name, inv.Receiver)
		}
	}
}

// OnSurvey reports what the members are running. The planner takes ownership of s.
func (p *Planner) OnSurvey(now time.Time, s Survey) {
	p.runningElsewhere = s.Running
	p.capacity.nextExpiry = now
	for _, id := range p.endedSinceSurvey {
		delete(p.runningElsewhere, id)
	}

	p.endedSinceSurvey = nil
	for id := range p.runningElsewhere {
		if p.invitations[id] != nil {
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
		p.endedSinceSurvey = append(p.endedSinceSurvey, id)
		delete(p.runningElsewhere, id)
	}
	if e := p.skipped[id]; e != nil {
		delete(p.skipped, id)
		p.queue.putBack(e)
	}
}

// endInvitation ends the invitation of a call, and returns it.
func (p *Planner) endInvitation(id string) *invitation {
	inv := p.invitations[id]
	delete(p.invitations, id)
	if !inv.started {
		p.decrementUnstarted(inv.Receiver)
	}
	p.invitationCounts[inv.Receiver]--
	if p.invitationCounts[inv.Receiver] == 0 {
		delete(p.invitationCounts, inv.Receiver)
	}
	p.queue.restoreReceiver(inv.group.name, inv.Receiver)
	return inv
}

// OnProbeResult reports the result of the probe for a call.
func (p *Planner) OnProbeResult(now time.Time, id string, answered bool) {
	e := p.endInvitation(id).entry
	e.needsProbe = !answered
	if e.needsProbe {
		p.recordSetback(e)
		return
	}
	p.backOff(e, now.Add(backoffTick))
	p.queue.putBack(e)
}

// OnAnswer reports the result of the invitation for a call.
func (p *Planner) OnAnswer(now time.Time, id string, a Answer) {
	inv := p.endInvitation(id)
	e := inv.entry
	took := now.Sub(inv.invitedAt)
	isLate := !now.Before(inv.promisedUntil)
	p.capacity.noteAnswer(inv, a, now)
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
	case a.NotAttempted || !inv.started: // the receiver could not take the call
		e.needsProbe = true
		p.recordSetback(e)
	default: // the attempt was interrupted
		e.lateAnswers = 0
		e.wasInterrupted = true
		if took >= longRun {
			e.setbacks = 0
		}
		p.recordSetback(e)
	}
}

// recordSetback backs off from the receiver of a call that is still queued after its invitation, and puts the call back or releases it.
func (p *Planner) recordSetback(e *entry) {
	e.setbacks++
	p.backOff(e, e.invitedAt.Add(backoff.Delay(e.setbacks, minBackoff, maxBackoff)))
	if e.setbacks >= maxSetbacks {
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

// isAvailable reports whether a receiver may get another invitation now.
func (p *Planner) isAvailable(receiver string) bool {
	_, backsOff := p.backingOff[receiver]
	occupied := !p.isAsync && p.invitationCounts[receiver] > 0
	return !backsOff && !occupied && p.unstarted[receiver] == 0
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
