package gateway

import (
	"context"
	"errors"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Parts of the library's error messages. An error from another member has lost its type, and
// members of every release write these, so the text is what identifies such a failure.
// TestStatus_TemporaryOrPermanent fails if one of them changes.
const (
	textLoad       = "state: load "
	textSave       = "state: save "
	textRefused    = "rejected by the store" // state.ErrRefused
	textUnreadable = "stored data is unreadable"
	textActivation = "cluster: activation of "
)

// temporary reports whether the cause of a failed activation is likely to pass by itself: the
// store is unreachable, or something that the grain called has timed out or is unavailable.
func temporary(cause error) bool {
	_, panicked := errors.AsType[*actor.PanicError](cause)
	_, deadlocked := errors.AsType[*actor.CycleError](cause)
	switch text := cause.Error(); {
	case panicked, deadlocked, errors.Is(cause, actor.ErrPermanent), refused(cause), strings.Contains(text, textUnreadable):
		return false
	case strings.Contains(text, textLoad), strings.Contains(text, textSave):
		return true
	case errors.Is(cause, context.DeadlineExceeded), errors.Is(cause, context.Canceled):
		return true
	case strings.Contains(text, textActivation): // another grain could not start, for none of the reasons above
		return false
	}
	return errors.Is(cause, actor.ErrNotDelivered) || errors.Is(cause, actor.ErrUnknownOutcome)
}

// refused reports whether the store rejected a grain's state, and would do so again.
func refused(err error) bool { return strings.Contains(err.Error(), textRefused) }
