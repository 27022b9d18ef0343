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
			if res.msg == nil { // it is only an answer to pass on
				res.send()
				continue
			}

			rp.mu.Lock()
			res.msg.Saved()
			res.msg.posted.Saved(finished.posts)
			res.msg.unsavedSteps--
			rp.concludeAndUnlock(res)
		}
		rp.recycle(finished)
	}
}

// reportNotSaved reports that the save of steps has failed with err. Package commit replaces each planned outcome with one that fits the
// failure, such as "the outcome is unknown".
func (rp *replier) reportNotSaved(steps []*finishedStep, err error) {
	// Steps that were batched behind a failed save may run again in the next activation. That doesn't apply if the actor was killed,
	// because it has then lost its identity, and with it the messages that it has handled.
	mayRunAgain := rp.batchesCommits && errors.Is(err, errEarlierSave) && !errors.Is(rp.fatalError(), errEnded)

	for _, finished := range steps {
		rp.endSends(finished.sends, dropSend)
		for i := range finished.results {
			res := &finished.results[i]
			if res.msg == nil {
				// The answer is dropped. If another caller is waiting for it, that caller gets an error.
				isForOtherMessage := res.answerTo != finished.results[0].msg
				if isForOtherMessage && isFuture(res.caller()) {
					_ = finished.ctx.System().TrySend(res.caller(), errAnswerDiscarded()) // fails if the caller is gone
				}
				continue
			}

			failure, cause := failureOf(err), err
			switch {
			case i > 0 && failure == commit.Refused:
				// The step has answered this request, but belongs to another. The refusal says nothing about this request, which may be
				// retried.
				failure = commit.MaybeWritten
				cause = errEarlierSave
			case mayRunAgain && res.msg.outlivesActivation():
				failure = commit.Skipped
			}

			rp.mu.Lock()
			outcome := res.msg.NotSaved(res.outcome, failure)
			if outcome != res.outcome {
				res.outcome = outcome
				res.cause = cause
			}
			res.msg.unsavedSteps--
			rp.concludeAndUnlock(res)
		}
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

// concludeAndUnlock carries out the outcome of res. rp.mu must be locked.
func (rp *replier) concludeAndUnlock(res *result) {
	msg := res.msg
	switch res.outcome {
	case commit.Wait, commit.LogLoss: // there is no one to tell, at least not yet
		// A request without a key that has stored nothing and has no more steps needs no tracking. Its answer can simply be sent.
		if msg.arrival == commit.UnkeyedRequest && msg.HasStoredNothing() && !msg.hasOpenSteps() {
			rp.messages.remove(msg)
		}
		rp.mu.Unlock()
		if res.outcome == commit.LogLoss {
			rp.logLoss(msg, res.cause)
		}

	case commit.RequeueOneWay:
		rp.requeued = append(rp.requeued, msg.arrivalCtx.Envelope())
		rp.mu.Unlock()

	case commit.SendForward:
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
	repeats := rp.messages.finish(msg, reply)
	_, failed := reply.(error)
	if msg.keyed != nil && !failed {
		msg.keyed.MarkAnswered()
	}

	isOver := res.outcome == commit.Done || res.outcome == commit.Drop
	switch {
	case msg.posted != nil: // the inbox must learn the outcome, for example to retry the message
		rp.postedResults = append(rp.postedResults,
			outbox.Result{Attempt: msg.posted, Outcome: res.outcome, Cause: res.cause, Panicked: errors.Is(res.cause, errPanicked)})
	case msg.arrival == commit.Reminder && isOver: // the scheduler may send it again if it misses the reply
		rp.messages.completed.Add(msg.reminder())
	}

	alreadyReplied := msg.repliedEarly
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
	rp.timing.reportFailure(res, rp.reminderMessage)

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

	if msg.noCallerWaits && !errors.Is(err, driver.ErrRefused) {
		grains.ActivationOf(ctx).NoteLoss() // counts it for operators
	}
	ctx.Logger().Warn("state: failed to save changes; they may be lost", "identity", rp.client.ID().String(),
		"message", fmt.Sprintf("%T", ctx.Message()), "error", cmp.Or(err, errEarlierSave))
}
