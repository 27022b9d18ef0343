package persistence

import (
	"cmp"
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// This file tells an interruption from a failure.
//
// The library cancels the context of a running call when the member's lease lapses, when the activation is stopped, and when an operator
// drops the call. The handler then usually returns an error, but the call is not at fault. It runs again, and no failure is counted, in
// three cases:
//
//   - The work of grain.Await returns an error after the cancellation. Its continuation is skipped; see runner.skipIfInterrupted.
//   - The inbox has interrupted a posted call. Its handler is skipped, or its step is discarded whatever it returns.
//   - A posted call, a reminder or the continuation of grain.Await answers with an error after the cancellation; see retryIfCanceled.
//
// A call is stranded if its member is shutting down, and it needs a kind whose hosts have all gone. It is treated as if its context had
// been canceled.

var errStranded = errors.New("state: the call needs a kind that has no host")

// interrupted reports whether one of the first two cases applies to the message of s, so that nothing more of it may be saved.
func (s *step) interrupted() bool {
	return s.continuationSkipped || s.posted != nil && s.posted.Interrupted()
}

// interruption returns why s has been interrupted. If its context has not been canceled, the call is stranded.
func (s *step) interruption() error { return cmp.Or(context.Cause(s.ctx), errStranded) }

// retryIfCanceled handles the third case, for a step that has ended. It changes the facts from which package commit makes its plan, so that
// the call runs again.
//
// Another run would repeat any changes that are kept. If there are such changes, a request's error is therefore reported as it is, and so
// is an error that the handler has marked with state.Final.
func (sf *stepFinisher) retryIfCanceled() {
	step, facts := sf.step, &sf.facts
	retryable := step.arrival.IsPostedOrReminder() || step.retryable
	if !retryable || !facts.Answer.Failure() {
		return
	}
	canceled := dedupe.Interrupted(step.ctx) || step.strandedByShutdown()
	if !canceled {
		return
	}

	keepsChanges := !step.HasStoredNothing() || facts.Changed && !step.UndoesOnError()
	switch {
	case step.arrival.IsPostedOrReminder():
		errorStands := facts.Answer == commit.Final && keepsChanges
		if !errorStands {
			facts.Answer = commit.Transient // the class of errors that the library has caused
		}
	case facts.End == commit.Returned && !keepsChanges:
		facts.Interrupted = true
	}
}

// logInterruption warns that step has ended an interrupted call. No failure is counted, so only this warning reveals a call that keeps
// being interrupted.
func (i *activationInfo) logInterruption(step *step) {
	step.ctx.Logger().Warn("state: interrupted a call, which does not count as a failure", "identity", i.client.ID().String(),
		"method", step.ctx.Method(), "id", step.ctx.Header(grains.MessageID), "cause", step.interruption())
}
