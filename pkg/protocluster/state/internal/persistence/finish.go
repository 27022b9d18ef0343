package persistence

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A stepFinisher turns a step that has ended into a finishedStep for the batch. [runner.finishStep] creates one for each step, and works
// in four stages:
//
//  1. It gathers the facts: how the step has ended, what it has answered, and whether it has changed anything.
//  2. Package commit turns those facts into a plan. For a successful deposit with an idempotency key, the plan is to keep the changes, to
//     store the key with the reply, and to send the reply after the save.
//  3. applyPlan copies the changes into the finishedStep, or undoes them.
//  4. addResults (results.go) adds what to send once the changes are saved.
type stepFinisher struct {
	*runner

	step        *step
	answers     []heldAnswer // all the answers that the step has sent, including those to other messages
	answerIndex int          // the index in answers of the step's answer to its own message, or -1
	facts       commit.Step  // the input for package commit, which describes the step

	stateCompared bool     // the state has been checked for changes, which a read can often skip
	encoded       encoding // the encoded state, if stateCompared is set
	unstorableErr error    // why the state cannot be stored, or nil

	readOnlyViolated bool // the step is a read, but the state has changed
	auditSkipped     bool // the kind is a journal, and the state was not checked for a change that no event has made

	indexKeys      []driver.IndexKeys // the state's new keys in the indexes; nil unless the kind has indexes and the state has changed
	uniqueCheckErr error              // the store's error from checking the unique keys in indexKeys; the save then fails with it
}

// finishStep ends step in the given way. The caller must pass the result to addToBatch.
//
// The result is nil only if the step is calling state.Save, and either has been interrupted or has changes that cannot be stored. The
// step then continues with step.invalidErr set, and fails when its handler returns.
func (rn *runner) finishStep(step *step, end commit.End) *finishedStep {
	// The inbox may interrupt a posted message at any time. The step must be either saved or interrupted, so that must not happen halfway.
	if attempt := step.posted; attempt != nil {
		attempt.DeferInterrupts()
		defer attempt.AllowInterrupts()
	}
	if end == commit.CalledSave && step.interrupted() {
		step.invalidErr = context.Cause(step.ctx)
		return nil
	}

	rn.batch.reserve() // the batch's timer must not save while the step is being finished
	sf := stepFinisher{runner: rn, step: step, answers: rn.replier.endStep(step, end)}
	sf.copyReplies()

	// Stage 1: gather the facts, and correct them for the special cases.
	began := rn.timing.timeOutsideStore() // for the dashboard
	sf.gatherFacts(end)
	sf.retryIfCanceled()
	sf.invalidateIfAwaitMisused()
	sf.computeIndexKeys()

	// Stages 2 and 3: make a plan, and apply it. progress is how far the plan brings the message, which is recorded once the plan is final.
	finished := rn.newFinishedStep(step.ctx)
	plan, progress := step.plan(sf.facts)
	if err := sf.applyPlan(finished, plan); err != nil {
		step.invalidErr = fmt.Errorf("state: save %s: %w: %w", rn.client.ID(), driver.ErrRefused, err)
		if end == commit.CalledSave {
			// The handler is still running, so the step gets back its answers to other messages. It has kept those to its own message.
			rn.replier.addAnswers(step, slices.DeleteFunc(sf.answers, step.isAnswer))
			rn.flush() // ends the reservation of the batch
			return nil
		}

		// The changes cannot be stored, so ask for a new plan, which discards them. A state that could not be encoded, or was not checked,
		// counts as changed, so that it is rolled back.
		sf.facts.End = commit.Invalid
		sf.facts.Changed = sf.facts.Changed || sf.unstorableErr != nil || sf.auditSkipped
		plan, progress = step.plan(sf.facts)
		_ = sf.applyPlan(finished, plan) // an invalid step stores nothing, so this can't fail
	}

	// Tell the dashboard how long this has taken, and which posted messages a Manual kind has handled without saving.
	rn.timing.reportStepEnd(began, finished, end == commit.CalledSave)
	rn.timing.reportConsumed(rn.workingCopy.pending.consumedPosts)

	// Stage 4: the plan is final, so record it, and add what to send after the save.
	rn.replier.recordProgress(step.trackedMessage, progress)
	sf.addResults(finished, plan)
	sf.notifyParts(finished, plan)
	return finished
}

