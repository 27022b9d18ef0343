package persistence

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// This file has the methods through which the actor tells the replier how far each message has come. Another goroutine may answer a message
// at any time, and what happens to its answer depends on that progress. The replier's lock therefore guards it, and each of these methods
// makes one small update under that lock.
//
// An ordinary step calls beginHandler or beginContinuation, then endStep and recordProgress, and at last markAwaitingSave.
//
// Several methods also return the replier's fatalErr: the reason that the activation saves nothing more, or nil. Their callers need it
// next, and are spared a second lock.
//
// A step embeds its trackedMessage, so most of the fields that are set through a step here belong to its message.

// resumedBy returns the stashed or forwarded message that has come back with the given sender, or nil if the message is a new one.
func (rp *replier) resumedBy(sender *actor.PID) (resumed *trackedMessage, fatalErr error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.messages.bySender[sender], rp.fatalErr
}

// beginHandler records that step runs the handler of its message. If the message has been there before, it is no longer stashed or
// forwarded, and any promise to answer later has lapsed.
func (rp *replier) beginHandler(step *step) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	step.Resume() // updates package commit's state of the message
	step.stashed = false
	step.answersLater = false
	rp.beginStep(step)
}

// beginContinuation records that step runs a continuation of its message.
func (rp *replier) beginContinuation(step *step) (fatalErr error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	step.pendingContinuations--
	rp.beginStep(step)

	// A rejection that tryDeferRejection has postponed until this continuation now counts as the step's own answer.
	if step.deferredRejection != nil {
		step.answers = append(step.answers, *step.deferredRejection)
		step.deferredRejection = nil
	}
	return rp.fatalErr
}

// beginStep makes step the running one. rp.mu must be locked.
func (rp *replier) beginStep(step *step) {
	// A caller that has its answer won't retry the request, so any further steps are saved like those of a one-way message.
	answeredAndSaved := step.reported && step.unsavedSteps == 0
	if answeredAndSaved && !step.arrival.IsPostedOrReminder() {
		step.noCallerWaits = true
	}
	step.unsavedSteps++
	rp.currentStep = step
}

// countContinuations adds delta to the number of continuations of msg that have yet to run.
func (rp *replier) countContinuations(msg *trackedMessage, delta int) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	msg.pendingContinuations += delta
}

// endStep records that step has ended in the given way, and returns the answers that it has sent.
func (rp *replier) endStep(step *step, end commit.End) []heldAnswer {
	rp.mu.Lock()
	defer rp.mu.Unlock()

	answers := step.answers
	if end == commit.CalledSave {
		// The handler is still running, so the step stays current. It keeps the answers to its own message until the handler returns.
		step.answers = slices.DeleteFunc(slices.Clone(answers), func(a heldAnswer) bool { return !step.isAnswer(a) })
		return answers
	}

	rp.currentStep = nil
	step.stashed = step.stashed || step.calledStash

	// If the step has rejected its message, a pending continuation may still make that rejection untrue. It is then postponed.
	own := step.indexOfAnswer(answers)
	if own >= 0 && rp.tryDeferRejection(answers[own]) {
		answers = slices.Delete(answers, own, own+1)
	}

	// If the message can still be answered or return to the handler, the replier must be able to find it again.
	if step.outlivesStep(answers) {
		rp.messages.trackBySender(step.trackedMessage)
	}
	return answers
}

// recordProgress stores the state to which a step has brought msg in package commit's state machine.
func (rp *replier) recordProgress(msg *trackedMessage, progress commit.MessageState) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	msg.MessageState = progress
}

// answeredElsewhere records that the step of another message has answered msg, and returns what to store and report for msg.
func (rp *replier) answeredElsewhere(msg *trackedMessage, answer commit.Answer) commit.Plan {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return msg.Answer(answer, msg.pendingContinuations > 0)
}

// markAwaitingSave is called when finished joins the batch. Its results are the outcomes of the messages that the step has handled or
// answered. Each adds one to the unsavedSteps of its message, until the result is reported.
func (rp *replier) markAwaitingSave(finished *finishedStep) (fatalErr error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for i := range finished.results {
		// The first result is that of the step's own message. It takes over the count that beginStep has made, unless the handler is still
		// running after state.Save, and so still needs that count.
		alreadyCounted := i == 0 && rp.currentStep == nil
		if msg := finished.results[i].msg; msg != nil && !alreadyCounted {
			msg.unsavedSteps++
		}
	}
	return rp.fatalErr
}

// The next methods read or change the answers of the running step.

// addAnswers adds answers to those of step.
func (rp *replier) addAnswers(step *step, answers []heldAnswer) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	step.answers = append(step.answers, answers...)
}

// hasAnswer reports whether step has answered its own message.
func (rp *replier) hasAnswer(step *step) bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return step.indexOfAnswer(step.answers) >= 0
}

// countOutputs returns the number of answers and of publications that step has so far.
func (rp *replier) countOutputs(step *step) (answers, published int) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return len(step.answers), len(step.published)
}

// retractAnswers is called when a run of the handler by an incoming filter is undone (filter.go). The first keep answers of step are from
// before that run, and stay as they are. The run's answers to the step's own message are removed. Its answers to other callers remain, but
// are replaced with errors later if revealsUndone is set, which means that the run had made changes.
func (rp *replier) retractAnswers(step *step, keep int, revealsUndone bool) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	toOthers := slices.DeleteFunc(step.answers[keep:], step.isAnswer)
	for i := range toOthers {
		toOthers[i].revealsUndone = revealsUndone
	}
	step.answers = step.answers[:keep+len(toOthers)]
}

// After a commit, runner.flush collects the outcomes that only the actor may act on.

// takePostedResults removes and returns the outcomes of posted messages.
func (rp *replier) takePostedResults() (results []outbox.Result, fatalErr error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	results = rp.postedResults
	rp.postedResults = nil
	return results, rp.fatalErr
}

// takeRequeued removes and returns the one-way messages that must run again.
func (rp *replier) takeRequeued() []actor.Envelope {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	requeued := rp.requeued
	rp.requeued = nil
	return requeued
}
