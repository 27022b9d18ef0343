package outbox

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
)

// This file is the receiver's side of a limit. If the claim for a call's permit is refused, the receiver stores a queue entry. When the
// leader later makes an offer for that call, the receiver claims again, and answers once the attempt has ended.

// claimWithoutQueueing reports whether p has got a permit without joining its method's queue. One that was read a while ago may have been
// dropped since, so it joins the queue, where its row is read again before it runs.
func (in *Inbox) claimWithoutQueueing(ctx actor.Context, p *Attempt) bool {
	alreadyQueued := !p.call.Row().Queued.IsZero()
	readLongAgo := time.Since(p.readAt) > maxPiggybackAge
	if alreadyQueued || readLongAgo || !in.activation.Flush() {
		return false
	}

	// If the method lets its receiver run several calls at a time, those that follow p can share its write of the semaphore.
	permits := in.permitsOf(p.Method)
	if permits != nil && permits.IsAsync() && !permits.HasRate() {
		permits.ClaimAhead(p.To.Identity, limiter.NewCalls, in.concurrentCalls(p)...)
	}
	if !in.claimPermit(ctx, p) {
		return false
	}
	p.startedUnqueuedAt = inspect.Of(in.client.Node()).Adjust(p.permit.StartAt())
	return true
}

// concurrentCalls returns the IDs of p and of the new calls of its method that directly follow it in the mailbox, and can run beside it.
func (in *Inbox) concurrentCalls(p *Attempt) []string {
	calls := []*Attempt{p}
	for _, next := range in.inMailbox {
		if next.Method != p.Method || next.Attempts > 0 {
			break
		}
		if !slices.ContainsFunc(calls, func(earlier *Attempt) bool { return earlier.blocks(&next.Message) }) {
			calls = append(calls, next)
		}
	}
	ids := make([]string, len(calls))
	for i, a := range calls {
		ids[i] = a.ID
	}
	return ids
}

// claimPermit reports whether p has got a permit in its method's limit. If so, it keeps it until endAttempt.
func (in *Inbox) claimPermit(ctx actor.Context, p *Attempt) bool {
	permits := in.permitsOf(p.Method)
	if permits == nil {
		return false
	}
	resume := ctx.System().Internal(hooks.Key{}).Yield(ctx) // other actors may use this worker while the claim blocks
	defer resume()

	pm, err := permits.Claim(&limiter.Attempt{ID: p.ID, To: p.To, Offered: p.offered, IsAbandoned: p.isDroppedInStash})
	if err != nil {
		p.offerAnswer.NoRoom = true // even if the store has failed, that is no fault of the receiver
		return false
	}
	if !pm.SleepUntilStart(ctx) { // the member may have lost its lease, and with it the permit
		pm.Free()
		return false
	}

	if paused, err := in.Paused(in.actorCtx, p.Method); paused || err != nil { // the claim and its start may have taken a second
		pm.Free()
		p.offerAnswer.NoRoom = true
		return false
	}

	p.permit = pm
	p.offerAnswer.StillQueued = true
	in.heldPermits++
	in.track(p)
	return true
}

// permitsOf returns this member's permits of a method, or nil if the member is starting or stopping.
func (in *Inbox) permitsOf(method string) *limiter.Permits {
	return in.kind.Limiter.PermitsOn(in.client.Node(), method)
}

// isDroppedInStash reports whether an operator has dropped p while it is stashed. Any goroutine may call it.
func (p *Attempt) isDroppedInStash() bool { return p.Interrupted() && p.stashed.Load() }

// WorkCounter returns the function that counts the goroutines which grain.Await runs for p, or nil if p is nil or has no permit.
func (p *Attempt) WorkCounter() func(delta int) {
	if p == nil || p.permit == nil {
		return nil
	}
	return p.permit.AddWork
}

// freePermit gives up the permit of p at once, if it has one.
func (in *Inbox) freePermit(p *Attempt) {
	if p.permit != nil {
		p.permit.Free()
		p.permit = nil
		in.heldPermits--
	}
}

// queueCall puts p in its method's queue with the row r. The messages of one page share a write.
func (in *Inbox) queueCall(p *Attempt, r callstatus.Row) {
	r.Queued = p.call.Row().Queued // if this is zero, saveQueuedCalls sets the time, and so the position
	mayHaveRunBeforeCrash := p.readAtActivation && p.call.Status == callstatus.Ready && in.mayBePoison(p)
	if mayHaveRunBeforeCrash && r.Queued.IsZero() {
		r.Queued = timers.Later(p.Due, p.Wake) // it may have started without joining the queue, and a crash must not cost it its position
	}
	in.unsavedEntries = append(in.unsavedEntries, applyRow(p.Message, r))
	if len(in.unsavedEntries) == 1 {
		in.activation.Later(func() { in.saveQueuedCalls() })
	}
}

