package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file keeps a handler's answers until its changes are saved, and then sends them.

// A replier keeps each answer until the changes that it might reveal are saved, and then reports the outcome of its
// message. progress.go records how far each message has come, trackedmessage.go finds the requests that await an answer, and
// async.go handles answers that come from outside a request's own steps.
//
// Any goroutine may send an answer, so a replier is safe for concurrent use.
type replier struct {
	*activationInfo

	recordAsyncAnswers func() // runner.recordAsyncAnswers; the actor calls it to process the asyncAnswers

	// mu also guards the fields of request and step that say so. Only the replier's methods lock it, and they
	// send nothing while they hold it.
	mu sync.Mutex
	// currentStep is the running step, or nil. Only the actor sets it, so the actor reads it without mu.
	currentStep *step
	messages    messageTable
	// asyncAnswers holds answers from other goroutines. Invariant: if there are any, the actor has been told to call recordAsyncAnswers.
	asyncAnswers []heldAnswer
	// postedResults holds the outcomes of posted messages until the next flush, because only the actor may act on them.
	postedResults []outbox.Result
	// requeued holds the one-way messages that must run again, in order, until the next flush returns them to the mailbox.
	requeued []actor.Envelope
	// unsent holds the one-way messages that wait for a save, in the order of their steps.
	unsent []*stepSends
	// fatalErr is why the activation saves nothing more. Invariant: once set, it never changes.
	fatalErr error
}

// intercept takes over a message that the actor is sending, if it is an answer. It reports whether
// it did.
func (rp *replier) intercept(o heldAnswer) bool {
	sender := o.from.Sender()
	switch {
	case o.to == nil:
		if _, failed := o.Message.(error); failed && sender == nil && rp.onActorGoroutine() { // an error response to a one-way message
			rp.noteError(o)
		}
		return false
	case isFuture(o.to):
		return rp.route(o)
	case sender == nil: // a one-way message has no answer
	case sender.Equal(o.to), o.forwards() && sender.Equal(o.Sender):
		return rp.route(o)
	}

	if rp.deduplicates() { // o is a call to another actor, which may have an effect
		grains.NoteCall(o.from)
	}
	return false
}

// sameMessage reports whether c and d belong to one delivery of a message.
func sameMessage(c, d actor.Context) bool { return c.System().Internal(hooks.Key{}).SameMessage(c, d) }

// noteError records the error o if it is the current step's response to its one-way message.
func (rp *replier) noteError(o heldAnswer) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if s := rp.currentStep; s != nil && s.arrival == commit.OneWay && sameMessage(s.ctx, o.from) {
		s.answers = append(s.answers, heldAnswer{answerTo: s.trackedMessage, Envelope: o.Envelope})
	}
}

// route sends the answer o as soon as any state that it might reveal has been saved. It returns false
// if o answers no request that the activation tracks, and the caller should send it now. Any
// goroutine may call it.
func (rp *replier) route(o heldAnswer) bool {
	rp.mu.Lock()
	s := rp.currentStep
	caller := o.caller()
	if o.answerTo == nil {
		o.answerTo = rp.messageAwaitedBy(caller, o.from)
	}

	r := o.answerTo
	answersCurrentStep := s != nil && r == s.trackedMessage
	if !answersCurrentStep && o.forwards() && o.isForPostedMessage() {
		o.Sender, o.answerTo = nil, nil // no caller waits for a posted message; see stepFinisher.addOtherAnswers
		if s == nil || !rp.onActorGoroutine() {
			rp.mu.Unlock()
			o.send()
			return true
		}
	}

	saveFailed := rp.fatalErr != nil && !errors.Is(rp.fatalErr, errPanicked)
	switch {
	case !answersCurrentStep && rp.tryDeferRejection(o): // postponed; endStep does the same for a step's answer to its own request
	case answersCurrentStep, s != nil && rp.onActorGoroutine():
		// The answer may reveal the running step's changes, so it waits for their save.
		s.answers = append(s.answers, o)
	case r == nil && saveFailed && rp.onActorGoroutine():
		failure := rp.fatalErr
		rp.mu.Unlock()
		o.from.System().Send(caller, errUnknownOutcome(failure)) // o may reveal changes that were not saved
		return true
	case r == nil:
		rp.mu.Unlock()
		if id := o.from.Header(grains.MessageID); id != "" && o.classify().Failure() {
			o.from.Logger().Warn("state: a goroutine responded with an error after its posted message was done; "+
				"use grain.Await, or actor.Reenter in a raw actor",
				"id", id, "to", rp.client.ID().String(), "error", o.Message)
		}
		return false
	case r.unsavedSteps > 0, rp.fatalErr == nil && r.arrival != commit.UnkeyedRequest: // it must wait for a save, or be stored itself
		rp.deferAndUnlock(o)
		return true
	default: // there is nothing to store, or no way to store it
		rp.answerAndUnlock(o)
		return true
	}
	rp.mu.Unlock()
	return true
}

// messageAwaitedBy returns the request for which caller waits, or nil. The caller must hold rp.mu.
func (rp *replier) messageAwaitedBy(caller *actor.PID, from actor.Context) *trackedMessage {
	if s := rp.currentStep; s != nil && s.sender.Equal(caller) {
		if isFuture(caller) || sameMessage(s.ctx, from) { // an actor can be the sender of many messages
			return s.trackedMessage
		}
	}
	return rp.messages.bySender[caller]
}

