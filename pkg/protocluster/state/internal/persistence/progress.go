package persistence

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// This file has the methods through which the runner tells the replier how far each message has come. They exist because the
// replier's lock guards that progress.

// resumedBy returns the stashed or forwarded request that has returned from sender, if any. It also returns rp.fatalErr.
func (rp *replier) resumedBy(sender *actor.PID) (resumed *trackedMessage, failure error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.messages.bySender[sender], rp.fatalErr
}

// beginHandler records that s runs the handler of its message.
func (rp *replier) beginHandler(s *step) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s.Resume()
	s.stashed = false
	s.answersLater = false
	rp.beginStep(s)
}

// beginStep makes s the running step. A caller that has its answer won't repeat the request, so its further steps are
// treated like those of a one-way message. The caller must hold rp.mu.
func (rp *replier) beginStep(s *step) {
	if allSaved := s.unsavedSteps == 0; allSaved && s.reported && !s.arrival.IsPostedOrReminder() {
		s.noCallerWaits = true
	}
	s.unsavedSteps++
	rp.currentStep = s
}

// expectContinuation records that r will have another step.
func (rp *replier) expectContinuation(r *trackedMessage) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.pendingContinuations++
}

// dropContinuations records that n of the continuations of r will not run.
func (rp *replier) dropContinuations(r *trackedMessage, n int) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.pendingContinuations -= n
}

// beginContinuation records that s runs a continuation of its message, and returns rp.fatalErr.
func (rp *replier) beginContinuation(s *step) error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s.pendingContinuations--
	rp.beginStep(s)
	if s.deferredRejection != nil {
		s.answers = append(s.answers, *s.deferredRejection)
		s.deferredRejection = nil
	}
	return rp.fatalErr
}

// calledFromHandler reports whether the calling goroutine may change the state. The actor may, and so may a goroutine whose ctx
// belongs to the running handler, since that handler could be waiting for it.
func (rp *replier) calledFromHandler(ctx context.Context) bool {
	if rp.onActorGoroutine() {
		return true
	}
	handler, _ := actor.FromContext(ctx)
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.currentStep != nil && sameMessage(rp.currentStep.ctx, handler)
}

// addAnswers adds answers to those of s.
func (rp *replier) addAnswers(s *step, answers []heldAnswer) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s.answers = append(s.answers, answers...)
}

// hasAnswer reports whether s has answered its own message.
func (rp *replier) hasAnswer(s *step) bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return s.indexOfAnswer(s.answers) >= 0
}

// countOutputs returns the number of answers and of publications that s has so far.
func (rp *replier) countOutputs(s *step) (answers, published int) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return len(s.answers), len(s.published)
}

// retractAnswers removes the answers that s has given to its own message after its first n answers. The argument revealsUndone
// reports whether its other answers since then may reveal changes that have been undone.
func (rp *replier) retractAnswers(s *step, n int, revealsUndone bool) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	others := slices.DeleteFunc(s.answers[n:], s.isAnswer)
	for i := range others {
		others[i].revealsUndone = revealsUndone
	}
	s.answers = s.answers[:n+len(others)]
}

// endStep returns the answers of s, which has ended. A step that is calling Save stays current, and keeps the answers to its own
// message for its next part.
func (rp *replier) endStep(s *step, end commit.End) []heldAnswer {
	rp.mu.Lock()
	defer rp.mu.Unlock()

	answers := s.answers
	if end == commit.CalledSave {
		s.answers = slices.DeleteFunc(slices.Clone(answers), func(o heldAnswer) bool { return !s.isAnswer(o) })
		return answers
	}

	rp.currentStep = nil
	s.stashed = s.stashed || s.calledStash
	if i := s.indexOfAnswer(answers); i >= 0 && rp.tryDeferRejection(answers[i]) {
		answers = slices.Delete(answers, i, i+1)
	}
	if s.outlivesStep(answers) {
		rp.messages.trackBySender(s.trackedMessage)
	}
	return answers
}

// recordProgress records that a step has brought r to the given state.
func (rp *replier) recordProgress(r *trackedMessage, state commit.MessageState) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.MessageState = state
}

// noteErasure keeps the requests in progress, other than eraser, from storing a reply that could hold erased data.
func (rp *replier) noteErasure(eraser *trackedMessage) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.messages.byKey {
		if r != eraser && r.keyed != nil && r.Unanswered() {
			r.keyed.MarkErased()
		}
	}
}

// markAwaitingSave records that the results of e wait for a save, and returns rp.fatalErr.
func (rp *replier) markAwaitingSave(e *finishedStep) error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for i := range e.results {
		alreadyCounted := i == 0 && rp.currentStep == nil // the first result is the step's own, and beginStep has counted that step
		if r := e.results[i].trackedMessage; r != nil && !alreadyCounted {
			r.unsavedSteps++
		}
	}
	return rp.fatalErr
}

// takePostedResults removes and returns the outcomes of posted messages, and also returns rp.fatalErr.
func (rp *replier) takePostedResults() ([]outbox.Result, error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	handled := rp.postedResults
	rp.postedResults = nil
	return handled, rp.fatalErr
}

// takeRequeued removes and returns the one-way messages that must run again.
func (rp *replier) takeRequeued() []actor.Envelope {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	requeued := rp.requeued
	rp.requeued = nil
	return requeued
}

// fatalError returns the reason that the activation saves nothing more, or nil.
func (rp *replier) fatalError() error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.fatalErr
}

// setFatalError keeps the activation from saving anything more.
func (rp *replier) setFatalError(err error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if rp.fatalErr == nil {
		rp.fatalErr = err
	}
}

// failAndStop is like setFatalError, and also stops the actor. Any goroutine may call it.
func (rp *replier) failAndStop(err error) {
	rp.setFatalError(err)
	rp.actorCtx.Stop(rp.actorCtx.Self())
}
