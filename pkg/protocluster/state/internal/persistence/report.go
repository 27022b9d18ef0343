package persistence

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// This file reports the outcomes of a commit. The batch calls reportSaved or reportNotSaved with the steps that it has tried to save. Both
// pass each of the steps' results to concludeAndUnlock, which tells the caller, or keeps the outcome for the actor to act on.
//
// A result is usually the outcome of a message, res.msg. A step's first result is that of its own message, and any others come from further
// answers that it has given. If res.msg is nil, the result is only an answer to pass on.

// reportSaved sends what steps have held back, now that they are saved. The one-way messages and publications leave before the replies, so
// that they are ahead of whatever the callers do next.
func (rp *replier) reportSaved(steps []*finishedStep) {
	for _, finished := range steps {
		rp.endSends(finished.sends, grains.HeldSend.Send)
	}
	publish(steps)

	for _, finished := range steps {
		for i := range finished.results {
			res := &finished.results[i]
			if res.msg == nil {
				res.send()
				continue
			}

			// Record that the message's changes are stored, and so is its placeholder, if that is among the step's posts.
			rp.mu.Lock()
			res.msg.Saved()
			res.msg.posted.Saved(finished.posts)
			res.msg.unsavedSteps--
			rp.concludeAndUnlock(res)
		}
		rp.recycle(finished)
	}
}

// reportNotSaved reports that the save of steps has failed with err, or has not been attempted if err is errEarlierSave.
func (rp *replier) reportNotSaved(steps []*finishedStep, err error) {
	// Steps that were batched behind a failed save may run again in the next activation. That doesn't apply if the actor was killed
	// (errEnded), because it has then lost its identity, and with it the messages that it has handled.
	batchedBehindFailure := rp.batchesCommits && errors.Is(err, errEarlierSave)
	mayRunAgain := batchedBehindFailure && !errors.Is(rp.fatalError(), errEnded)

	for _, finished := range steps {
		rp.endSends(finished.sends, dropSend)
		ownResult := &finished.results[0]
		for i := range finished.results {
			res := &finished.results[i]
			switch {
			case res.msg == nil:
				// The answer is dropped. If the caller of another message is waiting for it, that caller gets an error.
				if res.answerTo != ownResult.msg && isFuture(res.caller()) {
					_ = finished.ctx.System().TrySend(res.caller(), errAnswerDiscarded()) // fails if the caller is gone
				}
			case res != ownResult && failureOf(err) == commit.Refused:
				// The store has refused the step of another message, which has answered this request. The refusal says nothing about this
				// request, which may be retried.
				rp.concludeNotSaved(res, commit.MaybeWritten, errEarlierSave)
			case mayRunAgain && res.msg.outlivesActivation():
				// The one-way message may return to the mailbox.
				rp.concludeNotSaved(res, commit.Skipped, err)
			default:
				rp.concludeNotSaved(res, failureOf(err), err)
			}
		}
	}
}