// reportSaved reports the outcomes of steps, which have been saved.
func (rp *replier) reportSaved(steps []*finishedStep) {
	for _, e := range steps {
		rp.endSends(e.sends, grains.HeldSend.Send)
	}
	publish(steps)
	for _, e := range steps {
		for i := range e.results {
			r := &e.results[i]
			if r.trackedMessage == nil {
				r.send()
				continue
			}
			rp.mu.Lock()
			r.trackedMessage.Saved()
			r.trackedMessage.posted.Saved(e.posts)
			r.trackedMessage.unsavedSteps--
			rp.concludeAndUnlock(r)
		}
		rp.recycle(e)
	}
}

// failureOf returns what is known about a save that has failed with err.
func failureOf(err error) commit.Failure {
	switch {
	case errors.Is(err, driver.ErrRefused):
		return commit.Refused
	case errors.Is(err, actor.ErrNotDelivered):
		return commit.NotWritten
	}
	return commit.MaybeWritten
}

// reportNotSaved reports that the save of steps failed with err.
func (rp *replier) reportNotSaved(steps []*finishedStep, err error) {
	failure := failureOf(err)

	// Steps that were batched behind a failed save may run again in the next activation, unless the actor was killed: then it has
	// lost its identity, and with it the messages that it has handled.
	mayRunAgain := rp.batchesCommits && errors.Is(err, errEarlierSave) && !errors.Is(rp.fatalError(), errEnded)
	for _, e := range steps {
		rp.endSends(e.sends, dropSend)
		for i := range e.results {
			r := &e.results[i]
			if r.trackedMessage == nil {
				if own := e.results[0].trackedMessage; r.answerTo != own && isFuture(r.caller()) {
					_ = e.ctx.System().TrySend(r.caller(), errAnswerDiscarded()) // fails if the caller is gone
				}
				continue
			}
			failure, cause := failure, err
			if i > 0 && failure == commit.Refused { // the store refused the step that answered this request, not its own
				failure, cause = commit.MaybeWritten, errEarlierSave
			} else if mayRunAgain && r.trackedMessage.outlivesActivation() {
				failure = commit.Skipped
			}
			rp.mu.Lock()
			if outcome := r.trackedMessage.NotSaved(r.outcome, failure); outcome != r.outcome {
				r.outcome = outcome
				r.cause = cause
			}
			r.trackedMessage.unsavedSteps--
			rp.concludeAndUnlock(r)
		}
	}
}

// concludeAndUnlock carries out the outcome of r. The caller must hold rp.mu.
func (rp *replier) concludeAndUnlock(r *result) {
	req := r.trackedMessage
	switch r.outcome {
	case commit.Wait, commit.LogLoss:
		if req.arrival == commit.UnkeyedRequest && req.HasStoredNothing() && !req.hasOpenSteps() { // nothing to store, so stop tracking it
			rp.messages.remove(req)
		}
		rp.mu.Unlock()
		if r.outcome == commit.LogLoss {
			rp.logLoss(req, r.cause)
		}
		return
	case commit.RequeueOneWay:
		rp.requeued = append(rp.requeued, req.ctx.Envelope())
		rp.mu.Unlock()
		return
	case commit.SendForward:
		rp.expectAnswer(r)
		rp.mu.Unlock()
		r.send()
		return
	default:
	}

	reply := r.replyToSender()
	repeats := rp.messages.finish(req, reply)
	if _, failed := reply.(error); req.keyed != nil && !failed {
		req.keyed.MarkAnswered()
	}

	if req.posted != nil {
		rp.postedResults = append(rp.postedResults,
			outbox.Result{Attempt: req.posted, Outcome: r.outcome, Cause: r.cause, Panicked: errors.Is(r.cause, errPanicked)})
	} else if done := req.reminderCompletedBy(r.outcome); done != nil {
		rp.messages.completed.Add(done)
	}

	replied := req.repliedEarly
	rp.mu.Unlock()
	if !replied {
		rp.replyToCaller(r, reply, len(repeats) > 0)
	}
	for _, ctx := range repeats {
		ctx.System().Send(ctx.Sender(), reply)
	}
}

// replyToCaller sends reply to the sender of the request of r.
func (rp *replier) replyToCaller(r *result, reply any, repeated bool) {
	req := r.trackedMessage
	rp.timing.reportFailure(r, rp.reminderMessage)
	switch system := req.ctx.System(); {
	case req.arrival == commit.Posted, req.arrival == commit.OneWay: // no caller waits
	case req.arrival == commit.Reminder:
		if r.outcome == commit.Drop {
			system.Logger().Warn("state: reminder failed with a final error and will not be retried", "identity", rp.client.ID().String(),
				"name", reminder.Label(req.ctx.Message().(*statepb.Reminder).GetName()), "error", r.cause)
		}
		if !repeated { // after a repeat, the scheduler no longer waits for this first attempt
			system.Send(req.ctx.Sender(), reply)
		}
	case r.outcome == commit.Send, r.outcome == commit.SendAsError:
		r.respond(req.ctx, reply)
	default:
		system.Send(req.ctx.Sender(), reply) // this error reveals no state, so it can bypass the actor's guard
	}
}

// logLoss logs that a step of r was not saved.
func (rp *replier) logLoss(r *trackedMessage, err error) {
	if _, starting := r.ctx.Message().(*actor.Started); !starting { // a failed start is reported to the waiting callers
		if r.noCallerWaits && !errors.Is(err, driver.ErrRefused) {
			grains.ActivationOf(r.ctx).NoteLoss()
		}
		r.ctx.Logger().Warn("state: failed to save changes; they may be lost", "identity", rp.client.ID().String(),
			"message", fmt.Sprintf("%T", r.ctx.Message()), "error", cmp.Or(err, errEarlierSave))
	}
}
