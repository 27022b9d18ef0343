package wire

import (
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
