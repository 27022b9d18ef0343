package limiter

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/queuestats"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
)

// This file is the leader's side of a limit. A planning.Planner decides which queued call goes next, and the queue runner does the I/O:
// it reads the queue, sends the offers, and passes the answers back as events.

const (
	// offerTimeout limits the first request for an offer. The attempt or the receiver's mailbox may take longer, and the
	// request is then repeated with repeatTimeout. That is longer, because a refusal that comes after the timeout is lost.
	offerTimeout  = 10 * time.Second
	repeatTimeout = 2 * time.Minute
	// refreshEvery is how often a queue runner checks the pause and the semaphore.
	refreshEvery = pauseLag / 2
	// leasePoll is how often a queue runner checks whether its member has got a lease.
	leasePoll = 20 * time.Millisecond
	// askRunningEvery is how often a queue runner asks the members what they are running, while it depends on that. They must answer in
	// that time.
	askRunningEvery = time.Second
)

// A queueRunner carries out the actions of a method's planning.Planner. It runs while this member leads and the method has a queue.
type queueRunner struct {
	*method

	wake chan struct{} // signals that events is not empty

	mu      sync.Mutex
	active  bool           // run has not returned
	events  []plannerEvent // for run; empty unless active
	isAsync bool           // an attempt at the method has let its receiver handle other calls meanwhile, as grain.Await does

	openOffers sync.Map // the time of each open offer, by its *planning.Call

	// Only run uses these.
	askedEpoch uint64 // the view's epoch when the members were last asked what they are running; zero before the first time
	askedAt    time.Time
}

// A plannerEvent tells a planning.Planner something.
type plannerEvent func(planner *planning.Planner, now time.Time)

func newQueueRunner(m *method) *queueRunner {
	return &queueRunner{method: m, wake: make(chan struct{}, 1)}
}

// start runs the queue runner, unless it is running.
func (qr *queueRunner) start() {
	qr.mu.Lock()
	defer qr.mu.Unlock()
	if !qr.active {
		qr.active = qr.tasks.Go("lane", qr.run) != nil
	}
}

// sendEvent passes e to the queue runner, if it is running.
func (qr *queueRunner) sendEvent(e plannerEvent) {
	qr.mu.Lock()
	defer qr.mu.Unlock()
	if qr.active {
		qr.events = append(qr.events, e)
		signal(qr.wake)
	}
}

// handleQueued handles a member's report of the calls that it has queued.
func (qr *queueRunner) handleQueued(m *statepb.Queued) {
	if qr.isLeader() {
		qr.start()
	}
	qr.sendEvent(func(planner *planning.Planner, _ time.Time) {
		for _, ms := range m.GetQueuedMs() {
			planner.OnQueued(time.UnixMilli(ms))
		}
		for _, id := range m.GetInterrupted() {
			planner.OnInterrupted(id)
		}
	})
}

func (qr *queueRunner) noteAsync() {
	qr.mu.Lock()
	defer qr.mu.Unlock()
	qr.isAsync = true
}

// passEvents passes the events to planner.
func (qr *queueRunner) passEvents(planner *planning.Planner) {
	qr.mu.Lock()
	events := qr.events
	isAsync := qr.isAsync
	qr.events = nil
	qr.mu.Unlock()
	for _, e := range events {
		e(planner, qr.now())
	}
	planner.OnMembersChanged(*qr.viewChangedAt.Load())
	if isAsync {
		planner.OnMethodAsync()
	}
}

// run makes offers until the queue has been empty for a while, or this member no longer leads.
func (qr *queueRunner) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var requests sync.WaitGroup
	defer qr.markStopped()
	defer requests.Wait()
	defer cancel()

	qr.semaphoreWriter.refresh()
	saved := qr.loadCheckpoint(ctx)
	planner := planning.NewPlanner(qr.limit, qr.groupOf, saved.LastStart, qr.now())
	var (
		paused   bool
		pauseErr error // why paused is unknown
	)
	for refreshedAt := (time.Time{}); ctx.Err() == nil && qr.isLeader(); {
		if time.Since(refreshedAt) >= refreshEvery { // counted from the end of the read, which may be slow
			qr.semaphoreWriter.refresh()
			qr.askWhatRunsIfDue(ctx, planner, &requests)
			paused, pauseErr = qr.isPaused(ctx)
			refreshedAt = time.Now()
			lastStart := qr.permits.timing().lastStart
			if pauseErr == nil && !qr.updateCheckpoint(ctx, &saved, lastStart, paused) {
				return // another member has taken over
			}
		}

		qr.passEvents(planner)
		// While a cluster starts, no member has a lease. Offers would pile up, and their receivers would then claim in any order.
		if !qr.mayServe() {
			background.Sleep(ctx, leasePoll)
			continue
		}

		mustNotOffer := paused || qr.isWindingDown() || pauseErr != nil
		action := planner.Next(qr.now(), mustNotOffer)
		qr.semaphoreWriter.setWaiting(paused || planner.HasWaitingCalls())
		switch a := action.(type) {
		case planning.Read:
			qr.readQueue(ctx, planner, a)
		case planning.Offer:
			qr.sendOffers(ctx, a, saved.Resumed, &requests)
		case planning.Probe:
			requests.Go(func() { qr.probe(ctx, a.Call) })
		case planning.Release:
			qr.release(ctx, a.Call)
		case planning.Wait:
			qr.waitForEvent(ctx, min(a.Until.Sub(qr.now()), refreshEvery-time.Since(refreshedAt)))
		case planning.Stop:
			qr.reportEmpty()
			return
		}
	}
	qr.askedEpoch = 0
}

