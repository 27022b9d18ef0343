package wire

import (
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// ReplyFailure returns the error that a caller gets in place of a reply that can't be delivered, for example because it is too large or
// its type is not registered. Package remote calls it, since the caller would otherwise learn nothing until its timeout.
// why is the reason that the reply could not be delivered.
//
// The result normally matches ErrReplyLost, which tells the caller that its request did run. If the reply is itself an error, and is
// merely too large, the result is that error with a shorter text.
func ReplyFailure(reply any, why error) error {
	if err, ok := reply.(error); ok && errors.Is(why, ErrTooLarge) {
		return truncate(err)
	}
	if errors.Is(why, ErrReplyLost) {
		return why
	}
	return Fault(ErrReplyLost, "the request was executed, but its reply could not be delivered: %s",
		strings.TrimPrefix(why.Error(), "remote: "))
}

// Unsendable reports whether err means that a message cannot be encoded, transmitted or
// decoded, no matter how often it is sent.
func Unsendable(err error) bool {
	return errors.Is(err, ErrUnknownType) || errors.Is(err, ErrTooLarge) || errors.Is(err, ErrMalformed)
}

// truncate returns err with a text of limited length. A rejection and a panic keep their types, because those are sent as such.
func truncate(err error) error {
	if r, ok := err.(*actor.RejectedError); ok { //nolint:errorlint // a wrapped rejection is about another message
		return &actor.RejectedError{Reason: truncate(r.Unwrap()), RetryAfter: r.RetryAfter}
	}
	if p, ok := errors.AsType[*actor.PanicError](err); ok {
		return &actor.PanicError{Value: truncateText(fmt.Sprint(p.Value))}
	}
	return truncatedError{err}
}

// A truncatedError wraps an error, and shortens its text.
type truncatedError struct{ error }

func (e truncatedError) Error() string { return truncateText(e.error.Error()) }

// Unwrap returns the original error.
func (e truncatedError) Unwrap() error { return e.error }

// maxErrorText is a length of error text, in bytes, that fits within any node's limit on the size of a message.
const maxErrorText = 4 << 10

// truncateText cuts text after maxErrorText bytes, and appends a note if it has done so.
func truncateText(text string) string {
	if len(text) <= maxErrorText {
		return text
	}
	return fmt.Sprintf("%s… (truncated to %d of %d bytes to fit in a message)",
		strings.ToValidUTF8(text[:maxErrorText], ""), maxErrorText, len(text))
}