// saveQueuedCalls stores the queue entries that queueCall has collected, and reports whether it could. If not, a sweeper notifies the actor
// again.
func (in *Inbox) saveQueuedCalls() bool {
	entries := in.unsavedEntries
	in.unsavedEntries = nil
	if len(entries) == 0 {
		return true
	}

	// handleOffer runs a queued message without checking the store for earlier ones, so first save the steps that have handled them.
	if !in.activation.Flush() {
		return false
	}

	for i := range entries {
		if entries[i].Queued.IsZero() { // the leader expects a queue entry to appear soon after this time
			entries[i].Queued = in.client.Now().Truncate(time.Millisecond)
		}
	}
	err := in.saveQueueEntries(entries...)
	in.announceToLeader(entries, nil)
	return err == nil
}

// announceToLeader tells the leader of the given queue entries, and of the limited attempts that have been interrupted. The leader also
// polls.
func (in *Inbox) announceToLeader(entries []driver.Hold, interrupted []*Attempt) {
	reports := make(map[string]*statepb.Queued)
	reportFor := func(method string) *statepb.Queued {
		if reports[method] == nil {
			reports[method] = &statepb.Queued{Method: method}
		}
		return reports[method]
	}

	for i := range entries {
		if h := &entries[i]; !h.Queued.IsZero() {
			reportFor(h.Method).QueuedMs = slices.Compact(append(reportFor(h.Method).QueuedMs, h.Queued.UnixMilli()))
		}
	}

	for _, p := range interrupted {
		if p.offered || !p.startedUnqueuedAt.IsZero() {
			reportFor(p.Method).Interrupted = append(reportFor(p.Method).Interrupted, p.ID)
		}
	}

	for method, queued := range reports {
		if permits := in.permitsOf(method); permits != nil {
			permits.AnnounceQueued(queued)
		}
	}
}

// handleOffer attempts the queued message that the leader names, and answers the leader once the attempt has ended.
func (in *Inbox) handleOffer(ctx actor.Context, offer *statepb.Look) {
	if p := in.tracked[offer.GetOfferedId()]; p != nil {
		in.handleRepeatedOffer(ctx, p)
		return
	}

	if !in.activation.Flush() {
		answerOffer(ctx.System(), ctx.Sender(), planning.Answer{NotAttempted: true, StillQueued: true})
		return
	}

	permits := in.claimAheadForOffer(offer)
	h, err := in.findQueueEntry(offer.GetOfferedId())
	in.piggybackGuard.Distrust()
	queuedAnew := h.Wake.UnixMilli() != offer.GetWakeMs()
	leftQueue := h.Queued.IsZero() || queuedAnew || slices.Contains(in.activation.Consumed(), h.ID)
	if leftQueue || in.unfinished[OriginalID(h.ID)] != nil {
		if permits != nil {
			permits.CancelClaimAhead(offer.GetOfferedId())
		}
		answerOffer(ctx.System(), ctx.Sender(), planning.Answer{NotAttempted: true, StillQueued: err != nil || !leftQueue})
		return
	}

	in.enqueueOffered(ctx, &h, time.UnixMilli(offer.GetResumedMs()))
}

// handleRepeatedOffer handles an offer for p, which is already in progress.
func (in *Inbox) handleRepeatedOffer(ctx actor.Context, p *Attempt) {
	p.replyTo = ctx.Sender() // the leader waits only for its latest request
	p.blocksSuccessor = p.blocksSuccessor || !p.Delayed
	if p.Interrupted() {
		in.giveUpIfStashed(p)
	} else if permits := in.permitsOf(p.Method); permits != nil && in.unfinished[OriginalID(p.ID)] == p {
		permits.ReportStillRunning(p.ID)
	}
}

