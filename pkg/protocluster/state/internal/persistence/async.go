package persistence

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file handles async answers: those that come from a goroutine, from another message's handler, or from the actor to which a
// request was forwarded, rather than from the request's own step. An async answer may have to
// be stored under the request's idempotency key, so it is usually queued for the actor, which saves it in a step of its own.

// AnswerLater implements grains.Persistence.
func (k *Kind) AnswerLater(ctx context.Context) {
	// The continuation of grain.Await is its answer.
	if s := currentStep(ctx); s != nil && s.arrival.IsPostedOrReminder() && !s.calledAwait {
		s.answersLater = true
	}
}

// awaitAnswer gives the message of s, which is ending, one more step if it would otherwise be done without the answer that it is
// owed. That step is a continuation, so the activation treats the wait like any other unfinished work.
func (rn *runner) awaitAnswer(s *step) {
	if !s.answersLater || s.answerArrived != nil {
		return
	}
	continues := s.pendingContinuations > 0 || s.calledStash
	hasFailed := s.invalidErr != nil || s.interrupted() || !s.Unanswered()
	if continues || hasFailed || rn.replier.hasAnswer(s) {
		return
	}

	r := s.trackedMessage
	answered := s.ctx.System().NewFuture(0)
	r.answerArrived = answered
	stopWatchingContext := context.AfterFunc(s.ctx, func() { answered.Complete(false) })
	warning := time.AfterFunc(time.Minute, func() {
		if !answered.Completed() {
			r.ctx.Logger().Warn("state: a posted call has had no answer for a minute; after grain.ErrLater, call Respond on success too",
				"identity", rn.client.ID().String(), "method", r.ctx.Method(), "id", r.ctx.Header(grains.MessageID))
		}
	})
	s.ctx.ReenterAfter(answered, func(any, error) {
		stopWatchingContext()
		warning.Stop()
		rn.currentStep().continuationSkipped = r.answersLater // the library has canceled the call before its answer, so it runs again
	})
}

// markAnswered records that r has been answered.
func (r *trackedMessage) markAnswered() {
	r.answersLater = false
	if r.answerArrived != nil {
		r.answerArrived.Complete(true)
	}
}

// deferAndUnlock leaves the answer o for the actor to record. The actor may be busy for a long time, so the answer is
// also sent now if the request's key is already stored, which keeps a repeat from running. rp.mu must be locked.
func (rp *replier) deferAndUnlock(o heldAnswer) {
	r := o.answerTo
	original := o // if the answer is sent now, the caller gets this one, and the actor a copy
	keyStored := r.HasStoredKey() && r.unsavedSteps == 0
	waiting := r.Unanswered() && !r.repliedEarly
	answer := o.classify()
	allowsRepeat := answer == commit.Rejection || answer == commit.Temporary
	conclusive := answer != commit.Forward && !allowsRepeat
	sendNow := keyStored && waiting && conclusive
	if sendNow {
		o.Message = deepcopy.Copy(o.Message) // the caller may modify its reply before the actor has stored it
	}

	r.repliedEarly = r.repliedEarly || sendNow
	rp.asyncAnswers = append(rp.asyncAnswers, o)
	if len(rp.asyncAnswers) == 1 {
		rp.actorCtx.System().Internal(hooks.Key{}).Interject(rp.actorCtx, rp.recordAsyncAnswers)
	}
	rp.mu.Unlock()
	if sendNow {
		original.respond(r.ctx, original.reply(commit.Send))
	}
}

// answerAndUnlock reports the answer o to a request that has no unsaved steps. The caller must hold
// rp.mu.
func (rp *replier) answerAndUnlock(o heldAnswer) {
	r := result{trackedMessage: o.answerTo, heldAnswer: o}
	r.cause, _ = o.Message.(error)
	r.outcome = r.trackedMessage.Answer(o.classify(), r.trackedMessage.pendingContinuations > 0).Outcome
	_, panicked := o.Message.(*actor.PanicError)
	if panicked && !r.trackedMessage.reported && !r.trackedMessage.arrival.IsPostedOrReminder() {
		r.outcome = commit.Send // package actor reports the panic of a continuation to the proxy sender
	}
	rp.concludeAndUnlock(&r)
}

