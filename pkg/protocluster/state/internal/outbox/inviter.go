package outbox

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/census"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
)

// This file is the leader's side of a limit. Calls that found no free permit wait in a stored queue. A planning.Planner decides
// which of them goes next, and the inviter does the I/O: it reads the queue, invites each call's receiver to claim a permit and run
// the call, and passes the answers back as events.

const (
	// inviteTimeout limits the first request for an invitation. The attempt or the receiver's mailbox may take longer, and the
	// request is then repeated with repeatTimeout. That is longer, because a refusal that comes after the timeout is lost.
	inviteTimeout, repeatTimeout = 10 * time.Second, 2 * time.Minute
	// refreshEvery is how often an inviter checks the pause and the ledger.
	refreshEvery = pauseLag / 2
	// leasePoll is how often an inviter checks whether its member has got a lease.
	leasePoll = 20 * time.Millisecond
	// surveyEvery is how often an inviter asks the members what they are running, while it depends on that. They must answer in that time.
	surveyEvery = time.Second
)

// An inviter carries out the actions of a method's planning.Planner. It runs while this member leads and the method has a queue.
type inviter struct {
	*method

	wake chan struct{} // signals that events is not empty

	mu      sync.Mutex
	active  bool           // run has not returned
	events  []plannerEvent // for run; empty unless active
	isAsync bool           // an attempt at the method has let its receiver go on with other calls, as grain.Await does

	openInvitations sync.Map // the time of each open invitation, by its *planning.Call

	// Only run uses these.
	surveyedEpoch uint64 // the view's epoch when the members were last asked what they are running; zero before the first time
	surveyedAt    time.Time
}

// A plannerEvent tells a planning.Planner something.
type plannerEvent func(planner *planning.Planner, now time.Time)

func newInviter(m *method) *inviter { return &inviter{method: m, wake: make(chan struct{}, 1)} }

// start runs the inviter, unless it is running.
func (iv *inviter) start() {
	iv.mu.Lock()
	defer iv.mu.Unlock()
	if !iv.active {
		iv.active = iv.tasks.Go("lane", iv.run) != nil
	}
}

// sendEvent passes e to the inviter, if it is running.
func (iv *inviter) sendEvent(e plannerEvent) {
	iv.mu.Lock()
	defer iv.mu.Unlock()
	if iv.active {
		iv.events = append(iv.events, e)
		signal(iv.wake)
	}
}

// handleQueued handles a member's report of the calls that it has queued.
func (iv *inviter) handleQueued(m *statepb.Queued) {
	if iv.isLeader() {
		iv.start()
	}
	iv.sendEvent(func(planner *planning.Planner, _ time.Time) {
		for _, ms := range m.GetQueuedMs() {
			planner.OnQueued(time.UnixMilli(ms))
		}
		for _, id := range m.GetInterrupted() {
			planner.OnInterrupted(id)
		}
	})
}

func (iv *inviter) noteAsync() {
	iv.mu.Lock()
	defer iv.mu.Unlock()
	iv.isAsync = true
}

// passEvents passes the events to planner.
func (iv *inviter) passEvents(planner *planning.Planner) {
	iv.mu.Lock()
	events, isAsync := iv.events, iv.isAsync
	iv.events = nil
	iv.mu.Unlock()
	for _, e := range events {
		e(planner, iv.now())
	}
	planner.OnMembersChanged(*iv.viewChangedAt.Load())
	if isAsync {
		planner.OnMethodAsync()
	}
}

// run invites calls until the queue has been empty for a while, or this member no longer leads.
func (iv *inviter) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var requests sync.WaitGroup
	defer iv.markStopped()
	defer requests.Wait()
	defer cancel()

	iv.ledgerWriter.refresh()
	saved := iv.loadCheckpoint(ctx)
	planner := planning.NewPlanner(iv.limit, iv.groupOf, saved.LastStart, iv.now())
	var (
		paused   bool
		pauseErr error // why paused is unknown
	)
	for refreshedAt := (time.Time{}); ctx.Err() == nil && iv.isLeader(); {
		if time.Since(refreshedAt) >= refreshEvery { // counted from the end of the read, which may be slow
			iv.ledgerWriter.refresh()
			iv.surveyIfDue(ctx, planner, &requests)
			paused, pauseErr = iv.isPaused(ctx)
			refreshedAt = time.Now()
			lastStart := timers.Later(iv.permits.timing().lastStart, planner.LastStart())
			if pauseErr == nil && !iv.updateCheckpoint(ctx, &saved, lastStart, paused) {
				return // another member has taken over
			}
		}

		iv.passEvents(planner)
		// While a cluster starts, no member has a lease. Invitations would pile up, and their receivers would then claim in any order.
		if !iv.mayServe() {
			background.Sleep(ctx, leasePoll)
			continue
		}

		mustNotInvite := paused || iv.isWindingDown() || pauseErr != nil
		action := planner.Next(iv.now(), mustNotInvite)
		iv.ledgerWriter.setWaiting(paused || planner.HasWaitingCalls())
		switch a := action.(type) {
		case planning.Read:
			iv.readQueue(ctx, planner, a)
		case planning.Invite:
			iv.inviteAll(ctx, a, saved.Resumed, &requests)
		case planning.Probe:
			requests.Go(func() { iv.probe(ctx, a.Call) })
		case planning.Release:
			iv.release(ctx, a.Call)
		case planning.Wait:
			iv.waitForEvent(ctx, min(a.Until.Sub(iv.now()), refreshEvery-time.Since(refreshedAt)))
		case planning.Stop:
			iv.reportEmpty()
			return
		}
	}
	iv.surveyedEpoch = 0
}