// concludeNotSaved reports a result whose save has failed. Package commit may replace the planned outcome with one that fits the failure,
// such as "the outcome is unknown". The given cause then replaces that of res.
func (rp *replier) concludeNotSaved(res *result, failure commit.Failure, cause error) {
	rp.mu.Lock()
	outcome := res.msg.NotSaved(res.outcome, failure)
	if outcome != res.outcome {
		res.outcome = outcome
		res.cause = cause
	}
	res.msg.unsavedSteps--
	rp.concludeAndUnlock(res)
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

// concludeAndUnlock carries out the outcome of res. It is called with rp.mu locked, and unlocks it before it sends anything.
func (rp *replier) concludeAndUnlock(res *result) {
	msg := res.msg
	switch res.outcome {
	case commit.Wait, commit.LogLoss: // there is no one to tell, at least not yet
		// Stop tracking a request without a key, if no save concerns it. A later answer can then simply be sent.
		involvesNoSave := msg.HasStoredNothing() && !msg.hasOpenSteps()
		if msg.arrival == commit.UnkeyedRequest && involvesNoSave {
			rp.messages.remove(msg)
		}
		rp.mu.Unlock()
		if res.outcome == commit.LogLoss {
			rp.logLoss(msg, res.cause)
		}

	case commit.RequeueOneWay: // the actor's next flush returns the message to the mailbox
		rp.requeued = append(rp.requeued, msg.arrivalCtx.Envelope())
		rp.mu.Unlock()

	case commit.SendForward: // the request goes to another actor, whose answer may have to come back through the activation
		rp.expectAnswer(res)
		rp.mu.Unlock()
		res.send()

	default:
		rp.completeAndUnlock(res)
	}
}

// completeAndUnlock reports the final outcome of a message, to its sender and to any repeats that are waiting. rp.mu must be locked.
func (rp *replier) completeAndUnlock(res *result) {
	msg := res.msg
	reply := res.replyToSender()
	repeats := rp.messages.finish(msg, reply) // stops tracking the message

	// A request with an idempotency key never runs again after a success, so the calls that it makes later need no keys derived from it.
	_, failed := reply.(error)
	if msg.keyed != nil && !failed {
		msg.keyed.MarkAnswered()
	}

	// A posted message or a reminder stays in the store until it is done or dropped, so its outcome has to be kept.
	isOver := res.outcome == commit.Done || res.outcome == commit.Drop
	switch {
	case msg.posted != nil: // the inbox must learn the outcome, for example to retry the message
		rp.postedResults = append(rp.postedResults,
			outbox.Result{Attempt: msg.posted, Outcome: res.outcome, Cause: res.cause, Panicked: errors.Is(res.cause, errPanicked)})
	case msg.arrival == commit.Reminder && isOver: // the scheduler sends the reminder again if it misses the reply
		rp.messages.completed.Add(msg.reminder())
	}

	alreadyReplied := msg.repliedEarly // an answer from another goroutine may have left before it was stored
	rp.mu.Unlock()

	if !alreadyReplied {
		rp.replyToCaller(res, reply, len(repeats) > 0)
	}
	for _, repeat := range repeats {
		replyDirectly(repeat, reply)
	}
}

// replyToCaller sends reply, which reports res, to the sender of the message's first attempt.
func (rp *replier) replyToCaller(res *result, reply any, hasRepeats bool) {
	msg := res.msg
	ctx := msg.arrivalCtx
	rp.timing.reportFailure(res, rp.reminderMessage) // tells the dashboard, if the message has failed

	switch {
	case msg.arrival == commit.Posted, msg.arrival == commit.OneWay: // no caller waits
	case msg.arrival == commit.Reminder:
		if res.outcome == commit.Drop {
			ctx.System().Logger().Warn("state: reminder failed with a final error and will not be retried",
				"identity", rp.client.ID().String(), "name", reminder.Label(msg.reminder().GetName()), "error", res.cause)
		}
		if !hasRepeats { // once it has sent a repeat, the scheduler no longer waits for the first attempt
			replyDirectly(ctx, reply)
		}
	case res.outcome == commit.Send, res.outcome == commit.SendAsError: // the handler's own answer
		res.respond(ctx, reply)
	default: // an error of the library's, which reveals no state
		replyDirectly(ctx, reply)
	}
}

// replyDirectly sends reply to the sender of ctx at once. It bypasses the middleware and the actor's lease check, so the reply must reveal
// no unsaved state.
func replyDirectly(ctx actor.Context, reply any) { ctx.System().Send(ctx.Sender(), reply) }

// logLoss logs that a step of msg was not saved, when there is no caller to tell.
func (rp *replier) logLoss(msg *trackedMessage, err error) {
	ctx := msg.arrivalCtx
	if messageIs[*actor.Started](ctx) {
		return // a failed start is reported to the waiting callers
	}

	// Count the loss for operators if no caller could retry the message, unless the changes could never have been stored.
	if msg.noCallerWaits && !errors.Is(err, driver.ErrRefused) {
		grains.ActivationOf(ctx).NoteLoss()
	}
	ctx.Logger().Warn("state: failed to save changes; they may be lost", "identity", rp.client.ID().String(),
		"message", fmt.Sprintf("%T", ctx.Message()), "error", cmp.Or(err, errEarlierSave))
}
