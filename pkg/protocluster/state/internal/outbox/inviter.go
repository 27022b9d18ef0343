package outbox

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/census"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/dispatch"
)

// This file is the leader's side of a limit. Calls that found no free permit wait in a stored queue. A dispatch.Planner decides
// which of them goes next, and the inviter does the I/O: it reads the queue, invites each call's receiver to claim a permit and run
// the call, and passes the answers back as events.

const (
	// inviteTimeout limits the first request for an invitation. The attempt or the receiver's mailbox may take longer, and the request is then
	// repeated with repeatTimeout. That is longer, because a refusal that comes after the timeout is lost.
	inviteTimeout, repeatTimeout = 10 * time.Second, 2 * time.Minute
	// refreshEvery is how often an inviter checks the pause and the ledger.
	refreshEvery = pauseLag / 2
	// leasePoll is how often an inviter checks whether its member has got a lease.
	leasePoll = 20 * time.Millisecond
	// surveyEvery is how often an inviter asks the members what they are running, while it depends on that. They must answer in that time.
	surveyEvery = time.Second
)

// An inviter carries out the actions of a method's dispatch.Planner. It runs while this member leads and the method has a queue.
type inviter struct {
	*method

	wake chan struct{} // signals that events is not empty

	mu      sync.Mutex
	active  bool           // run has not returned
	events  []plannerEvent // for run; empty unless active
	isAsync bool           // an attempt at the method has let its receiver go on with other calls, as grain.Await does

	openInvitations sync.Map // the time of each open invitation, by its *dispatch.Call

	// Only run uses these.
	surveyedEpoch uint64 // the view's epoch when the members were last asked what they are running; zero before the first time
	surveyedAt    time.Time
}

// A plannerEvent tells a dispatch.Planner something.
type plannerEvent func(l *dispatch.Planner, now time.Time)

func newInviter(m *method) *inviter { return &inviter{method: m, wake: make(chan struct{}, 1)} }

// start runs the inviter, unless it is running.
func (l *inviter) start() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.active {
		l.active = l.tasks.Go("lane", l.run) != nil
	}
}

// sendEvent passes e to the inviter, if it is running.
func (l *inviter) sendEvent(e plannerEvent) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.active {
		l.events = append(l.events, e)
		signal(l.wake)
	}
}

// handleQueued handles a member's report of the calls that it has queued.
func (l *inviter) handleQueued(m *statepb.Queued) {
	if l.isLeader() {
		l.start()
	}
	l.sendEvent(func(planner *dispatch.Planner, _ time.Time) {
		for _, ms := range m.GetQueuedMs() {
			planner.OnQueued(time.UnixMilli(ms))
		}
		for _, id := range m.GetInterrupted() {
			planner.OnInterrupted(id)
		}
	})
}

func (l *inviter) noteAsync() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isAsync = true
}

// passEvents passes the events to machine.
func (l *inviter) passEvents(planner *dispatch.Planner) {
	l.mu.Lock()
	events, awaits := l.events, l.isAsync
	l.events = nil
	l.mu.Unlock()
	for _, e := range events {
		e(planner, time.Now())
	}
	planner.OnMembersChanged(*l.viewChangedAt.Load())
	if awaits {
		planner.OnMethodAsync()
	}
}

// run invites calls until the queue has been empty for a while, or this member no longer leads.
func (l *inviter) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var requests sync.WaitGroup
	defer l.markStopped()
	defer requests.Wait()
	defer cancel()
	l.ledgerWriter.refresh()
	saved := l.loadCheckpoint(ctx)
	planner := dispatch.NewPlanner(l.limit, l.groupOf, saved.LastStart, time.Now())
	var paused bool
	var pauseErr error // why paused is unknown
	for refreshedAt := (time.Time{}); ctx.Err() == nil && l.isLeader(); {
		if time.Since(refreshedAt) >= refreshEvery { // counted from the end of the read, which may be slow
			l.ledgerWriter.refresh()
			l.surveyIfDue(ctx, planner, &requests)
			paused, pauseErr = l.isPaused(ctx)
			refreshedAt = time.Now()
			lastStart := laterOf(l.permits.timing().lastStart, planner.LastStart())
			if pauseErr == nil && !l.updateCheckpoint(ctx, &saved, lastStart, paused) {
				return // another member has taken over
			}
		}
		l.passEvents(planner)
		// While a cluster starts, no member has a lease. Invitations would pile up, and their receivers would then claim in any order.
		if !l.mayServe() {
			background.Sleep(ctx, leasePoll)
			continue
		}
		mustNotInvite := paused || l.isWindingDown() || pauseErr != nil
		action := planner.Next(time.Now(), mustNotInvite)
		l.ledgerWriter.setWaiting(paused || planner.HasWaitingCalls())
		switch a := action.(type) {
		case dispatch.Read:
			l.readQueue(ctx, planner, a)
		case dispatch.Invite:
			l.inviteAll(ctx, a, saved.Resumed, &requests)
		case dispatch.Probe:
			requests.Go(func() { l.probe(ctx, a.Call) })
		case dispatch.Release:
			l.release(ctx, a.Call)
		case dispatch.Wait:
			l.waitForEvent(ctx, min(time.Until(a.Until), refreshEvery-time.Since(refreshedAt)))
		case dispatch.Stop:
			l.reportEmpty()
			return
		}
	}
	l.surveyedEpoch = 0
}

