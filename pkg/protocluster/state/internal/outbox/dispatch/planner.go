package dispatch

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/ledger"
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
	toRelease        []*entry                   // to be released

	isAsync        bool      // the method has been seen to await, so a receiver can run several calls at a time
	nextBackoffEnd time.Time // no backoff ends before this
	lastBusyAt     time.Time // when the planner last had a call

	justRead  bool      // the last action was a read; a slow store must not keep the planner from getting to an invitation
	readBegan time.Time // of the last read
}

// An invitation is an invitation or a probe.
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
func NewPlanner(limit ledger.Limit, groupOf func(receiver string) string, lastStart, now time.Time) *Planner {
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
func (l *Planner) LastStart() time.Time { return l.capacity.lastStart }

// HasWaitingCalls reports whether a call may be waiting for room, so that a new one must not go first.
func (l *Planner) HasWaitingCalls() bool {
	return len(l.capacity.promised) > 0 || l.queue.mayHaveMore()
}

// NeedsSurvey reports whether the planner depends on a Survey that will go out of date.
func (l *Planner) NeedsSurvey() bool { return len(l.runningElsewhere) > 0 }

// Next returns the next action.
func (l *Planner) Next(now time.Time, paused bool) Action {
	action := l.chooseAction(now, paused)
	_, l.justRead = action.(Read)
	if l.justRead {
		l.readBegan = now
	}
	return action
}

func (l *Planner) chooseAction(now time.Time, paused bool) Action {
	if len(l.toRelease) > 0 {
		e := l.toRelease[0]
		l.toRelease = l.toRelease[1:]
		l.queue.remove(e)
		return Release{e.Call}
	}

	wakeAt := earlier(l.capacity.expirePromises(now), l.endBackoffs(now))
	nextInviteAt, free := l.capacity.nextOpening()
	canInvite := free > 0 && !paused && len(l.unstarted) < maxUnstarted
	if canInvite && now.Before(nextInviteAt) {
		canInvite = false
		wakeAt = earlier(wakeAt, nextInviteAt)
	}

	var next *group
	if canInvite {
		next = l.nextGroup()
	}

	// A read that is due goes before an invitation, unless reads are taking too much of the time.
	hasCallToInvite := next != nil && !next.waiting.empty()
	readBudgetLeft := !now.Before(l.readBegan.Add(2 * l.capacity.readTook)) // reads take at most half of the time
	readsFirst := !l.justRead && (readBudgetLeft || l.queue.hasMissed())
	if !hasCallToInvite || readsFirst {
		read, readAt := l.queue.planRead(now, canInvite, next)
		if !readAt.After(now) {
			return read
		}
		wakeAt = earlier(wakeAt, readAt)
	}

	if hasCallToInvite {
		return l.invite(now, next, min(free/2, maxCallsPerInvite))
	}

	if !l.queue.isEmpty() {
		l.lastBusyAt = now
	} else if now.Sub(l.lastBusyAt) >= idleFor {
		return Stop{}
	}
	return Wait{earlier(wakeAt, l.lastBusyAt.Add(idleFor))}
}

// nextGroup returns the group that may invite a call next, or nil. It sets aside the calls that are already running.
func (l *Planner) nextGroup() *group {
	for {
		g := l.queue.firstReadyGroup(l.capacity.groupHasRoom, l.isAvailable)
		if g == nil || g.waiting.empty() {
			return g
		}
		if _, runs := l.runningElsewhere[g.waiting.first().ID]; !runs {
			return g
		}
		e := l.queue.take(g)
		l.skipped[e.ID] = e
	}
}

// invite invites the first call of g. If its receiver has failed, that is only a probe, which costs the others nothing.
// If the next invitations would go to the same receiver, it gets them too, up to maxCount in all.
func (l *Planner) invite(now time.Time, g *group, maxCount int) Action {
	first := l.beginInvitation(now, g)
	if first.needsProbe {
		l.unstarted[first.Receiver] = 1
		return Probe{first.Call}
	}

	calls := []Call{first.Call}
	for l.isAsync && first.lateAnswers == 0 && len(calls) < maxCount {
		nextInviteAt, _ := l.capacity.nextOpening()
		g = l.nextGroup()
		if now.Before(nextInviteAt) || g == nil || g.waiting.empty() {
			break
		}
		if next := g.waiting.first(); next.Receiver != first.Receiver || next.needsProbe {
			break
		}
		calls = append(calls, l.beginInvitation(now, g).Call)
	}
	l.unstarted[first.Receiver] = len(calls)
	return Invite{Calls: calls, ReportActivation: first.shortened}
}

// beginInvitation takes the first call of g.
func (l *Planner) beginInvitation(now time.Time, g *group) *invitation {
	t := &invitation{entry: l.queue.take(g)}
	t.invitedAt = now
	l.invitations[t.ID] = t
	l.invitationCounts[t.Receiver]++
	if !t.needsProbe {
		l.capacity.promisePermit(t, now)
		l.queue.moveToBack(g)
	}
	return t
}

// decrementUnstarted records that one invitation of a receiver has started or ended.
func (l *Planner) decrementUnstarted(receiver string) {
	l.unstarted[receiver]--
	if l.unstarted[receiver] == 0 {
		delete(l.unstarted, receiver)
	}
}

// OnRead reports the result of a Read. It has fewer than half of r.Limit calls only if the queue has no more.
func (l *Planner) OnRead(now time.Time, r Read, calls []Call) {
	l.capacity.noteRead(now.Sub(l.readBegan))
	// A call that is still queued although its answer did not say so must not be attempted again. Its receiver may be of a Manual kind
	// that has handled it and not saved yet, which only an inbox knows.
	l.toRelease = append(l.toRelease, l.queue.applyRead(now, r, calls)...)
}

// OnQueued reports that calls have joined the queue, the first of them with the given time.
func (l *Planner) OnQueued(at time.Time) {
	l.queue.noteQueued(at)
	l.capacity.noteQueued(at)
}

// OnLedger reports a stored ledger, with its LastStart and Lost by the planner's own clock.
func (l *Planner) OnLedger(stored ledger.Ledger) { l.capacity.setLedger(stored) }

// OnMembersChanged reports when the members have last changed.
func (l *Planner) OnMembersChanged(at time.Time) { l.capacity.noteMembersChanged(at) }

// OnLedgerWrite reports how long the last write of the ledger has taken.
func (l *Planner) OnLedgerWrite(took time.Duration) { l.capacity.noteWrite(took) }

// OnUpdate reports an update, which may not be stored yet.
func (l *Planner) OnUpdate(u ledger.Update) { l.capacity.setHolding(u.Member, u.Holding) }

// OnStarted reports that the last ledger or update counts the call with the given ID.
func (l *Planner) OnStarted(now time.Time, id string) {
	t := l.invitations[id]
	if t == nil || t.started {
		return
	}
	t.started = true
	l.capacity.noteStart(t, now)
	l.decrementUnstarted(t.Receiver)
	l.queue.restoreReceiver(t.group.name, t.Receiver)
}

// OnReceiverActive reports that the receiver of an invitation with ReportActivation is active, so its activation is not why it is silent.
func (l *Planner) OnReceiverActive() { l.capacity.allowShortening() }

// OnMethodAsync reports that an attempt has freed its receiver for other calls before ending.
func (l *Planner) OnMethodAsync() {
	if !l.isAsync {
		l.isAsync = true
		for _, t := range l.invitations {
			l.queue.restoreReceiver(t.group.name, t.Receiver)
		}
	}
}

// OnSurvey reports what the members are running. The planner takes ownership of s.
func (l *Planner) OnSurvey(now time.Time, s Survey) {
	l.runningElsewhere = s.Running
	l.capacity.nextExpiry = now
	for _, id := range l.endedSinceSurvey {
		delete(l.runningElsewhere, id)
	}

	l.endedSinceSurvey = nil
	for id := range l.runningElsewhere {
		if l.invitations[id] != nil {
			delete(l.runningElsewhere, id)
		}
	}

	for id := range l.skipped {
		if _, runs := l.runningElsewhere[id]; !runs {
			l.OnInterrupted(id)
		}
	}
}

// OnInterrupted reports that an attempt at a call has ended, and that the call may still be queued.
func (l *Planner) OnInterrupted(id string) {
	if _, ran := l.runningElsewhere[id]; ran {
		l.endedSinceSurvey = append(l.endedSinceSurvey, id)
		delete(l.runningElsewhere, id)
	}
	if e := l.skipped[id]; e != nil {
		delete(l.skipped, id)
		l.queue.putBack(e)
	}
}

// endInvitation ends the invitation of a call, and returns it.
func (l *Planner) endInvitation(id string) *invitation {
	t := l.invitations[id]
	delete(l.invitations, id)
	if !t.started {
		l.decrementUnstarted(t.Receiver)
	}
	l.invitationCounts[t.Receiver]--
	if l.invitationCounts[t.Receiver] == 0 {
		delete(l.invitationCounts, t.Receiver)
	}
	l.queue.restoreReceiver(t.group.name, t.Receiver)
	return t
}

// OnProbeResult reports the result of the probe for a call.
func (l *Planner) OnProbeResult(now time.Time, id string, answered bool) {
	e := l.endInvitation(id).entry
	e.needsProbe = !answered
	if e.needsProbe {
		l.recordSetback(e)
		return
	}
	l.backOff(e, now.Add(backoffTick))
	l.queue.putBack(e)
}

// OnAnswer reports the result of the invitation for a call.
func (l *Planner) OnAnswer(now time.Time, id string, a Answer) {
	t := l.endInvitation(id)
	e := t.entry
	took := now.Sub(t.invitedAt)
	isLate := !now.Before(t.promisedUntil)
	l.capacity.noteAnswer(t, a, now)
	switch {
	case !a.StillQueued:
		l.queue.remove(e)
	case a.NoRoom:
		if isLate {
			e.lateAnswers++
			if took >= veryLateAnswer {
				e.lateAnswers++
			}
		}
		l.queue.putBack(e)
	case a.NotAttempted || !t.started: // the receiver could not take the call
		e.needsProbe = true
		l.recordSetback(e)
	default: // the attempt was interrupted
		e.lateAnswers = 0
		e.wasInterrupted = true
		if took >= longRun {
			e.setbacks = 0
		}
		l.recordSetback(e)
	}
}

// recordSetback backs off from the receiver of a call that is still queued after its invitation, and puts the call back or releases it.
func (l *Planner) recordSetback(e *entry) {
	e.setbacks++
	l.backOff(e, e.invitedAt.Add(backoff.Delay(e.setbacks, minBackoff, maxBackoff)))
	if e.setbacks >= maxSetbacks {
		l.toRelease = append(l.toRelease, e)
	} else {
		l.queue.putBack(e)
	}
}

func (l *Planner) backOff(e *entry, until time.Time) {
	l.backingOff[e.Receiver] = receiverBackoff{until: until, group: e.group.name}
	l.nextBackoffEnd = earlier(l.nextBackoffEnd, until)
}

// endBackoffs makes the receivers available whose backoff is over. It returns when the next may be.
func (l *Planner) endBackoffs(now time.Time) time.Time {
	if now.Before(l.nextBackoffEnd) {
		return l.nextBackoffEnd
	}
	next := now.Add(time.Hour)
	for receiver, r := range l.backingOff {
		if now.Before(r.until) {
			next = earlier(next, r.until)
		} else {
			delete(l.backingOff, receiver)
			l.queue.restoreReceiver(r.group, receiver)
		}
	}
	l.nextBackoffEnd = later(next, now.Add(backoffTick))
	return l.nextBackoffEnd
}

// isAvailable reports whether a receiver may get another invitation now.
func (l *Planner) isAvailable(receiver string) bool {
	_, backsOff := l.backingOff[receiver]
	occupied := !l.isAsync && l.invitationCounts[receiver] > 0
	return !backsOff && !occupied && l.unstarted[receiver] == 0
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