// markStopped records that run has returned. If a call has been queued meanwhile, the dispatcher's next poll finds it.
func (iv *inviter) markStopped() {
	iv.mu.Lock()
	defer iv.mu.Unlock()
	iv.active = false
	iv.events = nil
}

// waitForEvent waits up to d for an event.
func (iv *inviter) waitForEvent(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-iv.wake:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// surveyIfDue asks the members what they are running, if they have changed or planner depends on that. The first time, it waits a
// moment for their answers.
func (iv *inviter) surveyIfDue(ctx context.Context, planner *planning.Planner, requests *sync.WaitGroup) {
	epoch := iv.node.View().Epoch
	if isCurrent := epoch == iv.surveyedEpoch && !planner.NeedsSurvey(); isCurrent || time.Since(iv.surveyedAt) < surveyEvery {
		return
	}

	first := iv.surveyedEpoch == 0
	iv.surveyedEpoch = epoch
	iv.surveyedAt = time.Now()
	replies := census.Send(iv.node, iv.kind, &statepb.Census{}, surveyEvery)
	firstAnswers, done := context.WithTimeout(ctx, refreshEvery/2)
	requests.Go(func() {
		defer done()
		s := iv.collectSurvey(ctx, replies)
		iv.sendEvent(func(planner *planning.Planner, now time.Time) { planner.OnSurvey(now, s) })
	})
	if first {
		<-firstAnswers.Done()
	}
}

// collectSurvey returns the survey that results from the members' replies to a census.
func (iv *inviter) collectSurvey(ctx context.Context, replies map[string]*actor.Future) planning.Survey {
	s := planning.Survey{Running: make(map[string]bool)}
	for _, f := range replies {
		reply, _ := f.Wait(ctx)
		m, _ := reply.(*statepb.Attempts)
		for _, a := range m.GetRunning() {
			if a.GetMethod() == iv.name {
				s.Running[a.GetId()] = true
			}
		}
	}
	return s
}

func (iv *inviter) isPaused(ctx context.Context) (bool, error) {
	return iv.pauses.isPaused(ctx, iv.kind, iv.name, func(ctx context.Context) (found []driver.Pause, err error) {
		err = iv.callStore(ctx, func(ctx context.Context) (err error) {
			found, err = iv.backend.Store.Pauses(ctx)
			return err
		})
		return found, err
	})
}

// readQueue reads a part of the stored queue, and passes it to planner.
func (iv *inviter) readQueue(ctx context.Context, planner *planning.Planner, r planning.Read) {
	var holds []driver.Hold
	err := iv.callStore(ctx, func(ctx context.Context) (err error) {
		holds, err = iv.backend.Store.Queue(ctx, driver.QueueQuery{Kind: iv.kind, Method: iv.name, From: r.From, Limit: r.Limit})
		return err
	})
	if err != nil {
		background.Sleep(ctx, queuePollEvery)
		return
	}
	calls := make([]planning.Call, len(holds))
	for i := range holds {
		h := &holds[i]
		calls[i] = planning.Call{ID: h.ID, Receiver: h.To.Identity, Queued: h.Queued, Wake: h.Wake}
	}
	planner.OnRead(iv.now(), r, calls)
}

func (iv *inviter) receiverOf(c planning.Call) cluster.Identity {
	return cluster.Identity{Kind: iv.kind, Identity: c.Receiver}
}

// request sends m to the receiver of c, and waits up to timeout for the answer.
func (iv *inviter) request(ctx context.Context, c planning.Call, m *statepb.Look, timeout time.Duration, opts ...cluster.CallOption,
) (*statepb.Done, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return cluster.Request[*statepb.Done](ctx, iv.node, iv.receiverOf(c), m, opts...)
}

// invitationsFor returns a message for each call of a. The last pause of the method has ended at resumed.
func (iv *inviter) invitationsFor(a planning.Invite, resumed time.Time) (invitations []*statepb.Look) {
	for i, c := range a.Calls {
		invitations = append(invitations, &statepb.Look{TurnOf: c.ID, Method: iv.name, WakeMs: c.Wake.UnixMilli(),
			ResumedMs: max(resumed.UnixMilli(), 0)})
		if i > 0 {
			invitations[0].FollowedBy = append(invitations[0].FollowedBy, c.ID)
		}
	}
	return invitations
}

// reportEmpty lets new calls start without joining the queue.
func (iv *inviter) reportEmpty() {
	iv.ledgerWriter.setWaiting(false)
	iv.ledgerWriter.refresh()
}

// inviteAll carries out a in the background.
func (iv *inviter) inviteAll(ctx context.Context, a planning.Invite, resumed time.Time, requests *sync.WaitGroup) {
	for i, invitation := range iv.invitationsFor(a, resumed) {
		requests.Go(func() { iv.invite(ctx, a.Calls[i], invitation) })
	}
	if a.ReportActivation {
		requests.Go(func() { iv.awaitActive(ctx, a.Calls[0]) })
	}
}

// isWindingDown reports whether every receiver would hold its call back, because this member is alone and about to leave.
func (iv *inviter) isWindingDown() bool {
	return iv.permits.methodIsAsync.Load() && inspect.Of(iv.node).WindsDown()
}

// invite asks the receiver to attempt a call, and reports the result once that has ended or the receiver cannot be reached.
func (iv *inviter) invite(ctx context.Context, c planning.Call, invitation *statepb.Look) {
	iv.openInvitations.Store(&c, time.Now())
	defer iv.openInvitations.Delete(&c)
	done, err := iv.request(ctx, c, invitation, inviteTimeout)
	// Only the first answer can show that the invitation was unused. A repeat gets the same answer if the attempt has ended meanwhile.
	unused := done.GetTurnUnused() || errors.Is(err, actor.ErrNotDelivered)

	mayBeRunning := errors.Is(err, actor.ErrUnknownOutcome)
	for mayBeRunning && ctx.Err() == nil { // a repeat waits for the same attempt
		done, err = iv.request(ctx, c, invitation, repeatTimeout, cluster.Idempotent())
		mayBeRunning = errors.Is(err, context.DeadlineExceeded) && errors.Is(err, actor.ErrUnknownOutcome)
	}
	iv.warnIfSilent(ctx, c, err)

	a := planning.Answer{
		NotAttempted: unused || done.GetNoRoom(),
		StillQueued:  err != nil || done.GetStaysQueued(),
		NoRoom:       done.GetNoRoom(),
	}
	iv.sendEvent(func(planner *planning.Planner, now time.Time) { planner.OnAnswer(now, c.ID, a) })
}

// awaitActive reports when the receiver of an invitation is active. Unlike a message, a lookup doesn't wait in a busy mailbox.
func (iv *inviter) awaitActive(ctx context.Context, c planning.Call) {
	forgetAddress := *inspect.Of(iv.node).Uncache.Load()
	forgetAddress(inspect.Identity(iv.receiverOf(c))) // a cached address outlives its activation
	if _, err := iv.node.Locate(ctx, iv.receiverOf(c)); err == nil {
		iv.sendEvent(func(planner *planning.Planner, _ time.Time) { planner.OnReceiverActive() })
	}
}

// probe nudges the receiver of a call, and reports whether it has answered.
func (iv *inviter) probe(ctx context.Context, c planning.Call) {
	_, err := iv.request(ctx, c, newNudge(iv.receiverOf(c)), inviteTimeout)
	iv.warnIfSilent(ctx, c, err)
	iv.sendEvent(func(planner *planning.Planner, now time.Time) { planner.OnProbeResult(now, c.ID, err == nil) })
}

func (iv *inviter) warnIfSilent(ctx context.Context, c planning.Call, err error) {
	if err != nil {
		iv.warn(ctx, "state: a queued call is delayed because its receiver is not responding",
			"to", iv.receiverOf(c).String(), "error", err)
	}
}

// release takes c out of the queue. It joins the back once its receiver reads its inbox.
func (iv *inviter) release(ctx context.Context, c planning.Call) {
	_ = iv.callStore(ctx, func(ctx context.Context) error { // on error, the inviter finds the call again
		h := driver.Hold{ID: c.ID, Wake: c.Wake}
		return iv.backend.Store.Release(ctx, h, iv.now().Truncate(time.Millisecond))
	})
}