// gatherFacts fills in sf.facts, for a step that has ended in the given way.
func (sf *stepFinisher) gatherFacts(end commit.End) {
	step := sf.step
	panicked := end == commit.Panicked
	sf.facts = commit.Step{
		End:              end,
		HasContinuations: step.pendingContinuations > 0,
		Interrupted:      step.interrupted(),
		SafeToRepeat:     sf.safeToRepeat || step.readOnly,
	}
	sf.classifyAnswer()
	if sf.checkInvalid(panicked) {
		sf.facts.End = commit.Invalid
	}

	// Even a Manual kind saves a step that calls state.Save or erases the grain.
	step.savesOnReturn = step.savesOnReturn || end == commit.CalledSave || sf.workingCopy.pending.erase

	// Find out whether the step has changed anything. Without a comparison, a step that is invalid or has panicked is assumed to have.
	sf.stateCompared = !panicked && sf.mustCompare()
	if !sf.stateCompared {
		sf.facts.Changed = sf.facts.End == commit.Invalid || panicked
		return
	}
	sf.encodeAndAudit() // sets sf.encoded and sf.unstorableErr

	// A state that can't be stored, or has the remains of a failed undo, has changed whatever its encoding shows.
	knownChanged := sf.unstorableErr != nil || step.undoFailed
	sf.facts.Changed = knownChanged || sf.workingCopy.changedSince(&step.savepoint, sf.encoded)
}

// checkInvalid looks for the mistakes that show only when a step has ended, and reports whether the step ends as an invalid one. A step
// that has panicked never does.
func (sf *stepFinisher) checkInvalid(panicked bool) bool {
	step := sf.step
	if !panicked {
		sf.auditMaps() // sets step.invalidErr if the step has misused a state.Map
	}
	if step.undoFailed && !sf.facts.Answer.Failure() { // a filter has hidden a failure whose changes are still in the state
		step.invalidate(sf.refusedError(errNotUndone))
	}
	if panicked || step.invalidErr == nil {
		return false
	}

	// There is one exception. The handler of a posted message may find that its key in a unique index is taken, and give up with a final
	// error. The message is then dropped, rather than retried as invalid. That is safe if the error discards the step's changes too.
	givesUp := step.posted != nil && sf.facts.Answer == commit.Final
	givesUpOnTakenKey := givesUp && errors.Is(step.invalidErr, driver.ErrDuplicate)
	isDropped := givesUpOnTakenKey && step.UndoesOnError()
	return !isDropped
}

// classifyAnswer finds the step's answer to its own message, and records in sf.facts what sort of answer it is.
func (sf *stepFinisher) classifyAnswer() {
	step, facts := sf.step, &sf.facts
	sf.answerIndex = step.indexOfAnswer(sf.answers)
	if sf.answerIndex >= 0 {
		facts.Answer = sf.answers[sf.answerIndex].classify()
		step.markAnswered() // ends any wait for an answer that was promised with grain.ErrLater
	}
	if step.rejectedByFilter && facts.Answer == commit.Error {
		facts.Answer = commit.Filtered
	}
	if step.keyed == nil {
		return
	}

	// A keyed request may be repeated. What to store for it depends on whether it has had effects on other grains, through one-way messages
	// or calls. DescribeCalls adds that to the facts.
	if !facts.Answer.Failure() && sf.replier.countSends(step) > 0 {
		step.keyed.NoteSend()
	}
	step.keyed.DescribeCalls(facts, sf.safeToRepeat)

	// It also depends on whether the handler's error was really caused by the library, so that a repeat could succeed.
	if facts.Answer == commit.Error || facts.Answer == commit.Temporary {
		facts.Answer = step.keyed.Classify(step.ctx, sf.answerError(), facts.Answer)
	}
}

