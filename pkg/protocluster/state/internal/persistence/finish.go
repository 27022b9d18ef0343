package persistence

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// This file finishes a step. It gathers the facts about the step, asks package commit for a plan, and carries that out: it keeps or
// undoes the step's changes, and puts them and its answers into a finishedStep for the batch.

// A stepFinisher turns one step into a pending commit.
type stepFinisher struct {
	*runner

	step             *step
	answers          []heldAnswer
	answerIndex      int // index in answers of the step's answer to its own message, or -1
	facts            commit.Step
	stateCompared    bool     // the state has been encoded and compared with the step's savepoint
	encoded          encoding // the encoded state, if stateCompared is set
	unstorableErr    error    // why the state cannot be stored
	readOnlyViolated bool     // the step is declared read-only, but the state has changed
	auditSkipped     bool     // a journal's state may have a change without an event

	indexKeys      []driver.IndexKeys // nil unless the kind has indexes and the state has changed
	uniqueCheckErr error              // the store's error from checking the unique keys in indexKeys; the save then fails with it
}

// finishStep ends s and returns its pending commit, which the caller must pass to addToBatch. If s is calling Save and its
// changes cannot be stored, or it has been interrupted, finishStep only sets s.invalidErr and returns nil.
func (rn *runner) finishStep(s *step, end commit.End) *finishedStep {
	if p := s.posted; p != nil {
		p.DeferInterrupts()
		defer p.AllowInterrupts()
	}
	if end == commit.CalledSave && s.interrupted() {
		s.invalidErr = context.Cause(s.ctx)
		return nil
	}

	rn.batch.reserve()
	sf := stepFinisher{runner: rn, step: s, answers: rn.replier.endStep(s, end)}
	sf.detachReplies()
	began := rn.timing.timeOutsideStore()
	sf.gatherFacts(end)
	sf.retryIfCanceled()
	sf.invalidateIfAwaitMisused()
	sf.computeIndexKeys()

	e := rn.newFinishedStep(s.ctx)
	progress := s.MessageState // a copy, in case the plan turns out to be impossible
	plan := progress.End(sf.facts)
	if err := sf.applyPlan(e, plan); err != nil {
		s.invalidErr = fmt.Errorf("state: save %s: %w: %w", rn.client.ID(), driver.ErrRefused, err)
		if end == commit.CalledSave { // the step continues, and fails when it ends
			rn.replier.addAnswers(s, slices.DeleteFunc(sf.answers, s.isAnswer))
			rn.flush()
			return nil
		}
		sf.facts.End = commit.Invalid
		sf.facts.Changed = sf.facts.Changed || sf.unstorableErr != nil || sf.auditSkipped
		progress = s.MessageState
		plan = progress.End(sf.facts)
		_ = sf.applyPlan(e, plan) // an invalid step stores nothing
	}

	rn.timing.reportStepEnd(began, e, end == commit.CalledSave)
	rn.timing.reportConsumed(rn.workingCopy.pending.consumedPosts)
	rn.replier.recordProgress(s.trackedMessage, progress)
	sf.addResults(e, plan)
	sf.notifyParts(e, plan)
	return e
}