// enqueueOffered puts an attempt at the queued call h at the front of the mailbox. The method's last pause has ended at pauseEnded.
func (in *Inbox) enqueueOffered(ctx actor.Context, h *driver.Hold, pauseEnded time.Time) {
	p, envelope := newAttempt(ctx, h.Message)
	r := rowOf(&h.Message)
	r.Queued = h.Queued
	r.Crashes = h.Crashes
	now := in.client.Now()
	p.call = callOf(callOf(r, now).AfterPause(pauseEnded), now)

	p.offered = true
	p.replyTo = ctx.Sender()
	p.offerAnswer = planning.Answer{NotAttempted: true, StillQueued: true}
	p.blocksSuccessor = !p.Delayed
	in.track(p)

	actor.Internal(hooks.Key{}).HandleNext(ctx, []actor.Envelope{envelope})
	if p.reply.Completed() { // the mailbox is full
		in.endAttempt(p)
		return
	}
	in.inMailbox = append([]*Attempt{p}, in.inMailbox...)
}

// claimAheadForOffer begins the claims for an offer and for those that follow it, and returns their method's permits, or nil. It
// doesn't for a single offer under a rate, because a call that turns out to be gone would use up a start. Nor does it
// while calls are deferred, because the leader would take each grant for a start, and offer a permit to the next call.
func (in *Inbox) claimAheadForOffer(offer *statepb.Look) *limiter.Permits {
	if offer.GetMethod() == "" || in.hasDeferredCall {
		return nil
	}
	permits := in.permitsOf(offer.GetMethod())
	if permits != nil && (!permits.HasRate() || len(offer.GetFollowedBy()) > 0) {
		ids := append([]string{offer.GetOfferedId()}, offer.GetFollowedBy()...)
		notRunning := slices.DeleteFunc(ids, func(id string) bool { return in.tracked[id] != nil })
		permits.ClaimAhead(in.client.ID().Identity, limiter.OfferedCalls, notRunning...)
	}
	return permits
}

func answerOffer(system *actor.System, leader *actor.PID, a planning.Answer) {
	done := &statepb.Done{OfferUnused: a.NotAttempted, StaysQueued: a.StillQueued, NoRoom: a.NoRoom}
	_ = system.TrySend(leader, done) // fails if the request has timed out
}

// giveUpIfStashed ends the attempt at p, which won't run again, if it may never leave the stash.
func (in *Inbox) giveUpIfStashed(p *Attempt) {
	if p.stashed.Load() && (p.offered || p.permit != nil) {
		p.offerAnswer = planning.Answer{}
		in.freePermit(p)
		in.endAttempt(p)
	}
}

// track makes sure that endAttempt is called for p, even if the activation ends first.
func (in *Inbox) track(p *Attempt) {
	if in.tracked == nil {
		in.tracked = make(map[string]*Attempt)
	}
	in.tracked[p.ID] = p
}

// dequeueStashed takes the stashed message p out of its method's queue, and undoes its count as a crash.
func (in *Inbox) dequeueStashed(p *Attempt) {
	if !p.countedAsCrash && p.call.Row().Queued.IsZero() {
		return
	}
	now := in.client.Now()
	p.call = callOf(p.call.Stash(now), now)
	if in.saveQueueEntries(applyRow(p.Message, p.call.Row())) == nil {
		p.countedAsCrash = false
	}
}

// endAttempt stops watching p, frees its permit, and tells the leader that the attempt is over, if that has offered it a permit.
func (in *Inbox) endAttempt(p *Attempt) {
	if in.tracked[p.ID] != p {
		return
	}
	delete(in.tracked, p.ID)
	if p.permit != nil { // only now, so that failing saves don't multiply the calls that must run again
		interrupted := p.offerAnswer.StillQueued // ApplyOutcomes would have cleared it
		p.permit.End(interrupted)
		p.permit = nil
		in.heldPermits--
	}
	if p.replyTo != nil {
		answerOffer(in.actorCtx.System(), p.replyTo, p.offerAnswer)
		p.replyTo = nil
	}
}

// Abandon ends the attempts that are still in progress when the activation ends.
func (in *Inbox) Abandon() {
	in.reportUnread()
	var interrupted []*Attempt
	for _, p := range in.tracked {
		interrupted = append(interrupted, p)
	}
	in.restoreRows(interrupted)
	for _, p := range interrupted {
		in.endAttempt(p)
	}
}

// Paused reports whether an operator has paused a method of the identity's kind.
func (in *Inbox) Paused(ctx context.Context, method string) (bool, error) {
	return in.kind.Limiter.IsPaused(ctx, in.client.ID().Kind, method, func(ctx context.Context) (found []driver.Pause, err error) {
		err = in.client.Read(ctx, func(ctx context.Context) (err error) {
			found, err = in.client.Store.Pauses(ctx)
			return err
		})
		return found, err
	})
}
