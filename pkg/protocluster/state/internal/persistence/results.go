package persistence

import (
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// This file is the last stage of finishing a step. By now the step's changes have been kept or undone. What remains is everything that the
// step has sent: replies, forwarded requests, one-way messages, publications, and the messages of streams.
//
// There are three cases:
//
//   - The changes were kept. All of that leaves after the save.
//   - The step has failed, and its changes were undone. What it has sent could reveal a state that never came to be (revealsUndone), so
//     it is dropped, and any other caller that the step has answered gets an error instead.
//   - The step has failed without any changes, so it has nothing to reveal. Only its one-way messages are dropped, because a retry of
//     the step would send them again.
//
// Package commit has been given the facts about the step (sf.facts), and has returned a plan. The plan decides whether to keep the changes
// and what to store about the step's message, and has that message's outcome.

// addResults adds to finished the outcome of the step's message, and whatever else is to be sent after the save.
func (sf *stepFinisher) addResults(finished *finishedStep, plan commit.Plan) {
	revealsUndone := !plan.KeepChanges && sf.facts.Changed
	if sf.outputGate != nil { // the actor has streams, whose messages it keeps or drops itself
		sf.outputGate.EndStep(!revealsUndone)
	}
	sf.addSends(finished, plan, revealsUndone)
	usedAnswer := sf.addOwnResult(finished, plan)
	sf.addOtherAnswers(finished, usedAnswer, revealsUndone)

	// Let a journal add a snapshot to this save, and record the save in its history. That has to come last, because an answer to another
	// request may have added a stored reply, and so caused a save.
	stateUsable := !finished.leavesStateUnusable && sf.facts.End != commit.Panicked
	sf.workingCopy.addDueSnapshot(&finished.changes, stateUsable)
	sf.workingCopy.extendHistory(&finished.changes)
}

// addSends moves the step's publications and one-way messages to finished, or drops them. A discarded step sends no one-way messages, but
// it still publishes if it has changed nothing. An *actor.Started handler that has refused to start does neither.
func (sf *stepFinisher) addSends(finished *finishedStep, plan commit.Plan, revealsUndone bool) {
	// Unless the kind is Manual, a refused start is the only step that is not saved when it returns.
	refusedToStart := !sf.step.savesOnReturn && !sf.savesManually

	published := sf.replier.takePublished(sf.step, 0)
	if !revealsUndone && !refusedToStart {
		finished.published = published
	}

	sends := sf.replier.takeSends(sf.step)
	if plan.KeepChanges && !refusedToStart {
		finished.sends = sends
	} else {
		sf.replier.endSends(sends, dropSend)
	}
}

// addOwnResult adds to finished the outcome of the step's own message, which is always its first result. It reports whether that result
// contains or replaces the handler's answer, which then must not be sent separately.
func (sf *stepFinisher) addOwnResult(finished *finishedStep, plan commit.Plan) (usedAnswer bool) {
	step := sf.step
	own := result{msg: step.trackedMessage, outcome: plan.Outcome, cause: step.recordFailure(sf.failure())}

	switch plan.Outcome {
	case commit.Send, commit.SendAsError, commit.SendForward: // the handler's answer is passed on
		own.heldAnswer = sf.answers[sf.answerIndex]
		usedAnswer = true
	case commit.CallerRetriesTransient: // the handler's error hides a transient cause, so it is replaced with one that invites a retry
		sf.client.Warn("state: a handler failed after it was canceled or a call of its own got no answer, so its caller was "+
			"told to retry; if the error is unrelated, this needs no change; otherwise wrap its cause with %w, or use state.Final",
			"error", own.cause)
		own.cause = dedupe.ErrInPlaceOfMasked(step.ctx)
		usedAnswer = true
	case commit.RetryUncounted, commit.CallerRetriesInterrupted: // the library has cut the step short, and the message will run again
		own.interrupted = true
		sf.logInterruption(step)
	default: // the outcome needs nothing more
	}

	finished.results = append(finished.results, own)
	return usedAnswer
}

// failure returns the reason why the step has failed, or nil if it has not.
func (sf *stepFinisher) failure() error {
	switch {
	case sf.facts.End == commit.Panicked:
		return errPanicked
	case sf.facts.Interrupted:
		return sf.step.interruption()
	case sf.step.invalidErr != nil:
		return sf.step.invalidErr
	case sf.facts.Answer.Failure():
		return sf.answerError()
	}
	return nil
}

// addOtherAnswers adds to finished the answers that addOwnResult has not used: those to other messages, and any further ones to the step's
// own message.
func (sf *stepFinisher) addOtherAnswers(finished *finishedStep, usedAnswer, revealsUndone bool) {
	step := sf.step
	for i, answer := range sf.answers {
		isOwnResult := usedAnswer && i == sf.answerIndex
		switch {
		case answer.answerTo != step.trackedMessage:
			// The answer is for another message. answer.revealsUndone is set if an incoming filter has undone the run that gave it.
			sf.addAnswerToOtherRequest(finished, answer, revealsUndone || answer.revealsUndone)
		case isOwnResult:
			// The answer is already among the results.
		case revealsUndone:
			// The answer must not leave.
		case sf.facts.End == commit.CalledSave:
			// The handler is still running, and keeps the answer for its next step.
		case answer.sendFunc == nil:
			// The answer has no recipient.
		case step.arrival == commit.Reminder && !answer.forwards():
			// A reminder's scheduler gets only the library's own reply.
		default:
			// The answer is passed on after the save, as a result without a message.
			if step.arrival == commit.Posted {
				// No caller waits for a posted message, so a rejection that went back to its sender would go unnoticed. Without a
				// sender, the forwarded copy travels as a one-way message.
				answer.Sender = nil
			}
			finished.results = append(finished.results, result{heldAnswer: answer})
		}
	}
}

// addAnswerToOtherRequest adds to finished an answer that the step has given to the caller of another message. For example, the handler of
// Unlock may answer an earlier call of Lock. If revealsUndone is set, that caller gets an error instead.
func (sf *stepFinisher) addAnswerToOtherRequest(finished *finishedStep, answer heldAnswer, revealsUndone bool) {
	msg := answer.answerTo // nil if the activation no longer tracks the other message
	if revealsUndone {
		callerMayWait := msg != nil || isFuture(answer.caller())
		if !callerMayWait {
			return
		}
		answer = heldAnswer{answerTo: msg, from: answer.from, to: answer.caller(), sendFunc: answer.sendFunc, Message: errAnswerDiscarded()}
	}

	if msg == nil { // there is nothing to store, so the answer is only passed on
		finished.results = append(finished.results, result{heldAnswer: answer})
		return
	}

	// The other message has a plan of its own. What that plan stores goes into this step's transaction.
	plan := sf.replier.answeredElsewhere(msg, answer.classify())
	msg.markAnswered()
	switch plan.Store {
	case commit.Nothing:
	case commit.Consumed: // the answer completes a posted message, whose row is deleted
		finished.recordPosted(msg.posted, plan.Store, sf.client.Now)
	default: // the message is a request with an idempotency key
		row, _ := msg.keyed.Encode(plan.Store, answer.reply(plan.Outcome), sf.client.Types()) // after an error, the row has only the key
		finished.replies = append(finished.replies, row)
	}

	// If the answer ends the attempt at a posted message, the inbox must stop counting that message as unfinished.
	if msg.posted != nil && plan.Outcome != commit.Wait {
		const stashed = false
		sf.inbox.Advance(msg.posted, plan.Outcome, stashed)
	}

	cause, _ := answer.Message.(error)
	cause = msg.recordFailure(cause)
	finished.results = append(finished.results, result{msg: msg, outcome: plan.Outcome, heldAnswer: answer, cause: cause})
}