// gatherFacts fills in sf.facts, from which package commit decides what to do with the step.
func (sf *stepFinisher) gatherFacts(end commit.End) {
	s := sf.step
	sf.facts = commit.Step{
		End:              end,
		HasContinuations: s.pendingContinuations > 0,
		Interrupted:      s.interrupted(),
		SafeToRepeat:     sf.safeToRepeat || s.readOnly,
	}
	sf.classifyAnswer()
	if end != commit.Panicked {
		sf.auditMaps()
	}

	if s.undoFailed && s.invalidErr == nil && !sf.facts.Answer.Failure() {
		s.invalidErr = sf.refusedError(errNotUndone)
	}
	// If the handler of a posted message answers a duplicate key in a unique index with a final error, the message is
	// dropped rather than retried as invalid. Its changes are discarded either way.
	givesUp := s.posted != nil && s.UndoesOnError() && sf.facts.Answer == commit.Final && errors.Is(s.invalidErr, driver.ErrDuplicate)
	if s.invalidErr != nil && end != commit.Panicked && !givesUp {
		sf.facts.End = commit.Invalid
	}

	s.savesOnReturn = s.savesOnReturn || end == commit.CalledSave || sf.workingCopy.pending.erase // even in a Manual kind
	sf.stateCompared = end != commit.Panicked && sf.mustCompare()
	if !sf.stateCompared {
		sf.facts.Changed = sf.facts.End == commit.Invalid || end == commit.Panicked // the state was not compared, so assume the worst
		return
	}
	sf.encodeAndAudit()
	sf.facts.Changed = sf.unstorableErr != nil || s.undoFailed || sf.workingCopy.changedSince(&s.savepoint, sf.encoded)
}

// classifyAnswer finds the step's answer to its own message, and records in sf.facts what kind it is.
func (sf *stepFinisher) classifyAnswer() {
	s := sf.step
	sf.answerIndex = s.indexOfAnswer(sf.answers)
	if sf.answerIndex >= 0 {
		sf.facts.Answer = sf.answers[sf.answerIndex].classify()
		s.markAnswered()
	}
	if s.rejectedByFilter && sf.facts.Answer == commit.Error {
		sf.facts.Answer = commit.Filtered
	}
	if s.keyed != nil {
		if !sf.facts.Answer.Failure() && sf.replier.countSends(s) > 0 {
			s.keyed.NoteSend()
		}
		s.keyed.DescribeCalls(&sf.facts, sf.safeToRepeat)
		if unclassified := sf.facts.Answer; unclassified == commit.Error || unclassified == commit.Temporary {
			sf.facts.Answer = s.keyed.Classify(s.ctx, sf.answerError(), unclassified)
		}
	}
}

// answerError returns the step's answer to its own message, if that is an error.
func (sf *stepFinisher) answerError() (err error) {
	if sf.answerIndex >= 0 {
		err, _ = sf.answers[sf.answerIndex].Message.(error)
	}
	return err
}

// mustCompare reports whether the state has to be encoded to look for changes. Even a read-only step
// must save the state together with anything else that it stores.
func (sf *stepFinisher) mustCompare() bool {
	s := sf.step
	if !s.savesOnReturn {
		return s.posted != nil
	}
	skipsAudit := s.readOnly && !sf.auditor.decideAudit(s)
	leavesNoRecord := s.arrival == commit.OneWay || s.arrival == commit.UnkeyedRequest || s.arrival == commit.GeneratedKey
	return !skipsAudit || !sf.succeeded() || !leavesNoRecord || !sf.workingCopy.pending.empty()
}

// succeeded reports whether the handler has returned without answering with an error.
func (sf *stepFinisher) succeeded() bool {
	return sf.facts.End == commit.Returned && !sf.facts.Answer.Failure()
}

