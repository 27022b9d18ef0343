package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"reflect"
	"runtime/debug"
	"slices"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// WithAuthenticator identifies each caller. The gateway calls authenticate with the headers or
// metadata of each call, before the interceptors of [WithInterceptors]. It returns the caller's principal,
// such as a user ID, or "" to admit the caller as anonymous. Interceptors and grains read the principal
// with [cluster.PrincipalOf], and the caller's idempotency keys belong to it. By default, every caller is
// anonymous.
//
// An error rejects the call. Its code is Unauthenticated unless it has a gRPC status. The caller sees the message of
// that status as it would a grain's, or the text of an error from [errors.New]. Any other error, such as one that wraps
// another, is only logged.
//
// A timeout, a network error, an outage of the database, or a failed query or call to a grain means that the credentials could
// not be checked. The caller gets the code Unavailable, so that it retries. Return that code yourself for other such errors. A
// panic is logged too, and fails only its call. For open streams, see [WithStreamRechecks].
func WithAuthenticator(authenticate func(ctx context.Context, header http.Header) (principal string, err error)) Option {
	return func(g *gateway) { g.authenticators = append(g.authenticators, authenticate) }
}

type authenticator func(ctx context.Context, header http.Header) (principal string, err error)

// installAuthenticator makes the authenticator, if there is one, the first interceptor.
func (g *gateway) installAuthenticator() error {
	switch {
	case len(g.authenticators) == 0:
		return nil
	case len(g.authenticators) > 1:
		return errors.New("gateway: WithAuthenticator is given twice; combine the functions in one")
	case g.authenticators[0] == nil:
		return errors.New("gateway: WithAuthenticator called with a nil function")
	}
	g.unaryInterceptors = slices.Insert(g.unaryInterceptors, 0, g.authenticateUnary)
	g.streamInterceptors = slices.Insert(g.streamInterceptors, 0, g.authenticateStream)
	return nil
}

func (g *gateway) authenticateUnary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	ctx, err := g.admit(ctx)
	if err != nil {
		return nil, err
	}
	return next(ctx, request)
}

func (g *gateway) authenticateStream(server any, caller grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	ctx, err := g.admit(caller.Context())
	if err != nil {
		return err
	}
	first := authentication{caller.Context(), cluster.PrincipalOf(ctx)}
	return next(server, authenticatedStream{caller, context.WithValue(ctx, authenticationKey{}, first)})
}

// admit returns ctx with the caller's principal, or the status error that rejects the call.
func (g *gateway) admit(ctx context.Context) (context.Context, error) {
	principal, err := g.authenticate(ctx)
	switch {
	case err != nil:
		return nil, rejected(ctx, g.denial(ctx, codes.Unauthenticated, err))
	case !utf8.ValidString(principal):
		return nil, rejected(ctx, status.Error(codes.Unauthenticated, "gateway: the caller's principal is not valid UTF-8"))
	}
	return cluster.ContextWithPrincipal(ctx, principal), nil
}

// denial converts the error of an authenticator or authorizer to a status error, by default with the given code.
func (g *gateway) denial(ctx context.Context, code codes.Code, err error) error {
	if unchecked(err) {
		return g.conceal(ctx, codes.Unavailable, "the credentials could not be checked; retry the call", err)
	}
	if reflect.TypeOf(err) == reflect.TypeOf(errors.New("")) { // it was written for the caller, and wraps nothing
		return screenedf(code, "%v", err)
	}

	reply := &actor.ReplyError{Err: err}
	if own := ownStatus(reply); own != nil {
		return screenedError{own}
	}
	authenticating := code == codes.Unauthenticated // another service's Unauthenticated is then about the caller's credentials
	if isServerFailure(wire.OriginalStatus(err).Code()) || wrapsUnauthenticated(reply) && !authenticating {
		return g.conceal(ctx, codeOf(reply), "the credentials could not be checked", err)
	}
	return g.conceal(ctx, code, "the credentials were not accepted", err)
}

// recoverAs, when deferred, turns a panic of the application's code into *err. Unlike net/http, a gRPC server would not
// survive it.
func (g *gateway) recoverAs(ctx context.Context, message string, err *error) {
	if v := recover(); v != nil {
		*err = g.conceal(ctx, codes.Internal, message, fmt.Errorf("panic: %v\n%s", v, debug.Stack()))
	}
}

// authenticate calls the authenticator.
func (g *gateway) authenticate(ctx context.Context) (principal string, err error) {
	defer g.recoverAs(ctx, "the authenticator failed", &err)
	md, _ := metadata.FromIncomingContext(ctx)
	header := make(http.Header, len(md))
	for key, values := range md {
		header[http.CanonicalHeaderKey(key)] = values
	}
	return g.authenticators[0](ctx, header)
}

// unchecked reports whether an authenticator's error says nothing about the credentials.
func unchecked(err error) bool {
	if reply, ok := errors.AsType[*actor.ReplyError](err); ok { // the grain may be passing on a failure of its own
		return panicked(reply.Err) || unchecked(reply.Err)
	}
	if errors.Is(err, cluster.ErrInvalidIdentity) && undelivered(err) { // the credentials name no grain
		return false
	}
	_, network := errors.AsType[net.Error](err) // includes context.DeadlineExceeded
	unanswered := undelivered(err) || errors.Is(err, actor.ErrUnknownOutcome) || errors.Is(err, context.Canceled)
	return network || unanswered || libraryFailed(err) || errors.Is(err, grains.ErrIndexNotReady)
}

// An authentication records how a stream was admitted. An interceptor may then change its metadata and its principal.
type authentication struct {
	ctx       context.Context //nolint:containedctx // what the authenticator was called with
	principal string
}

// authenticationKey is the context key for the authentication of a stream.
type authenticationKey struct{}

type authenticatedStream struct {
	grpc.ServerStream

	ctx context.Context //nolint:containedctx // gRPC streams carry their context
}

func (s authenticatedStream) Context() context.Context { return s.ctx }
