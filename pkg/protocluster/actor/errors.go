package actor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/lifetime"
)

// Errors that describe the outcome of a message. Test for them with [errors.Is].
var (
	// ErrNotDelivered reports that the message was definitely not executed, so it is safe
	// to send again.
	ErrNotDelivered = errors.New("actor: not delivered")
	// ErrUnknownOutcome reports that the message may or may not have been executed.
	ErrUnknownOutcome = errors.New("actor: outcome unknown: the message may or may not have been executed")

	// ErrNoActor reports that no actor has the PID's ID. It wraps [ErrNotDelivered].
	ErrNoActor = fmt.Errorf("%w: no such actor", ErrNotDelivered)
	// ErrStopped reports that the actor or its system has stopped. It wraps
	// [ErrNotDelivered].
	ErrStopped = fmt.Errorf("%w: stopped", ErrNotDelivered)
	// ErrMailboxFull reports that the mailbox has reached its limit. It wraps
	// [ErrNotDelivered].
	ErrMailboxFull = fmt.Errorf("%w: mailbox full", ErrNotDelivered)
	// ErrOverloaded reports that a virtual actor rejected a message because of a backlog:
	// a request could not have been answered before its deadline, or the queued one-way
	// messages are too large. It is the Reason of a [*RejectedError] with a retry delay, and
	// it wraps [ErrMailboxFull].
	ErrOverloaded = fmt.Errorf("%w: overloaded", ErrMailboxFull)
	// ErrPermanent reports that the message was not executed and that sending it again
	// would fail in the same way, for example because it is too large or cannot be
	// encoded. It wraps [ErrNotDelivered], so check for it first when deciding whether to
	// retry.
	ErrPermanent = fmt.Errorf("%w: permanent failure", ErrNotDelivered)
	// ErrSuspended is the [context.Cause] of a [Context] whose node has lost its lease, or of a child's
	// handler that a deactivation has canceled; see [PoisonPill]. It wraps [context.Canceled].
	ErrSuspended = lifetime.ErrSuspended
	// ErrNameTaken reports that another actor in the system already has the name.
	ErrNameTaken = errors.New("actor: name taken")
)

// A RejectedError reports that a message was rejected without being executed. When an
// actor replies with one that it has created, the caller's request fails as if it had never
// been delivered. A rejection that the actor has received describes another message, so its
// caller gets that in a [*ReplyError].
type RejectedError struct {
	Reason     error         // should wrap ErrNotDelivered, which is what nil means
	RetryAfter time.Duration // how long to wait before retrying; zero means no minimum

	original *RejectedError // set in the copy that the sender of the rejected message receives
}

// received returns err as the sender of the message that failed should see it. It replaces a RejectedError with a copy that is marked
// as received. If a handler replies with that copy, asReply can tell that it concerns another message than the handler's own.
func received(err error) error {
	if e, ok := err.(*RejectedError); ok && e != nil && e.original == nil { //nolint:errorlint // a wrapped one is harmless
		return &RejectedError{Reason: e.Reason, RetryAfter: e.RetryAfter, original: e}
	}
	return err
}

// asReply returns message, unless it is the rejection of another message. That becomes an
// ordinary error.
func asReply(message any) any {
	if e, ok := message.(*RejectedError); ok && e != nil && e.original != nil {
		return &ReplyError{e}
	}
	return message
}

// Is reports whether target is the rejection that the actor replied with.
func (e *RejectedError) Is(target error) bool { return e.original != nil && target == e.original }

func (e *RejectedError) Error() string {
	if e.RetryAfter == 0 {
		return e.Unwrap().Error()
	}
	return fmt.Sprintf("%v; retry after %v", e.Unwrap(), e.RetryAfter)
}

// Unwrap returns e.Reason, which should match [ErrNotDelivered].
func (e *RejectedError) Unwrap() error { return cmp.Or(e.Reason, ErrNotDelivered) }

// A PanicError reports that a handler panicked. It is passed to the actor's supervisor,
// and to the caller if the message was a request.
type PanicError struct {
	Value any    // the value passed to panic
	Stack string // the stack trace of the handler's goroutine
}

func (e *PanicError) Error() string { return fmt.Sprintf("actor: handler panicked: %v", e.Value) }

// Unwrap returns the panic value if it is an error, and nil otherwise.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// A ReplyError wraps an error that an actor replied with, which means that the request
// was executed. It matches everything that Err matches except [ErrNotDelivered],
// [ErrPermanent] and [ErrUnknownOutcome], because those would describe a message that the
// actor itself sent.
type ReplyError struct{ Err error }

func (e *ReplyError) Error() string { return e.Err.Error() }

// Is reports whether the actor's error matches target.
func (e *ReplyError) Is(target error) bool {
	return target != ErrNotDelivered && target != ErrUnknownOutcome && target != ErrPermanent && errors.Is(e.Err, target)
}

// As finds the first error in the actor's error tree that matches target.
func (e *ReplyError) As(target any) bool { return errors.As(e.Err, target) }

// A TimeoutError reports that a reply did not arrive in time. It matches
// [context.DeadlineExceeded]. It also matches [ErrUnknownOutcome] if the request had been
// sent, and [ErrNotDelivered] if it had not.
type TimeoutError struct {
	After time.Duration // the timeout, or zero if a context's deadline passed
	Class error         // ErrUnknownOutcome or ErrNotDelivered
	Cause error         // why the request had not been sent, if known
}

func (e *TimeoutError) Error() string {
	text := fmt.Sprintf("%v: no reply within %v", e.Class, e.After)
	if e.After == 0 {
		text = fmt.Sprintf("%v: no reply before the deadline", e.Class)
	}
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// Unwrap returns e.Class, [context.DeadlineExceeded] and, if it is set, e.Cause.
func (e *TimeoutError) Unwrap() []error {
	errs := []error{e.Class, context.DeadlineExceeded}
	if e.Cause != nil {
		errs = append(errs, e.Cause)
	}
	return errs
}