// applyPlan moves the changes of the step to e or discards them, and adds the records that plan asks
// for. If they cannot be stored, it returns an error and has no effect, so the step can still be undone.
func (sf *stepFinisher) applyPlan(e *finishedStep, plan commit.Plan) error {
	s, w := sf.step, sf.workingCopy
	replies, err := sf.storedAnswer(plan)
	if err != nil {
		return err
	}
	savesState := plan.KeepChanges && sf.stateCompared
	switch {
	case !plan.KeepChanges:
		sf.undoChanges(e)
	case !s.savesOnReturn: // a Manual kind: the changes stay pending until Save, and there are no idempotency keys
		s.posted.SetPlaceholder(w.pending.recordPosted(s.posted, plan.Store, sf.client.Now))
		return nil
	case sf.unstorableErr != nil:
		return sf.unstorableErr
	case savesState:
		e.changes, err = w.changesToSave(s, sf.encoded)
		if err == nil {
			err = sf.addIndexKeys(&e.changes)
		}
		if err != nil {
			e.changes = changes{}
			return err
		}
	}
	e.replies = replies // this overwrites nothing, because the pending changes never contain replies
	posted := sf.attempt(plan)
	placeholder := e.recordPosted(posted, plan.Store, sf.client.Now)
	sf.schedules.finishCall(s, plan, &e.changes)
	e.sortScheduledCalls()
	sf.completeReminder(plan, &e.changes)
	version := w.versionAfter(&e.changes)
	if err := sf.saveIfAddsUniqueKey(e); err != nil {
		e.changes = changes{}
		return err
	}

	// Nothing can fail from here on.
	if savesState {
		w.accept(sf.encoded, &e.changes, version)
	}
	posted.SetPlaceholder(placeholder)
	if posted != s.posted {
		sf.replier.continueAsPosted(s.trackedMessage, posted)
	}
	return nil
}

// undoChanges discards the changes of the step. After a panic there is no need, because the actor restarts and reloads its state.
func (sf *stepFinisher) undoChanges(e *finishedStep) {
	s := sf.step
	if sf.facts.Changed && sf.facts.End != commit.Panicked {
		e.discarded = true
		restored := sf.discard(s, &s.savepoint)
		changedByEarlierRead := restored && sf.readOnlyViolated && sf.workingCopy.differsFrom(&s.savepoint)
		e.leavesStateUnusable = !restored || changedByEarlierRead
	}
	if sf.facts.End == commit.Invalid && sf.savesManually && !s.followsUnsavedChanges {
		sf.needsReload = true
	}
}

// storedAnswer returns what plan stores under the key of the step's request, if anything.
func (sf *stepFinisher) storedAnswer(plan commit.Plan) ([]driver.Reply, error) {
	s := sf.step
	if s.keyed == nil || plan.Store == commit.Nothing {
		return nil, nil
	}

	var answer any
	if sf.answerIndex >= 0 {
		answer = sf.answers[sf.answerIndex].reply(plan.Outcome)
	}

	r, err := s.keyed.Encode(plan.Store, answer, sf.client.Types())
	// A reply that cannot be encoded fails the step only if the caller chose the key or the request has had an effect.
	// Otherwise the key is stored without the reply.
	keepsChanges := plan.KeepChanges && sf.facts.Changed
	replyRequired := s.arrival == commit.CallerKey || keepsChanges || !s.HasStoredNothing()
	if replyRequired && err != nil {
		return nil, err
	}
	return []driver.Reply{r}, nil
}

// addResults adds to e the outcome of the step, and everything else that it has sent.
func (sf *stepFinisher) addResults(e *finishedStep, plan commit.Plan) {
	revealsUndone := !plan.KeepChanges && sf.facts.Changed // what the step has sent may reveal its discarded changes, and must not leave
	if sf.outputGate != nil {
		sf.outputGate.EndStep(!revealsUndone)
	}
	sf.addSends(e, plan, revealsUndone)
	usedAnswer := sf.addOwnResult(e, plan)
	sf.addOtherAnswers(e, usedAnswer, revealsUndone)

	stateUsable := !e.leavesStateUnusable && sf.facts.End != commit.Panicked
	sf.workingCopy.addDueSnapshot(&e.changes, stateUsable)
	sf.workingCopy.extendHistory(&e.changes)
}

// addSends moves the step's publications and one-way messages to e, or drops them.
func (sf *stepFinisher) addSends(e *finishedStep, plan commit.Plan, revealsUndone bool) {
	refusedToStart := !sf.step.savesOnReturn && !sf.savesManually
	published := sf.replier.takePublished(sf.step, 0)
	if !revealsUndone && !refusedToStart {
		e.published = published
	}

	sends := sf.replier.takeSends(sf.step)
	if plan.KeepChanges && !refusedToStart {
		e.sends = sends
	} else {
		sf.replier.endSends(sends, dropSend)
	}
}