// expectAnswer makes the answer to the request that r forwards come back through the activation, if
// there is anything to check or store. The caller must hold rp.mu.
func (rp *replier) expectAnswer(r *result) {
	req := r.trackedMessage
	if req.key == "" {
		rp.messages.remove(req)
		nothingToCheck := req.HasStoredNothing() && !req.hasOpenSteps()
		if nothingToCheck || !isFuture(req.sender) {
			return
		}
		r.Sender = rp.withProxySender(req).Sender()
	}

	if req.keyed != nil {
		r.Meta = req.keyed.MetaForForwarding(r.Meta)
	}
	if deadline, ok := req.ctx.Deadline(); ok && req.forwardTimeout == nil {
		proxy := actor.FutureOf(r.Sender)
		req.forwardTimeout = time.AfterFunc(time.Until(deadline)+dedupe.GeneratedGrace, func() { proxy.Complete(dedupe.ErrNoReply()) })
	}
}

// tryDeferRejection postpones the answer o until the next continuation of its request, if o is a rejection and a
// continuation is pending. A rejection tells the caller that nothing has happened, which the continuation of a Manual kind
// could still make untrue. tryDeferRejection reports whether it postponed o. The caller must hold rp.mu.
func (rp *replier) tryDeferRejection(o heldAnswer) bool {
	r := o.answerTo
	if r == nil || r.pendingContinuations == 0 {
		return false
	}
	mayStillSave := rp.savesManually && rp.fatalErr == nil
	hasCaller := r.arrival != commit.OneWay && !r.arrival.IsPostedOrReminder()
	firstAnswer := r.deferredRejection == nil && r.Unanswered()
	if !mayStillSave || !hasCaller || !firstAnswer || o.classify() != commit.Rejection {
		return false
	}
	kept := o // a pointer to o would move every answer to the heap
	r.deferredRejection = &kept
	return true
}

// answeredElsewhere records that the step of another message has answered r.
func (rp *replier) answeredElsewhere(r *trackedMessage, answer commit.Answer) commit.Plan {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return r.Answer(answer, r.pendingContinuations > 0)
}

// takeAsyncAnswers removes and returns the answers that wait for the actor.
func (rp *replier) takeAsyncAnswers() []heldAnswer {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	async := rp.asyncAnswers
	rp.asyncAnswers = nil
	return async
}

// recordAsyncAnswers runs a step without a handler for the answers from other goroutines, so that they are stored and sent like any other.
func (rn *runner) recordAsyncAnswers() {
	async := rn.replier.takeAsyncAnswers()
	if len(async) == 0 {
		return
	}

	if rn.replier.fatalError() != nil {
		rn.flush()
		for _, o := range async {
			rn.replier.route(o)
		}
		return
	}

	rn.handle(rn.actorCtx.WithMessage(nil), rn.newTrackedMessage(rn.actorCtx, commit.OneWay), func(actor.Context) {
		s := rn.currentStep()
		s.readOnly = true
		// If the save that deletes a reminder's placeholder gave up, the reminder would be parked although it has succeeded.
		s.noCallerWaits = slices.ContainsFunc(async, func(o heldAnswer) bool { return o.answerTo.hasPlaceholder() })
		rn.replier.addAnswers(s, async)
	})
}

// addAnswerToOtherRequest adds to e an answer that the step gave to the caller of another message. If revealsUndone is set, it could
// reveal changes that were discarded, so an error replaces it.
func (sf *stepFinisher) addAnswerToOtherRequest(e *finishedStep, o heldAnswer, revealsUndone bool) {
	if revealsUndone {
		if o.answerTo == nil && !isFuture(o.caller()) {
			return
		}
		o = heldAnswer{answerTo: o.answerTo, from: o.from, to: o.caller(), sendFunc: o.sendFunc, Message: errAnswerDiscarded()}
	}

	r := o.answerTo
	if r == nil {
		e.results = append(e.results, result{heldAnswer: o})
		return
	}

	plan := sf.replier.answeredElsewhere(r, o.classify())
	r.markAnswered()
	switch plan.Store {
	case commit.Nothing: // only the outcome is reported
	case commit.Consumed:
		e.recordPosted(r.posted, plan.Store, sf.client.Now)
	default:
		stored, _ := r.keyed.Encode(plan.Store, o.reply(plan.Outcome), sf.client.Types()) // on error, this is the key alone
		e.replies = append(e.replies, stored)
	}

	if r.posted != nil && plan.Outcome != commit.Wait {
		const stashed = false
		sf.inbox.Advance(r.posted, plan.Outcome, stashed)
	}
	cause, _ := o.Message.(error)
	e.results = append(e.results, result{trackedMessage: r, outcome: plan.Outcome, heldAnswer: o, cause: r.recordFailure(cause)})
}
