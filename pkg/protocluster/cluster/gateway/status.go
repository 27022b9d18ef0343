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
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// statusOf converts the error of a cluster call to a gRPC status error.
func statusOf(err error) error {
	if s, ok := grpcstatus.Of(err); ok {
		return s.Err()
	}
	if errors.Is(err, cluster.ErrInvalidIdentity) && undelivered(err) {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	activation, ok := errors.AsType[*cluster.ActivationError](err)
	if ok && errors.Is(err, actor.ErrNotDelivered) { // otherwise it is the grain's own reply
		if temporary(activation.Err) {
			return status.Error(codes.Unavailable, err.Error())
		}
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	if own, ok := errors.AsType[*actor.ReplyError](err); ok {
		return statusOfReply(own.Err)
	}
	return status.Error(codeOf(err), err.Error())
}

// codeOf returns the status code for a call that got no reply. The order of the cases
// matters.
func codeOf(err error) codes.Code {
	_, interrupted := errors.AsType[*grain.InterruptedError](err)
	switch {
	case errors.Is(err, remote.ErrTooLarge), errors.Is(err, grain.ErrBehind), overloaded(err):
		return codes.ResourceExhausted
	case errors.Is(err, context.Canceled):
		return codes.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return codes.DeadlineExceeded
	case interrupted:
		return codes.Unavailable
	case errors.Is(err, remote.ErrUnknownType), errors.Is(err, remote.ErrMalformed), errors.Is(err, remote.ErrForbidden):
		return codes.Internal // a retry would fail in the same way
	case errors.Is(err, actor.ErrPermanent):
		return codes.FailedPrecondition
	case undelivered(err):
		return codes.Unavailable
	}
	return codes.Unknown
}

// statusOfReply converts a grain's error that has no status of its own.
func statusOfReply(err error) error {
	code := status.FromContextError(err).Code()
	_, panicked := errors.AsType[*actor.PanicError](err)
	switch {
	case errors.Is(err, grain.ErrNoMethod):
		code = codes.Unimplemented
	case errors.Is(err, cluster.ErrKeyReused), errors.Is(err, grains.ErrInvalidPaging):
		code = codes.InvalidArgument
	case errors.Is(err, grains.ErrDuplicate):
		code = codes.AlreadyExists
	case errors.Is(err, grains.ErrIndexNotReady):
		code = codes.Unavailable
	case panicked, errors.Is(err, remote.ErrReplyLost):
		code = codes.Internal
	case refused(err):
		code = codes.FailedPrecondition
	case code == codes.Canceled: // not by the caller: the grain is stopping, or its member has lost its lease
		code = codes.Unavailable
	}
	return status.Error(code, err.Error())
}