// addOwnResult adds to e the outcome of the step's own message. It reports whether that contains or replaces the step's answer.
func (sf *stepFinisher) addOwnResult(e *finishedStep, plan commit.Plan) (usedAnswer bool) {
	s := sf.step
	own := result{trackedMessage: s.trackedMessage, outcome: plan.Outcome, cause: sf.recordFailure()}
	switch plan.Outcome {
	case commit.Send, commit.SendAsError, commit.SendForward:
		own.heldAnswer = sf.answers[sf.answerIndex]
		usedAnswer = true
	case commit.CallerRetriesTransient:
		sf.client.Warn("state: a handler failed after it was canceled or a call of its own got no answer, so its caller was "+
			"told to retry; if the error is unrelated, this needs no change; otherwise wrap its cause with %w, or use state.Final",
			"error", own.cause)
		own.cause = dedupe.ErrInPlaceOfMasked(s.ctx)
		usedAnswer = true
	case commit.RetryUncounted, commit.CallerRetriesInterrupted:
		own.interrupted = true
		sf.logInterruption(s)
	default:
	}
	e.results = append(e.results, own)
	return usedAnswer
}

// addOtherAnswers adds to e the step's answers to other requests, and any further ones to its own.
func (sf *stepFinisher) addOtherAnswers(e *finishedStep, usedAnswer, revealsUndone bool) {
	s := sf.step
	for i, o := range sf.answers {
		isOwnResult := usedAnswer && i == sf.answerIndex
		switch {
		case o.answerTo != s.trackedMessage:
			sf.addAnswerToOtherRequest(e, o, revealsUndone || o.revealsUndone)
		case isOwnResult, revealsUndone: // nothing more is sent
		case sf.facts.End == commit.CalledSave, o.sendFunc == nil: // the step keeps it for its next part, or it has no recipient
		case s.arrival != commit.Reminder || o.forwards():
			if s.arrival == commit.Posted {
				o.Sender = nil // no caller waits for a posted message, so the rejection of a forwarded copy would go unnoticed
			}
			e.results = append(e.results, result{heldAnswer: o})
		}
	}
}

// notifyParts tells the other parts of the activation about the step.
func (sf *stepFinisher) notifyParts(e *finishedStep, plan commit.Plan) {
	s := sf.step
	sf.storedReplies.Add(e.replies, e.erase)
	sf.throttle.noteStep(s.trackedMessage, !e.empty(), sf.facts.HasContinuations)
	if s.posted != nil {
		f := sf.facts // a handler that shows no reaction may not know the message's type
		reacted := f.Changed || f.Answer != commit.None || f.HasContinuations || f.End != commit.Returned || s.readOnly
		sf.inbox.NoteReaction(s.ctx, s.posted, reacted)
		sf.inbox.Advance(s.posted, plan.Outcome, s.stashed)
	}

	sf.replier.limitForwardedReminder(s.trackedMessage)
	sf.endLongCallIfDone()
	if len(e.reminders.All) > 0 {
		sf.inbox.Withdraw(e.consumedPosts, s.posted)
	}
	if e.erase {
		sf.replier.noteErasure(s.trackedMessage)
		sf.inbox.Erased(s.posted)
	}
}

// recordFailure records and returns the reason that the step's message has failed, if it has. For a posted message or reminder, it is the
// first failure of any of the message's steps.
func (sf *stepFinisher) recordFailure() error {
	s := sf.step
	var err error
	switch {
	case sf.facts.End == commit.Panicked:
		err = errPanicked
	case sf.facts.Interrupted:
		err = s.interruption()
	case s.invalidErr != nil:
		err = s.invalidErr
	case sf.facts.Answer.Failure():
		err = sf.answerError()
	}
	return s.recordFailure(err)
}
