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
//  1. The work of grain.Await returns an error after the cancellation. Its continuation is skipped; see runner.skipIfInterrupted.
//  2. The inbox, which delivers posted calls, has interrupted one. Its handler is skipped, or its step is discarded whatever it returns.
//  3. A posted call, a reminder or the continuation of grain.Await answers with an error after the cancellation. There are exceptions
//     if another run would repeat changes that are kept; see retryIfCanceled.
//
// A call is stranded if its member is shutting down, and it needs a kind whose hosts have all gone. It is treated as if its context had
// been canceled.

var errStranded = errors.New("state: the call needs a kind that has no host")

// interrupted reports whether case 1 or 2 applies to the message of s, so that none of the message's further changes may be saved.
func (s *step) interrupted() bool {
	return s.continuationSkipped || s.posted != nil && s.posted.Interrupted()
}

// interruption returns why s has been interrupted. If its context has not been canceled, the call is stranded.
func (s *step) interruption() error { return cmp.Or(context.Cause(s.ctx), errStranded) }

// retryIfCanceled handles case 3, for a step that has ended. It changes sf.facts, from which package commit makes its plan, so that the
// call runs again.
func (sf *stepFinisher) retryIfCanceled() {
	step, facts := sf.step, &sf.facts
	retryable := step.arrival.IsPostedOrReminder() || step.retryable // the field is set for a call of grain.Await that is retried
	if !retryable || !facts.Answer.Failure() {
		return
	}
	canceled := dedupe.CanceledByCluster(step.ctx) || step.strandedByShutdown()
	if !canceled {
		return
	}

	// Another run would repeat any changes that are kept: those that the call has already saved, and those that its error doesn't undo.
	errorKeepsChanges := facts.Changed && !step.UndoesOnError()
	keepsChanges := !step.HasStoredNothing() || errorKeepsChanges

	if step.arrival.IsPostedOrReminder() {
		// The error is blamed on the library, unless the handler has marked it with state.Final and changes are kept.
		errorStands := facts.Answer == commit.Final && keepsChanges
		if !errorStands {
			facts.Answer = commit.Transient // the class of errors that the library has caused
		}
		return
	}

	// A request's caller is told to retry, unless changes are kept. It then gets the handler's error as it is.
	if facts.End == commit.Returned && !keepsChanges {
		facts.Interrupted = true
	}
}

// logInterruption warns that step has ended an interrupted call. No failure is counted, so only this warning reveals a call that keeps
// being interrupted.
func (i *activationInfo) logInterruption(step *step) {
	step.ctx.Logger().Warn("state: interrupted a call, which does not count as a failure", "identity", i.client.ID().String(),
		"method", step.ctx.Method(), "id", step.ctx.Header(grains.MessageID), "cause", step.interruption())
}