// markStopped records that run has returned. If a call has been queued meanwhile, the dispatcher's next poll finds it.
func (l *inviter) markStopped() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active = false
	l.events = nil
}

// waitForEvent waits up to d for an event.
func (l *inviter) waitForEvent(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-l.wake:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// surveyIfDue asks the members what they are running, if they have changed or machine depends on that. The first time, it waits a
// moment for their answers.
func (l *inviter) surveyIfDue(ctx context.Context, planner *dispatch.Planner, requests *sync.WaitGroup) {
	epoch := l.node.View().Epoch
	if isCurrent := epoch == l.surveyedEpoch && !planner.NeedsSurvey(); isCurrent || time.Since(l.surveyedAt) < surveyEvery {
		return
	}

	first := l.surveyedEpoch == 0
	l.surveyedEpoch = epoch
	l.surveyedAt = time.Now()
	replies := census.Send(l.node, l.kind, &statepb.Census{}, surveyEvery)
	firstAnswers, done := context.WithTimeout(ctx, refreshEvery/2)
	requests.Go(func() {
		defer done()
		s := l.collectSurvey(ctx, replies)
		l.sendEvent(func(planner *dispatch.Planner, now time.Time) { planner.OnSurvey(now, s) })
	})
	if first {
		<-firstAnswers.Done()
	}
}

// collectSurvey returns the survey that results from the members' replies to a census.
func (l *inviter) collectSurvey(ctx context.Context, replies map[string]*actor.Future) dispatch.Survey {
	s := dispatch.Survey{Running: make(map[string]bool)}
	for _, f := range replies {
		reply, _ := f.Wait(ctx)
		m, _ := reply.(*statepb.Attempts)
		for _, a := range m.GetRunning() {
			if a.GetMethod() == l.name {
				s.Running[a.GetId()] = true
			}
		}
	}
	return s
}

func (l *inviter) isPaused(ctx context.Context) (bool, error) {
	return l.pauses.isPaused(ctx, l.kind, l.name, func(ctx context.Context) (found []driver.Pause, err error) {
		err = l.callStore(ctx, func(ctx context.Context) (err error) {
			found, err = l.backend.Store.Pauses(ctx)
			return err
		})
		return found, err
	})
}

// readQueue reads a part of the stored queue, and passes it to planner.
func (l *inviter) readQueue(ctx context.Context, planner *dispatch.Planner, r dispatch.Read) {
	var holds []driver.Hold
	err := l.callStore(ctx, func(ctx context.Context) (err error) {
		holds, err = l.backend.Store.Queue(ctx, driver.QueueQuery{Kind: l.kind, Method: l.name, From: r.From, Limit: r.Limit})
		return err
	})
	if err != nil {
		background.Sleep(ctx, queuePollEvery)
		return
	}
	calls := make([]dispatch.Call, len(holds))
	for i := range holds {
		h := &holds[i]
		calls[i] = dispatch.Call{ID: h.ID, Receiver: h.To.Identity, Queued: h.Queued, Wake: h.Wake}
	}
	planner.OnRead(time.Now(), r, calls)
}

func (l *inviter) receiverOf(c dispatch.Call) cluster.Identity {
	return cluster.Identity{Kind: l.kind, Identity: c.Receiver}
}

// request sends m to the receiver of c, and waits up to timeout for the answer.
func (l *inviter) request(ctx context.Context, c dispatch.Call, m *statepb.Look, timeout time.Duration, opts ...cluster.CallOption,
) (*statepb.Done, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return cluster.Request[*statepb.Done](ctx, l.node, l.receiverOf(c), m, opts...)
}

// invitationsFor returns a message for each call of a. The last pause of the method has ended at resumed.
func (l *inviter) invitationsFor(a dispatch.Invite, resumed time.Time) (invitations []*statepb.Look) {
	for i, c := range a.Calls {
		invitations = append(invitations, &statepb.Look{TurnOf: c.ID, Method: l.name, WakeMs: c.Wake.UnixMilli(),
			ResumedMs: max(resumed.UnixMilli(), 0)})
		if i > 0 {
			invitations[0].FollowedBy = append(invitations[0].FollowedBy, c.ID)
		}
	}
	return invitations
}

// reportEmpty lets new calls start without joining the queue.
func (l *inviter) reportEmpty() {
	l.ledgerWriter.setWaiting(false)
	l.ledgerWriter.refresh()
}

// inviteAll carries out a in the background.
func (l *inviter) inviteAll(ctx context.Context, a dispatch.Invite, resumed time.Time, requests *sync.WaitGroup) {
	for i, invitation := range l.invitationsFor(a, resumed) {
		requests.Go(func() { l.invite(ctx, a.Calls[i], invitation) })
	}
	if a.ReportActivation {
		requests.Go(func() { l.awaitActive(ctx, a.Calls[0]) })
	}
}

// isWindingDown reports whether every receiver would hold its call back, because this member is alone and about to leave.
func (l *inviter) isWindingDown() bool {
	return l.permits.methodIsAsync.Load() && inspect.Of(l.node).WindsDown()
}

// invite asks the receiver to attempt a call, and reports the result once that has ended or the receiver cannot be reached.
func (l *inviter) invite(ctx context.Context, c dispatch.Call, invitation *statepb.Look) {
	l.openInvitations.Store(&c, time.Now())
	defer l.openInvitations.Delete(&c)
	done, err := l.request(ctx, c, invitation, inviteTimeout)
	// Only the first answer can show that the invitation was unused. A repeat gets the same answer if the attempt has ended meanwhile.
	unused := done.GetTurnUnused() || errors.Is(err, actor.ErrNotDelivered)
	for running := errors.Is(err, actor.ErrUnknownOutcome); running && ctx.Err() == nil; { // a repeat waits for the same attempt
		done, err = l.request(ctx, c, invitation, repeatTimeout, cluster.Idempotent())
		running = errors.Is(err, context.DeadlineExceeded) && errors.Is(err, actor.ErrUnknownOutcome)
	}
	l.warnIfSilent(ctx, c, err)
	a := dispatch.Answer{NotAttempted: unused || done.GetNoRoom(), StillQueued: err != nil || done.GetStaysQueued(), NoRoom: done.GetNoRoom()}
	l.sendEvent(func(planner *dispatch.Planner, now time.Time) { planner.OnAnswer(now, c.ID, a) })
}

// awaitActive reports when the receiver of an invitation is active. Unlike a message, a lookup doesn't wait in a busy mailbox.
func (l *inviter) awaitActive(ctx context.Context, c dispatch.Call) {
	forgetAddress := *inspect.Of(l.node).Uncache.Load()
	forgetAddress(inspect.Identity(l.receiverOf(c))) // a cached address outlives its activation
	if _, err := l.node.Locate(ctx, l.receiverOf(c)); err == nil {
		l.sendEvent(func(planner *dispatch.Planner, _ time.Time) { planner.OnReceiverActive() })
	}
}

// probe nudges the receiver of a call, and reports whether it has answered.
func (l *inviter) probe(ctx context.Context, c dispatch.Call) {
	_, err := l.request(ctx, c, newNudge(l.receiverOf(c)), inviteTimeout)
	l.warnIfSilent(ctx, c, err)
	l.sendEvent(func(planner *dispatch.Planner, now time.Time) { planner.OnProbeResult(now, c.ID, err == nil) })
}

func (l *inviter) warnIfSilent(ctx context.Context, c dispatch.Call, err error) {
	if err != nil {
		l.warn(ctx, "state: a queued call is delayed because its receiver is not responding", "to", l.receiverOf(c).String(), "error", err)
	}
}

// release takes c out of the queue. It joins the back once its receiver reads its inbox.
func (l *inviter) release(ctx context.Context, c dispatch.Call) {
	_ = l.callStore(ctx, func(ctx context.Context) error { // on error, the inviter finds the call again
		h := driver.Hold{ID: c.ID, Wake: c.Wake}
		return l.backend.Store.Release(ctx, h, time.Now().Truncate(time.Millisecond))
	})
}
