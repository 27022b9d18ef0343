package cluster

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// ErrPermanent matches the error of a call that was not executed and that would
// fail in the same way if it were repeated: the identity is invalid, or the message
// is too large, cannot be encoded or decoded, or is forbidden. The cluster never
// retries such a call, and neither should the caller, even if the error also
// matches [actor.ErrNotDelivered].
//
// The error also matches its cause: [ErrInvalidIdentity], [remote.ErrTooLarge],
// [remote.ErrUnknownType], [remote.ErrMalformed] or [remote.ErrForbidden].
var ErrPermanent = errors.New("cluster: permanent failure")

// ErrInvalidIdentity matches the error for an identity that is malformed (see
// [Identity.Validate]) or too long (see [WithMaxIdentityBytes]).
var ErrInvalidIdentity = errors.New("cluster: invalid identity")

// isPermanent reports whether err has one of the causes listed for ErrPermanent.
func isPermanent(err error) bool {
	return errors.Is(err, ErrInvalidIdentity) || errors.Is(err, remote.ErrTooLarge) || errors.Is(err, remote.ErrUnknownType) ||
		errors.Is(err, remote.ErrMalformed) || errors.Is(err, remote.ErrForbidden)
}

// invalidIdentityError marks an error as an ErrInvalidIdentity without changing
// its text.
type invalidIdentityError struct{ error }

// invalidIdentity wraps err in an invalidIdentityError, unless err is nil.
func invalidIdentity(err error) error {
	if err == nil {
		return nil
	}
	return invalidIdentityError{err}
}

// Unwrap includes the sentinels because, unlike an Is method, that lets them reach other nodes.
func (e invalidIdentityError) Unwrap() []error {
	return []error{ErrInvalidIdentity, ErrPermanent, e.error}
}
