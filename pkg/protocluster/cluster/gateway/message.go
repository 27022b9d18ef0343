package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/grpcstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A caller sees the message of a status that the application has meant for it, or a message of the gateway's. It never sees the text of
// an error, which can contain anything.

// A screenedError is a status error that is fit for the caller. It stays as it is on its way out through interceptors and routes.
type screenedError struct{ status *status.Status }

func screenedf(code codes.Code, format string, args ...any) error {
	return screenedError{status.Newf(code, format, args...)}
}

func (e screenedError) Error() string              { return e.status.Err().Error() }
func (e screenedError) GRPCStatus() *status.Status { return e.status }
func (e screenedError) Unwrap() error              { return e.status.Err() }

// explanations lists the library's errors that a caller can act on. They are not logged. A row applies only to a call that fails
// with its code, because with another code the error is about a call that the grain has made.
//
//nolint:gochecknoglobals // read-only table
var explanations = [...]struct {
	err     error
	code    codes.Code
	message string
}{
	{cluster.ErrInvalidIdentity, codes.InvalidArgument, "the identity is empty or exceeds the length limit"},
	{grains.ErrInvalidKey, codes.FailedPrecondition, "the idempotency key is empty or not valid UTF-8; " + keyAdvice},
	{grains.ErrKeyReused, codes.InvalidArgument, "the idempotency key was already used for a different request; use a new key"},
	{grains.ErrKeyIgnored, codes.Unimplemented, "this kind stores no idempotency keys, so a repeat would run again; omit Idempotency-Key"},
	{grains.ErrInvalidPaging, codes.InvalidArgument, "invalid paging; check the limit and the order, or start again without a cursor"},
	{grains.ErrDuplicate, codes.AlreadyExists, "another identity has the same key in a unique index"},
	{grains.ErrInvalidMapKey, codes.FailedPrecondition, "a key to be stored exceeds 1,000 bytes of UTF-8, or is not valid text"},
	{grains.ErrIndexNotReady, codes.Unavailable, "the index is not ready; retry the call"},
	{actor.ErrOverloaded, codes.ResourceExhausted, "the grain is overloaded; retry with backoff"},
	{remote.ErrTooLarge, codes.ResourceExhausted, "the request or its headers are too large for the cluster"},
	{grain.ErrBehind, codes.ResourceExhausted, "the stream's reader has fallen too far behind; call the method again to resume"},
	{grain.ErrNoMethod, codes.Unimplemented, "the grain has no such method; its member may have an older version of the service"},
}

const interruptedMessage = "the stream was interrupted; call the method again to resume"

// statusOf converts the error of a cluster call to the status error that the caller receives.
func (g *gateway) statusOf(ctx context.Context, err error) error {
	if own := ownStatus(err); own != nil {
		return screenedError{own}
	}

	code := codeOf(err)
	if message := explain(err, code); message != "" {
		return screenedf(code, "gateway: %s", message)
	}
	summary := g.summarize(ctx, err)
	if code == codes.DeadlineExceeded && g.stillWaiting(err) && g.hasDefaultTimeout(ctx) {
		summary += timeoutAdvice
	}
	return g.conceal(ctx, code, summary, err)
}

const timeoutAdvice = "; it had no deadline, so the default timeout applied; for more time, set a deadline " +
	"(over HTTP, with the header Connect-Timeout-Ms)"

// stillWaiting reports whether a call that has timed out was waiting for its grain. Otherwise, no member could serve it, the grain
// could not start, or the timeout is one that the grain, an interceptor or the store has reported.
func (g *gateway) stillWaiting(err error) bool {
	_, replied := errors.AsType[*actor.ReplyError](err)
	_, noHost := errors.AsType[*cluster.NoHostError](err)
	return !replied && !noHost && !metFailedStart(err) && !wire.StoreFailed(err) && g.node.Ready() == nil
}

// hasDefaultTimeout reports whether ctx belongs to a call of a method whose caller has set no deadline.
func (g *gateway) hasDefaultTimeout(ctx context.Context) bool {
	path, _ := grpc.Method(ctx)
	_, limited := ctx.Deadline()
	return g.methods[path] != nil && !limited
}

