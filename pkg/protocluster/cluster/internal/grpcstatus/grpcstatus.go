// Package grpcstatus recovers the gRPC status from an error that a grain returned.
package grpcstatus

import (
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Of returns the status of the error with which a grain replied or failed to
// start, given the error of the call. It reports false if there is no such status.
func Of(err error) (*status.Status, bool) {
	// An ActivationError that does not match ErrNotDelivered is the grain's
	// reply, which propagates the failure of some other grain.
	if failed, ok := errors.AsType[*cluster.ActivationError](err); ok && errors.Is(err, actor.ErrNotDelivered) {
		return find(failed.Err)
	}
	if reply, ok := errors.AsType[*actor.ReplyError](err); ok {
		return find(reply.Err)
	}
	return nil, false
}

// Attach returns err with a GRPCStatus method if [Of] finds a status, and err
// itself otherwise. Without the method, [status.FromError] would replace the
// status message with the full text of err, including the "rpc error:" prefix.
func Attach(err error) error {
	if s, ok := Of(err); ok {
		return &statusError{err, s}
	}
	return err
}

type statusError struct {
	error

	status *status.Status
}

func (e *statusError) Unwrap() error              { return e.error }
func (e *statusError) GRPCStatus() *status.Status { return e.status }

// carrier is an error that has a status.
type carrier interface {
	error
	GRPCStatus() *status.Status
}

// find returns the status in a grain's error.
func find(err error) (*status.Status, bool) {
	if remoteErr, ok := errors.Unwrap(err).(*remote.Error); ok { //nolint:errorlint // deeper ones belong to the grain's error
		if _, own := err.(carrier); !own { //nolint:errorlint // only the outermost error matters
			err = remoteErr // drop the context that this node added
		}
	}
	if s, ok := status.FromError(err); ok {
		if own, ok := errors.AsType[carrier](err); ok && own.Error() == err.Error() {
			s = own.GRPCStatus() // FromError rewrites the message of a wrapped status
		}
		return s, s.Code() != codes.OK
	}
	remoteErr, ok := errors.AsType[*remote.Error](err)
	if !ok {
		return nil, false
	}
	// Older members send only the error text, so parse the code out of it.
	before, rest, _ := strings.Cut(remoteErr.Message, "rpc error: code = ")
	name, text, ok := strings.Cut(rest, " desc = ")
	if before != "" { // like status.FromError, keep the full text of a wrapping error
		text = remoteErr.Message
	}
	for code := codes.Canceled; ok && code <= codes.Unauthenticated; code++ {
		if code.String() == name {
			return status.New(code, text), true
		}
	}
	return nil, false
}
