package gateway

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/grpcstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// codeOf returns the status code for the error of a cluster call.
func codeOf(err error) codes.Code {
	if errors.Is(err, actor.ErrUnknownOutcome) && !interrupted(err) { // whatever the last attempt failed with
		return status.FromContextError(err).Code()
	}
	if wrapsUnauthenticated(err) {
		return codes.Internal
	}
	if s, ok := grpcstatus.Of(err); ok && !panicked(err) {
		return s.Code()
	}
	if errors.Is(err, cluster.ErrInvalidIdentity) && undelivered(err) {
		return codes.InvalidArgument
	}
	if cause := startFailure(err); cause != nil {
		if temporary(cause) {
			return codes.Unavailable
		}
		return codes.FailedPrecondition
	}
	if errors.Is(err, grain.ErrNoMethod) {
		return codes.Unimplemented
	}
	if own, ok := errors.AsType[*actor.ReplyError](err); ok {
		return codeOfReply(own.Err)
	}
	return codeWithoutReply(err)
}

// codeWithoutReply returns the status code for a call that got no reply. The order of the cases
// matters.
func codeWithoutReply(err error) codes.Code {
	switch {
	case errors.Is(err, remote.ErrTooLarge), errors.Is(err, grain.ErrBehind), overloaded(err):
		return codes.ResourceExhausted
	case errors.Is(err, context.Canceled):
		return codes.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return codes.DeadlineExceeded
	case interrupted(err):
		return codes.Unavailable
	case errors.Is(err, remote.ErrUnknownType), errors.Is(err, remote.ErrMalformed), errors.Is(err, remote.ErrForbidden):
		return codes.Internal // a retry would fail in the same way
	case errors.Is(err, grains.ErrKeyIgnored):
		return codes.Unimplemented
	case errors.Is(err, actor.ErrPermanent):
		return codes.FailedPrecondition
	case undelivered(err):
		return codes.Unavailable
	}
	return codes.Unknown
}

// codeOfReply returns the code for a grain's error that has no status of its own.
func codeOfReply(err error) codes.Code {
	code := status.FromContextError(err).Code()
	switch {
	case errors.Is(err, cluster.ErrKeyReused), errors.Is(err, grains.ErrInvalidPaging):
		code = codes.InvalidArgument
	case errors.Is(err, grains.ErrDuplicate):
		code = codes.AlreadyExists
	case errors.Is(err, grains.ErrIndexNotReady):
		code = codes.Unavailable
	case panicked(err), errors.Is(err, remote.ErrReplyLost):
		code = codes.Internal
	case refused(err):
		code = codes.FailedPrecondition
	case code == codes.Canceled: // not by the caller: the grain is stopping, or its member has lost its lease
		code = codes.Unavailable
	case code == codes.DeadlineExceeded, errors.Is(err, actor.ErrUnknownOutcome): // the grain's own call may have run
	case wire.StoreFailed(err) && !unreadable(err):
		code = codes.Unavailable
	}
	return code
}
