package stored

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
)

// This file has the methods through which the runner tells the replier how far each message has come.

// resumedBy returns the stashed or forwarded request that has returned from sender, if any. It also returns rp.failure.
func (rp *replier) resumedBy(sender *actor.PID) (resumed *request, failure error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.requests.bySender[sender], rp.failure
}

// beginHandler records that s runs the handler of its message.
func (rp *replier) beginHandler(s *step) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s.Resume()
	s.stashed, s.answersLater = false, false
	rp.beginStep(s)
}

// beginStep makes s the running step. A caller that has its answer won't repeat the request, so the further steps are unattended,
// like those of a one-way message. It requires rp.mu to be held.
func (rp *replier) beginStep(s *step) {
	if settled := s.unsavedSteps == 0; settled && s.reported && !s.arrival.Durable() {
		s.unattended = true
	}
	s.unsavedSteps++
	rp.current = s
}

// expectContinuation records that r will have another step.
func (rp *replier) expectContinuation(r *request) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.continuations++
}

// dropContinuations records that n of the continuations of r will not run.
func (rp *replier) dropContinuations(r *request, n int) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.continuations -= n
}

// beginContinuation records that s runs a continuation of its message, and returns rp.failure.
func (rp *replier) beginContinuation(s *step) error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s.continuations--
	rp.beginStep(s)
	if s.rejection != nil {
		s.outputs = append(s.outputs, *s.rejection)
		s.rejection = nil
	}
	return rp.failure
}

// handling reports whether the calling goroutine may change the state. The actor may, and so may a goroutine whose ctx
// belongs to the running handler, since that handler could be waiting for it.
func (rp *replier) handling(ctx context.Context) bool {
	if rp.inTurn() {
		return true
	}
	handler, _ := actor.FromContext(ctx)
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.current != nil && sameMessage(rp.current.ctx, handler)
}

// addOutputs adds outputs to those of s.
func (rp *replier) addOutputs(s *step, outputs []output) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	s.outputs = append(s.outputs, outputs...)
}

// hasAnswer reports whether s has answered its own message.
func (rp *replier) hasAnswer(s *step) bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return s.answerIn(s.outputs) >= 0
}

// countOutputs returns the number of outputs and of publications that s has so far.
func (rp *replier) countOutputs(s *step) (outputs, published int) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return len(s.outputs), len(s.published)
}

// retract removes the answers that s has given to its own message after its first n outputs. The argument void
// reports whether its other outputs since then may reveal changes that have been undone.
func (rp *replier) retract(s *step, n int, void bool) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	others := slices.DeleteFunc(s.outputs[n:], s.isAnswer)
	for i := range others {
		others[i].void = void
	}
	s.outputs = s.outputs[:n+len(others)]
}

// endStep returns the outputs of s, which has ended. A step that is calling Save stays current, and keeps the answers to its own
// message for its next part.
func (rp *replier) endStep(s *step, end commit.End) []output {
	rp.mu.Lock()
	defer rp.mu.Unlock()

	outputs := s.outputs
	if end == commit.Saving {
		s.outputs = slices.DeleteFunc(slices.Clone(outputs), func(o output) bool { return !s.isAnswer(o) })
		return outputs
	}

	rp.current = nil
	s.stashed = s.stashed || s.stashes
	if i := s.answerIn(outputs); i >= 0 && rp.deferRejection(outputs[i]) {
		outputs = slices.Delete(outputs, i, i+1)
	}
	if s.outlivesStep(outputs) {
		rp.requests.keep(s.request)
	}
	return outputs
}

// recordProgress records that a step has brought r to the given state.
func (rp *replier) recordProgress(r *request, now commit.Message) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	r.Message = now
}

// noteErasure keeps the requests in progress, other than by, from storing a reply that could hold erased data.
func (rp *replier) noteErasure(by *request) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for _, r := range rp.requests.byKey {
		if r != by && r.call != nil && r.Unanswered() {
			r.call.Erased()
		}
	}
}

// awaitSave records that the results of e wait for a save, and returns rp.failure.
func (rp *replier) awaitSave(e *entry) error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	for i := range e.results {
		inherits := i == 0 && rp.current == nil // the step's own result takes over the count that the running step had
		if r := e.results[i].request; r != nil && !inherits {
			r.unsavedSteps++
		}
	}
	return rp.failure
}

// takeHandled removes and returns the outcomes of posted messages, and also returns rp.failure.
func (rp *replier) takeHandled() ([]outbox.Result, error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	handled := rp.handled
	rp.handled = nil
	return handled, rp.failure
}

// takeRequeued removes and returns the one-way messages that must run again.
func (rp *replier) takeRequeued() []actor.Envelope {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	requeued := rp.requeued
	rp.requeued = nil
	return requeued
}

// failed returns the reason that the activation saves nothing more, or nil.
func (rp *replier) failed() error {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.failure
}

// setFailure keeps the activation from saving anything more.
func (rp *replier) setFailure(err error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if rp.failure == nil {
		rp.failure = err
	}
}

// fail is like setFailure, and also stops the actor. Any goroutine may call it.
func (rp *replier) fail(err error) {
	rp.setFailure(err)
	rp.home.Stop(rp.home.Self())
}
