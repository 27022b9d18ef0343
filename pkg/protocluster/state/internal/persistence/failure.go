package persistence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dedupe"
)

// This file has the errors with which a message can end, and decides when an error is only an interruption.

// Final implements state.Final for an error that is not nil.
func Final(err error) error { return &finalError{err} }

type finalError struct{ error }

func (e *finalError) Unwrap() error { return e.error }

// isFinal reports whether the handler has wrapped err with Final. Unlike errors.As, it does not look inside an
// actor.ReplyError, where Final would be another actor's decision about another message.
func isFinal(err error) bool {
	switch e := err.(type) { //nolint:errorlint // walks the tree explicitly
	case *finalError:
		return true
	case interface{ Unwrap() error }:
		return isFinal(e.Unwrap())
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), isFinal)
	}
	return false
}

// Reasons for an activation to save nothing more, other than a failed save.
var (
	errEnded    = fmt.Errorf("%w: the actor stopped or restarted", actor.ErrNotDelivered)
	errReplaced = fmt.Errorf("%w: the actor is being replaced because it discarded changes", actor.ErrNotDelivered)
)

// errUnknownOutcome returns the reply to a request whose handler ran, but whose save failed with err.
func errUnknownOutcome(err error) error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the handler ran, but saving failed: %w", actor.ErrUnknownOutcome, &saveError{err})}
}

// errAnswerDiscarded returns the reply that replaces one from a step whose changes were not saved.
func errAnswerDiscarded() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the handler that answered the request failed", actor.ErrUnknownOutcome)}
}

// A saveError wraps an error from saving a handler's changes and hides that it is an actor.ErrNotDelivered. The write
// was not delivered to the store, but the caller would conclude that its own request never ran.
type saveError struct{ err error }

func (e *saveError) Error() string {
	return strings.ReplaceAll(e.err.Error(), actor.ErrNotDelivered.Error()+": ", "")
}

func (e *saveError) Is(target error) bool {
	return target != actor.ErrNotDelivered && errors.Is(e.err, target)
}

func (e *saveError) As(target any) bool { return errors.As(e.err, target) }

// An unstorableError is the error for changes that cannot be stored. It has the text of a saveError, but exposes its cause, so
// that ErrRefused also matches on another node. The actor.ReplyError around it hides any actor.ErrNotDelivered.
type unstorableError struct{ err error }

func (r unstorableError) Error() string { return (&saveError{r.err}).Error() }

func (r unstorableError) Unwrap() error { return r.err }

// The library cancels the context of a running call when the member's lease lapses, when the activation is stopped, and when an
// operator drops the call. Such an interruption is never the call's failure, so the call runs again in three cases:
//
//   - The work of grain.Await returns an error after the cancellation. Its continuation is skipped; see runner.skipIfInterrupted.
//   - The attempt at a posted call was interrupted. Its handler is skipped, or its step is discarded whatever it returns.
//   - A posted call, a reminder or the continuation of grain.Await answers with an error after the cancellation; see
//     retryIfCanceled.
//
// A call is stranded if it needs a kind whose hosts have all shut down. It is treated as if its context had been canceled.

var errStranded = errors.New("state: the call needs a kind that has no host")

// interrupted reports whether the library has given up on the message of s, so that nothing more of it may be saved.
func (s *step) interrupted() bool {
	return s.continuationSkipped || s.posted != nil && s.posted.Interrupted()
}

// interruption returns why s has been interrupted.
func (s *step) interruption() error { return cmp.Or(context.Cause(s.ctx), errStranded) }

// retryIfCanceled makes a call run again if it answers with an error after the library has canceled its context. If the call has
// changes that are kept, a final error or that of a request is reported as it is, because another run would repeat them.
func (sf *stepFinisher) retryIfCanceled() {
	s := sf.step
	if retryable := s.arrival.IsPostedOrReminder() || s.retryable; !retryable || !sf.facts.Answer.Failure() {
		return
	}
	if !dedupe.Interrupted(s.ctx) && !s.strandedByShutdown() {
		return
	}

	keepsChanges := !s.HasStoredNothing() || sf.facts.Changed && !s.UndoesOnError()
	switch {
	case s.arrival.IsPostedOrReminder():
		if errorIsKept := sf.facts.Answer == commit.Final && keepsChanges; !errorIsKept {
			sf.facts.Answer = commit.Transient
		}
	case sf.facts.End == commit.Returned && !keepsChanges:
		sf.facts.Interrupted = true
	}
}

// errInterrupted returns the reply to a request or reminder that was interrupted, which makes the cluster retry it.
func errInterrupted() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the call was interrupted before it had finished", actor.ErrUnknownOutcome)}
}

// logInterruption warns that s has ended an interrupted call. No failure is counted, so only this reveals a call that keeps being
// interrupted.
func (i *activationInfo) logInterruption(s *step) {
	s.ctx.Logger().Warn("state: interrupted a call, which does not count as a failure", "identity", i.client.ID().String(),
		"method", s.ctx.Method(), "id", s.ctx.Header(grains.MessageID), "cause", s.interruption())
}
