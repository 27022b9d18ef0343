package gateway

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func refused(err error) bool          { return errors.Is(err, wire.ErrRefused) }
func unreadable(err error) bool       { return errors.Is(err, wire.ErrUnreadable) }
func activationFailed(err error) bool { return errors.Is(err, wire.ErrActivation) }
func requestFailed(err error) bool    { return errors.Is(err, wire.ErrRequest) }

// libraryFailed reports whether err includes a failure of the store or of the cluster.
func libraryFailed(err error) bool {
	return wire.StoreFailed(err) || unreadable(err) || activationFailed(err) || requestFailed(err)
}

func panicked(err error) bool {
	_, ok := errors.AsType[*actor.PanicError](err)
	return ok
}

func interrupted(err error) bool {
	_, ok := errors.AsType[*grain.InterruptedError](err)
	return ok
}

// lost reports whether a request or its reply did not arrive.
func lost(err error) bool {
	return errors.Is(err, actor.ErrUnknownOutcome) || errors.Is(err, actor.ErrNotDelivered)
}

// temporary reports whether the cause of a failed activation is likely to pass by itself: the
// store is unreachable, or something that the grain called has timed out or is unavailable.
func temporary(cause error) bool {
	_, deadlocked := errors.AsType[*actor.CycleError](cause)
	switch {
	case panicked(cause), deadlocked, errors.Is(cause, actor.ErrPermanent), refused(cause), unreadable(cause):
		return false
	case wire.StoreFailed(cause), errors.Is(cause, context.DeadlineExceeded), errors.Is(cause, context.Canceled):
		return true
	case activationFailed(cause): // another grain could not start, for none of the reasons above
		return false
	}
	return lost(cause)
}

// metFailedStart reports whether the called grain has failed to start during a call. The last attempt may just have timed out.
func metFailedStart(err error) bool {
	if request, ok := errors.AsType[*cluster.RequestError](err); ok {
		return slices.ContainsFunc(request.Attempts, func(a cluster.Attempt) bool { return startFailure(a.Err) != nil })
	}
	return startFailure(err) != nil
}

// startFailure returns the reason why the called grain could not start, or nil if that is not why the
// call failed.
func startFailure(err error) error {
	activation, ok := errors.AsType[*cluster.ActivationError](err)
	if !ok || !errors.Is(err, actor.ErrNotDelivered) { // a grain's reply may pass on another grain's failure
		return nil
	}
	switch inner := errors.Unwrap(activation.Err); inner.(type) { //nolint:errorlint // deeper ones belong to the grain's error
	case *wire.Error, *actor.PanicError:
		return inner // without the member's address
	}
	return activation.Err
}
