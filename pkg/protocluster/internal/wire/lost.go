package wire

import (
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

const maxErrorText = 4 << 10 // length of error text that fits any node's message limit

// Unsendable reports whether err means that a message cannot be encoded, transmitted or
// decoded, no matter how often it is sent.
func Unsendable(err error) bool {
	return errors.Is(err, ErrUnknownType) || errors.Is(err, ErrTooLarge) || errors.Is(err, ErrMalformed)
}

// ReplyFailure returns the error that a caller gets in place of an unsendable reply. It is a
// truncated error if the reply was an oversized error, and otherwise ErrReplyLost.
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

// truncate returns err with its text truncated.
func truncate(err error) error {
	if r, ok := err.(*actor.RejectedError); ok { //nolint:errorlint // see PackFailure
		return &actor.RejectedError{Reason: truncate(r.Unwrap()), RetryAfter: r.RetryAfter}
	}
	if p, ok := errors.AsType[*actor.PanicError](err); ok {
		return &actor.PanicError{Value: truncateText(fmt.Sprint(p.Value))}
	}
	return truncatedError{err}
}

// truncatedError is an error with truncated text.
type truncatedError struct{ error }

func (s truncatedError) Error() string { return truncateText(s.error.Error()) }

// Unwrap returns the original error.
func (s truncatedError) Unwrap() error { return s.error }

func truncateText(text string) string {
	if len(text) <= maxErrorText {
		return text
	}
	return fmt.Sprintf("%s… (truncated to %d of %d bytes to fit in a message)",
		strings.ToValidUTF8(text[:maxErrorText], ""), maxErrorText, len(text))
}