// answerError returns the step's answer to its own message if that is an error, and otherwise nil.
func (sf *stepFinisher) answerError() (err error) {
	if sf.answerIndex >= 0 {
		err, _ = sf.answers[sf.answerIndex].Message.(error)
	}
	return err
}

// mustCompare reports whether the state has to be encoded to look for changes.
func (sf *stepFinisher) mustCompare() bool {
	step := sf.step
	if !step.savesOnReturn { // nothing is saved now, but what is later stored about a posted message depends on whether it has changes
		return step.posted != nil
	}

	// Only a successful read may skip the comparison, and only if it is not chosen for an audit.
	skipsAudit := step.readOnly && !sf.auditor.decideAudit(step)
	if !skipsAudit || !sf.succeeded() {
		return true
	}

	// The read must also store nothing at all. Whatever it does store, such as its reply under the caller's own key, must be saved together
	// with the state. A read normally stores no reply under a key that the library has generated for a first attempt.
	leavesNoRecord := step.arrival == commit.OneWay || step.arrival == commit.UnkeyedRequest || step.arrival == commit.GeneratedKey
	return !leavesNoRecord || !sf.workingCopy.pending.empty()
}

// succeeded reports whether the handler has returned without answering with an error.
func (sf *stepFinisher) succeeded() bool {
	return sf.facts.End == commit.Returned && !sf.facts.Answer.Failure()
}

// applyPlan copies the step's changes to finished or discards them, and adds what plan stores about the message itself. If any of that
// cannot be stored, it returns an error and has no effect, so the step can still be undone.
func (sf *stepFinisher) applyPlan(finished *finishedStep, plan commit.Plan) error {
	step, working := sf.step, sf.workingCopy
	replies, err := sf.storedAnswer(plan)
	if err != nil {
		return err
	}

	// Discard the step's changes, or copy them. A read that has skipped the comparison of the state has none to copy.
	savesState := plan.KeepChanges && sf.stateCompared
	switch {
	case !plan.KeepChanges:
		sf.undoChanges(finished)
	case !step.savesOnReturn:
		// The changes of a Manual kind stay pending until state.Save, and so does the deletion of a posted message's row. Such a kind has
		// no idempotency keys, so there is no reply to store.
		placeholder := working.pending.recordPosted(step.posted, plan.Store, sf.client.Now) // nil for any other message
		step.posted.SetPlaceholder(placeholder)
		return nil
	case sf.unstorableErr != nil:
		return sf.unstorableErr
	case savesState:
		finished.changes, err = working.changesToSave(step, sf.encoded)
		if err == nil {
			err = sf.addIndexKeys(&finished.changes)
		}
		if err != nil {
			finished.changes = changes{}
			return err
		}
	}

	// Add what the plan stores about the message. Each of these calls does nothing unless the message is of its sort.
	finished.replies = replies // a keyed request's reply; this overwrites nothing, because the pending changes never contain replies

	posted := sf.postedAttempt(plan) // step.posted, or a new posted message for a reminder that is to continue as one
	placeholder := finished.recordPosted(posted, plan.Store, sf.client.Now)

	sf.schedules.finishCall(step, plan, &finished.changes) // a scheduled call may lead to the schedule's next call
	finished.sortScheduledCalls()
	sf.completeReminder(plan, &finished.changes)

	// A step that adds a key to a unique index is saved now, while it can still be undone. That save would advance the stored version, so
	// first compute from it the version that the step leads to.
	version := working.versionAfter(&finished.changes)
	if err := sf.saveIfAddsUniqueKey(finished); err != nil {
		finished.changes = changes{}
		return err
	}

	// Nothing can fail from here on.
	if savesState {
		working.accept(sf.encoded, &finished.changes, version) // the next step is compared with this state
	}
	posted.SetPlaceholder(placeholder)
	if posted != step.posted { // the message is a reminder, and has just got a placeholder
		sf.replier.continueAsPosted(step.trackedMessage, posted)
	}
	return nil
}

