package grpcstatus

import (
	"errors"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// IsRefusal reports whether the error of a call is a grain's reply that blames the request rather than the servers.
func IsRefusal(err error) bool {
	reply, replied := errors.AsType[*actor.ReplyError](err)
	_, panicked := errors.AsType[*actor.PanicError](err)
	if !replied || panicked || errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome) {
		return false
	}

	switch s, _ := find(reply.Err); s.Code() {
	case codes.InvalidArgument, codes.NotFound, codes.AlreadyExists, codes.PermissionDenied, codes.ResourceExhausted,
		codes.FailedPrecondition, codes.Aborted, codes.OutOfRange:
		return true
	case codes.Unauthenticated: // a wrapped one is about the grain's credentials for another service
		return s.Message() == wire.OriginalStatus(err).Message()
	}
	return errors.Is(err, grains.ErrDuplicate) || errors.Is(err, grains.ErrKeyReused) || errors.Is(err, grains.ErrInvalidPaging)
}
