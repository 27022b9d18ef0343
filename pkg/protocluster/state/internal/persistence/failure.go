package persistence

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// This file has the errors with which a message can end. A caller's node decides from an error whether it may retry the request:
//
//   - actor.ErrNotDelivered says that the request has had no effect, so any request may be retried.
//   - actor.ErrUnknownOutcome says that it may have had one, so only a request that is safe to repeat may be retried.
//   - An actor.ReplyError is the handler's own answer, and is not retried.
//
// The first two travel in an actor.RejectedError. The wrappers below keep an error from inviting a retry that would be unsafe or useless.

// These are an activation's fatal errors, other than those of a failed save or a panic.
var (
	errEnded    = fmt.Errorf("%w: the actor stopped or restarted", actor.ErrNotDelivered)
	errReplaced = fmt.Errorf("%w: the actor is being replaced because it discarded changes", actor.ErrNotDelivered)
)

// errUnknownOutcome returns the reply to a request whose handler ran, but whose save failed with err.
func errUnknownOutcome(err error) error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the handler ran, but saving failed: %w", actor.ErrUnknownOutcome, &saveError{err})}
}

// errAnswerDiscarded returns the reply that replaces an answer from a step whose changes were not saved.
func errAnswerDiscarded() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the handler that answered the request failed", actor.ErrUnknownOutcome)}
}

// errInterrupted returns the reply to a request or reminder that the library has interrupted, which makes its sender retry it.
func errInterrupted() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: the call was interrupted before it had finished", actor.ErrUnknownOutcome)}
}

// A saveError wraps an error from the store for a caller, and hides any actor.ErrNotDelivered in it, from errors.Is and from the text. The
// store uses ErrNotDelivered for a write that never reached it, but the caller would conclude that its own request never ran.
type saveError struct{ err error }

func (e *saveError) Error() string {
	return strings.ReplaceAll(e.err.Error(), actor.ErrNotDelivered.Error()+": ", "")
}

func (e *saveError) Is(target error) bool {
	return target != actor.ErrNotDelivered && errors.Is(e.err, target)
}

func (e *saveError) As(target any) bool { return errors.As(e.err, target) }

// An unstorableError is the error for changes that cannot be stored. It has the same text as a saveError, but it can be unwrapped. Package
// wire sends only the wrapped errors that it finds through Unwrap, and a caller on another node must still see driver.ErrRefused.
// Unwrapping is safe here, because the error is sent in an actor.ReplyError, which hides any actor.ErrNotDelivered.
type unstorableError struct{ err error }

func (e unstorableError) Error() string { return (&saveError{e.err}).Error() }

func (e unstorableError) Unwrap() error { return e.err }

// Final marks err, which must not be nil, as an error after which a posted message or a reminder is not retried. It implements state.Final.
func Final(err error) error { return &finalError{err} }

type finalError struct{ error }

func (e *finalError) Unwrap() error { return e.error }

// isFinal reports whether the handler has wrapped err with Final. It follows only Unwrap methods. errors.As would also look inside an
// actor.ReplyError that the handler has got from a call, where Final would be another actor's decision about another message.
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
