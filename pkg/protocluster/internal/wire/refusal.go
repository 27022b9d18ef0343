package wire

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// LastingRefusal reports whether err is a gRPC status that rejects the caller or its request, so
// that a retry would fail too.
func LastingRefusal(err error) bool {
	switch status.Code(err) {
	case codes.FailedPrecondition, codes.PermissionDenied, codes.InvalidArgument, codes.Unimplemented, codes.Unauthenticated:
		return true
	}
	return false
}

type statusCarrier interface {
	error
	GRPCStatus() *status.Status
}

// OriginalStatus returns the first gRPC status in err's tree as it was created, or nil if there is none. In contrast,
// [status.FromError] and package grpcstatus replace its message with the text of the errors that wrap it.
func OriginalStatus(err error) *status.Status {
	carrier, ok := errors.AsType[statusCarrier](err)
	if !ok {
		return nil
	}
	if derived, ok := carrier.(interface{ DerivesStatusFrom() error }); ok {
		return OriginalStatus(derived.DerivesStatusFrom())
	}
	return carrier.GRPCStatus()
}
