// Package grpcstatus recovers the gRPC status from an error that a grain returned.
package grpcstatus

import (
	"errors"
	"reflect"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A StartFailure is the cause of a cluster.ActivationError, which converts itself to this type
// for [errors.As]. This package cannot import package cluster.
type StartFailure struct{ Err error }

func (e StartFailure) Error() string { return e.Err.Error() }

// Of returns the status of the error with which a grain replied or failed to
// start, given the error of the call. It reports false if there is no such status.
func Of(err error) (*status.Status, bool) {
	// An ActivationError that does not match ErrNotDelivered is the grain's
	// reply, which propagates the failure of some other grain.
	if failed, ok := errors.AsType[StartFailure](err); ok && errors.Is(err, actor.ErrNotDelivered) {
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
// If [Expose] has shortened the text of err, Attach restores it.
func Attach(err error) error {
	switch e := err.(type) { //nolint:errorlint // undoes Expose, which changes only the outermost error
	case *statusError:
		return err
	case *actor.ReplyError:
		if short, ok := e.Err.(*messageError); ok { //nolint:errorlint // see above
			return &statusError{&actor.ReplyError{Err: short.error}, short.status}
		}
	}
	if s, ok := Of(err); ok {
		return &statusError{err, s}
	}
	return err
}

// Expose is like [Attach], but an [*actor.ReplyError] keeps its type, which callers may assert.
// That type cannot have a GRPCStatus method, because package actor does not import gRPC. Expose
// therefore shortens its text to the status message, and [status.FromError] uses the text.
func Expose(err error) error {
	reply, ok := err.(*actor.ReplyError) //nolint:errorlint // a wrapped one cannot be asserted
	if !ok {
		return Attach(err)
	}
	if s, ok := Of(err); ok && (s.Message() != err.Error() || s.Code() != status.Code(err)) {
		return &actor.ReplyError{Err: &messageError{statusError{reply.Err, s}}}
	}
	return err
}

type statusError struct {
	error

	status *status.Status
}

func (e *statusError) Unwrap() error              { return e.error }
func (e *statusError) GRPCStatus() *status.Status { return e.status }

// DerivesStatusFrom is for [wire.OriginalStatus].
func (e *statusError) DerivesStatusFrom() error { return e.error }

// A messageError is a statusError whose text is only the status message.
type messageError struct{ statusError }

func (e *messageError) Error() string { return e.status.Message() }

// carrier is an error that has a status.
type carrier interface {
	error
	GRPCStatus() *status.Status
}

// IsTarget reports whether a call of [errors.As] with target looks for a status, as [status.FromError] does.
func IsTarget(target any) bool {
	return reflect.TypeOf(target).Elem().Implements(reflect.TypeFor[interface{ GRPCStatus() *status.Status }]())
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
	// A reply that a release up to v0.4.0 has stored holds only the error text, so parse the code out of it.
	unmarked := wire.UnmarkedText(err)
	before, rest, _ := strings.Cut(unmarked, "rpc error: code = ")
	name, text, ok := strings.Cut(rest, " desc = ")
	if before != "" { // like status.FromError, keep the full text of a wrapping error
		text = unmarked
	}
	for code := codes.Canceled; ok && code <= codes.Unauthenticated; code++ {
		if code.String() == name {
			return status.New(code, text), true
		}
	}
	return nil, false
}