// ownStatus returns the status with which the application has failed a call, without the text of any error that wraps it. It
// returns nil if there is none, or if the caller must not see it.
func ownStatus(err error) *status.Status {
	cause := cmp.Or(startFailure(err), err)
	if startFailure(err) == nil && (lost(err) || interrupted(err)) { // connections fail with statuses too
		return nil
	}

	s := wire.OriginalStatus(cause)
	// So can a store, or a call that the grain has made. The library's error then quotes the message.
	foreign := libraryFailed(cause) && strings.Contains(cause.Error(), s.Message())
	if s.Code() == codes.OK || foreign || panicked(cause) {
		return nil
	}
	if e, ok := errors.AsType[screenedError](cause); ok {
		return e.status
	}
	if isServerFailure(s.Code()) || fromTransport(s) || wrapsUnauthenticated(err) {
		return nil
	}
	return s
}

// isServerFailure reports whether code describes the servers rather than the request. A gRPC client creates most of its own
// errors with these codes, and their messages name internal addresses.
func isServerFailure(code codes.Code) bool {
	return slices.Contains([]codes.Code{codes.Unavailable, codes.Internal, codes.Unknown, codes.DataLoss, codes.DeadlineExceeded}, code)
}

// wrapsUnauthenticated reports whether the application has wrapped a status with that code. The status is then about the
// application's credentials for another service, and not about the caller's.
func wrapsUnauthenticated(err error) bool {
	s, _ := grpcstatus.Of(err) // if it is wrapped, its message is the whole text
	original := wire.OriginalStatus(cmp.Or(startFailure(err), err))
	if original.Code() != codes.Unauthenticated {
		return false
	}

	// From another node, an error type with its own text looks like a wrapper, so only a quoted status counts.
	if _, isRemote := errors.AsType[*remote.Error](err); isRemote {
		return strings.Contains(s.Message(), original.String())
	}
	return s.Code() == codes.Unauthenticated && s.Message() != original.Message()
}

// fromTransport reports whether a gRPC client has created s itself, because it got no answer from a gRPC server. Such a status has the
// same type as any other. Its message names internal addresses, or quotes a proxy or a source of credentials.
func fromTransport(s *status.Status) bool {
	// See https://grpc.io/docs/guides/status-codes.
	onlyFromApplications := []codes.Code{
		codes.InvalidArgument, codes.NotFound, codes.AlreadyExists, codes.FailedPrecondition, codes.Aborted, codes.OutOfRange,
	}
	if slices.Contains(onlyFromApplications, s.Code()) {
		return false
	}

	text := s.Message()
	return strings.HasPrefix(text, "transport: ") || strings.Contains(text, "balancer error: ") ||
		strings.Contains(text, "unexpected HTTP status code received")
}

// explain returns the message for a failure that needs no entry in the log, or "".
func explain(err error, code codes.Code) string {
	if errors.Is(err, actor.ErrUnknownOutcome) {
		return ""
	}
	for _, e := range explanations {
		if e.code == code && errors.Is(err, e.err) {
			return e.message
		}
	}
	switch {
	case lost(err):
		return ""
	case interrupted(err) && code == codes.Unavailable: // its grain has moved or stopped
		return interruptedMessage
	case notRunning(err):
		return "this server is starting or shutting down; retry the call"
	case err == context.Canceled, err == context.DeadlineExceeded: //nolint:errorlint // a wrapped one is not the caller's own
		return err.Error()
	}
	return ""
}

// summarize returns the message for a failure whose cause is only logged.
func (g *gateway) summarize(ctx context.Context, err error) string {
	switch unknown := errors.Is(err, actor.ErrUnknownOutcome); {
	case interrupted(err) && lost(err):
		return interruptedMessage
	case unknown && metFailedStart(err):
		return "the grain could not start again, and an earlier attempt may have taken effect"
	case unknown && g.isReadOnly(ctx):
		return "the read-only call got no reply"
	case unknown:
		return "the call may have taken effect"
	}
	return "the call could not be completed"
}

// isReadOnly reports whether ctx belongs to a call of a method that is marked NO_SIDE_EFFECTS.
func (g *gateway) isReadOnly(ctx context.Context) bool {
	path, _ := grpc.Method(ctx)
	m := g.methods[path]
	return m != nil && m.level == descriptorpb.MethodOptions_NO_SIDE_EFFECTS
}

// screen converts the error of an interceptor or a route, if there is one, as if a grain had returned it.
func (g *gateway) screen(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	return g.statusOf(ctx, &actor.ReplyError{Err: err})
}