// undoChanges discards the changes of the step. After a panic there is no need, because the actor restarts and reloads its state.
func (sf *stepFinisher) undoChanges(finished *finishedStep) {
	step := sf.step
	if sf.facts.Changed && sf.facts.End != commit.Panicked {
		finished.discarded = true
		restored := sf.discard(step, &step.savepoint)

		// An audit may have found a change that an earlier read has made. This step's savepoint can't undo that one, so the state still
		// differs after the rollback.
		changedByEarlierRead := restored && sf.readOnlyViolated && sf.workingCopy.differsFrom(&step.savepoint)
		finished.leavesStateUnusable = !restored || changedByEarlierRead
	}

	// A Manual kind replaces its activation after any invalid step, unless that would lose the unsaved changes of earlier steps.
	invalidInManualKind := sf.facts.End == commit.Invalid && sf.savesManually
	if invalidInManualKind && !step.followsUnsavedChanges {
		sf.needsReload = true
	}
}

// storedAnswer returns the row that plan stores under the request's idempotency key. The result has one element, or none.
func (sf *stepFinisher) storedAnswer(plan commit.Plan) ([]driver.Reply, error) {
	step := sf.step
	if step.keyed == nil || plan.Store == commit.Nothing {
		return nil, nil
	}

	var answer any
	if sf.answerIndex >= 0 {
		answer = sf.answers[sf.answerIndex].reply(plan.Outcome)
	}
	row, err := step.keyed.Encode(plan.Store, answer, sf.client.Types())

	// A reply that cannot be encoded fails the step only if the caller chose the key, or the request has had an effect in this step or an
	// earlier one. Otherwise the row has the key without the reply.
	keepsChanges := plan.KeepChanges && sf.facts.Changed
	hasEffect := keepsChanges || !step.HasStoredNothing()
	replyRequired := step.arrival == commit.CallerKey || hasEffect
	if replyRequired && err != nil {
		return nil, err
	}
	return []driver.Reply{row}, nil
}

// notifyParts tells the other parts of the activation about the step, which can no longer be undone.
func (sf *stepFinisher) notifyParts(finished *finishedStep, plan commit.Plan) {
	step, facts := sf.step, &sf.facts
	sf.storedReplies.Add(finished.replies, finished.erase) // so that a repeat finds the reply

	saves := !finished.empty()
	sf.throttle.noteStep(step.trackedMessage, saves, facts.HasContinuations) // the throttle learns which operations save

	if step.posted != nil {
		// A handler that shows no reaction to a posted message may not know its type, which the inbox warns about.
		reacted := facts.Changed || facts.Answer != commit.None || facts.HasContinuations || facts.End != commit.Returned || step.readOnly
		sf.inbox.NoteReaction(step.ctx, step.posted, reacted)
		sf.inbox.Advance(step.posted, plan.Outcome, step.stashed) // the inbox learns whether the message is finished
	}

	sf.replier.limitForwardedReminder(step.trackedMessage) // a forwarded reminder must not wait forever for its answer
	sf.endLongCallIfDone()                                 // a move to another member may have been waiting for this call

	// The step may have deleted the rows of other posted messages, which the inbox must then give up. Canceling a schedule, which is a
	// change of its reminder, deletes the schedule's unfinished call. An erasure deletes the rows of such calls too.
	if len(finished.reminders.All) > 0 {
		sf.inbox.Withdraw(finished.consumedPosts, step.posted)
	}
	if finished.erase {
		sf.replier.noteErasure(step.trackedMessage)
		sf.inbox.Erased(step.posted)
	}
}
