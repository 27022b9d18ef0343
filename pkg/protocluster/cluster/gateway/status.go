package gateway

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/grpcstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// statusOf converts the error of a cluster call to the status error that the caller receives.
func (g *gateway) statusOf(ctx context.Context, err error) error {
	if own, ok := ownStatus(err); ok {
		return own.Err()
	}
	code, cause := codeOf(err), causeOf(err)
	_, interrupted := errors.AsType[*grain.InterruptedError](err)
	unknown := errors.Is(err, actor.ErrUnknownOutcome)
	lost := unknown || errors.Is(err, actor.ErrNotDelivered)
	switch {
	case interrupted && lost:
		return g.conceal(ctx, code, "the stream was interrupted; call the method again to resume", err)
	case unknown && g.isReadOnly(ctx):
		return g.conceal(ctx, code, "the read-only call got no reply", err)
	case unknown:
		return g.conceal(ctx, code, "the call may have taken effect", err)
	case private(cause):
		return g.conceal(ctx, code, "the call could not be completed", err)
	case notRunning(err):
		return status.Error(code, "gateway: this server is starting or shutting down; retry the call")
	}
	return status.Error(code, cause.Error())
}

// isReadOnly reports whether ctx belongs to a call of a method that is marked NO_SIDE_EFFECTS.
func (g *gateway) isReadOnly(ctx context.Context) bool {
	path, _ := grpc.Method(ctx)
	m := g.methods[path]
	return m != nil && m.level == descriptorpb.MethodOptions_NO_SIDE_EFFECTS
}

// ownStatus returns the status with which the grain failed, if it has one that the caller may see.
func ownStatus(err error) (*status.Status, bool) {
	s, ok := grpcstatus.Of(err)
	cause := causeOf(err)
	if !ok || !private(cause) {
		return s, ok
	}
	// The message of s may be the whole text of cause, or come from the store. Only a message that is
	// no part of that text was certainly written for callers.
	var carrier interface{ GRPCStatus() *status.Status }
	if !errors.As(cause, &carrier) {
		return nil, false
	}
	s = carrier.GRPCStatus()
	return s, !strings.Contains(cause.Error(), s.Message())
}

// screen conceals an interceptor's error if it is private. It returns any other error unchanged.
func (g *gateway) screen(ctx context.Context, err error) error {
	if err == nil || !private(err) {
		return err
	}
	return g.statusOf(ctx, &actor.ReplyError{Err: err}) // like a grain's error, it is about another call
}

// codeOf returns the status code for the error of a cluster call.
func codeOf(err error) codes.Code {
	_, interrupted := errors.AsType[*grain.InterruptedError](err)
	if errors.Is(err, actor.ErrUnknownOutcome) && !interrupted { // whatever the last attempt failed with
		return status.FromContextError(err).Code()
	}
	if s, ok := grpcstatus.Of(err); ok {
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
	if own, ok := errors.AsType[*actor.ReplyError](err); ok {
		return codeOfReply(own.Err)
	}
	return codeWithoutReply(err)
}

// codeWithoutReply returns the status code for a call that got no reply. The order of the cases
// matters.
func codeWithoutReply(err error) codes.Code {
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
	case code == codes.DeadlineExceeded, errors.Is(err, actor.ErrUnknownOutcome): // the grain's own call may have run
	case storeFailed(err) && !unreadable(err):
		code = codes.Unavailable
	}
	return code
}