// markStopped records that run has returned. If a call has been queued meanwhile, the host's next poll finds it.
func (qr *queueRunner) markStopped() {
	qr.mu.Lock()
	defer qr.mu.Unlock()
	qr.active = false
	qr.events = nil
}

// waitForEvent waits up to d for an event.
func (qr *queueRunner) waitForEvent(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-qr.wake:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// askWhatRunsIfDue asks the members what they are running, if they have changed or planner depends on that. The first time, it waits a
// moment for their answers.
func (qr *queueRunner) askWhatRunsIfDue(ctx context.Context, planner *planning.Planner, requests *sync.WaitGroup) {
	epoch := qr.node.View().Epoch
	if isCurrent := epoch == qr.askedEpoch && !planner.NeedsRunningSet(); isCurrent || time.Since(qr.askedAt) < askRunningEvery {
		return
	}

	first := qr.askedEpoch == 0
	qr.askedEpoch = epoch
	qr.askedAt = time.Now()
	replies := queuestats.Send(qr.node, qr.kind, statepb.NewAttemptsRequest(), askRunningEvery)
	firstAnswers, done := context.WithTimeout(ctx, refreshEvery/2)
	requests.Go(func() {
		defer done()
		s := qr.collectRunningSet(ctx, replies)
		qr.sendEvent(func(planner *planning.Planner, now time.Time) { planner.OnRunningSet(now, s) })
	})
	if first {
		<-firstAnswers.Done()
	}
}

// collectRunningSet returns the running set that results from the members' reports.
func (qr *queueRunner) collectRunningSet(ctx context.Context, replies map[string]*actor.Future) planning.RunningSet {
	s := planning.RunningSet{Running: make(map[string]bool)}
	for _, f := range replies {
		reply, _ := f.Wait(ctx)
		m, _ := reply.(*statepb.Attempts)
		for _, a := range m.GetRunning() {
			if a.GetMethod() == qr.name {
				s.Running[a.GetId()] = true
			}
		}
	}
	return s
}

func (qr *queueRunner) isPaused(ctx context.Context) (bool, error) {
	return qr.limiter.IsPaused(ctx, qr.kind, qr.name, func(ctx context.Context) (found []driver.Pause, err error) {
		err = qr.callStore(ctx, func(ctx context.Context) (err error) {
			found, err = qr.backend.Store.Pauses(ctx)
			return err
		})
		return found, err
	})
}

// readQueue reads a part of the stored queue, and passes it to planner.
func (qr *queueRunner) readQueue(ctx context.Context, planner *planning.Planner, r planning.Read) {
	var entries []driver.Hold
	err := qr.callStore(ctx, func(ctx context.Context) (err error) {
		entries, err = qr.backend.Store.Queue(ctx, driver.QueueQuery{Kind: qr.kind, Method: qr.name, From: r.From, Limit: r.Limit})
		return err
	})
	if err != nil {
		background.Sleep(ctx, queuePollEvery)
		return
	}
	calls := make([]planning.Call, len(entries))
	for i := range entries {
		h := &entries[i]
		calls[i] = planning.Call{ID: h.ID, Receiver: h.To.Identity, Queued: h.Queued, Wake: h.Wake}
	}
	planner.OnRead(qr.now(), r, calls)
}

func (qr *queueRunner) receiverOf(c planning.Call) cluster.Identity {
	return cluster.Identity{Kind: qr.kind, Identity: c.Receiver}
}

// request sends m to the receiver of c, and waits up to timeout for the answer.
func (qr *queueRunner) request(ctx context.Context, c planning.Call, m *statepb.Look, timeout time.Duration, opts ...cluster.CallOption,
) (*statepb.Done, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return cluster.Request[*statepb.Done](ctx, qr.node, qr.receiverOf(c), m, opts...)
}

// offersFor returns a message for each call of a. The last pause of the method has ended at resumed.
func (qr *queueRunner) offersFor(a planning.Offer, resumed time.Time) (offers []*statepb.Look) {
	for i, c := range a.Calls {
		offers = append(offers, statepb.NewOffer(c.ID, qr.name, c.Wake, resumed))
		if i > 0 {
			offers[0].FollowedBy = append(offers[0].FollowedBy, c.ID)
		}
	}
	return offers
}

// reportEmpty lets new calls start without joining the queue.
func (qr *queueRunner) reportEmpty() {
	qr.semaphoreWriter.setWaiting(false)
	qr.semaphoreWriter.refresh()
}

// sendOffers carries out a in the background.
func (qr *queueRunner) sendOffers(ctx context.Context, a planning.Offer, resumed time.Time, requests *sync.WaitGroup) {
	for i, offer := range qr.offersFor(a, resumed) {
		requests.Go(func() { qr.sendOffer(ctx, a.Calls[i], offer) })
	}
	if a.ReportActivation {
		requests.Go(func() { qr.awaitActive(ctx, a.Calls[0]) })
	}
}

// isWindingDown reports whether every receiver would defer its call, because this member is alone and about to leave.
func (qr *queueRunner) isWindingDown() bool {
	return qr.permits.methodIsAsync.Load() && inspect.Of(qr.node).WindsDown()
}

// sendOffer asks the receiver to attempt a call, and reports the result once that has ended or the receiver cannot be reached.
func (qr *queueRunner) sendOffer(ctx context.Context, c planning.Call, offer *statepb.Look) {
	qr.openOffers.Store(&c, time.Now())
	defer qr.openOffers.Delete(&c)
	done, err := qr.request(ctx, c, offer, offerTimeout)
	// Only the first answer can show that the offer was unused. A repeat gets the same answer if the attempt has ended meanwhile.
	unused := done.GetOfferUnused() || errors.Is(err, actor.ErrNotDelivered)

	mayBeRunning := errors.Is(err, actor.ErrUnknownOutcome)
	for mayBeRunning && ctx.Err() == nil { // a repeat waits for the same attempt
		done, err = qr.request(ctx, c, offer, repeatTimeout, cluster.Idempotent())
		mayBeRunning = errors.Is(err, context.DeadlineExceeded) && errors.Is(err, actor.ErrUnknownOutcome)
	}
	qr.warnIfSilent(ctx, c, err)

	a := planning.Answer{
		NotAttempted: unused || done.GetNoRoom(),
		StillQueued:  err != nil || done.GetStaysQueued(),
		NoRoom:       done.GetNoRoom(),
	}
	qr.sendEvent(func(planner *planning.Planner, now time.Time) { planner.OnAnswer(now, c.ID, a) })
}

// awaitActive reports when the receiver of an offer is active. Unlike a message, a lookup doesn't wait in a busy mailbox.
func (qr *queueRunner) awaitActive(ctx context.Context, c planning.Call) {
	forgetAddress := *inspect.Of(qr.node).Uncache.Load()
	forgetAddress(inspect.Identity(qr.receiverOf(c))) // a cached address outlives its activation
	if _, err := qr.node.Locate(ctx, qr.receiverOf(c)); err == nil {
		qr.sendEvent(func(planner *planning.Planner, _ time.Time) { planner.OnReceiverActive() })
	}
}

// probe notifies the receiver of a call, and reports whether it has answered.
func (qr *queueRunner) probe(ctx context.Context, c planning.Call) {
	aboutItself := statepb.NewNotification(&statepb.Sender{Kind: qr.kind, Identity: c.Receiver}) // the cheapest read of its inbox
	_, err := qr.request(ctx, c, aboutItself, offerTimeout)
	qr.warnIfSilent(ctx, c, err)
	qr.sendEvent(func(planner *planning.Planner, now time.Time) { planner.OnProbeResult(now, c.ID, err == nil) })
}

func (qr *queueRunner) warnIfSilent(ctx context.Context, c planning.Call, err error) {
	if err != nil {
		qr.warn(ctx, "state: a queued call is delayed because its receiver is not responding",
			"to", qr.receiverOf(c).String(), "error", err)
	}
}

// release takes c out of the queue. It joins the back once its receiver reads its inbox.
func (qr *queueRunner) release(ctx context.Context, c planning.Call) {
	_ = qr.callStore(ctx, func(ctx context.Context) error { // on error, the queue runner finds the call again
		h := driver.Hold{ID: c.ID, Wake: c.Wake}
		return qr.backend.Store.Release(ctx, h, qr.now().Truncate(time.Millisecond))
	})
}
