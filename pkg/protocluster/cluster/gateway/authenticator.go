package gateway

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// WithAuthenticator establishes who is calling. The gateway calls authenticate with the headers or
// metadata of each call, before the interceptors of [WithInterceptors]. It returns the caller's principal,
// such as a user ID, or "" to admit the caller as anonymous. Interceptors and grains read the principal
// with [cluster.PrincipalOf], and the caller's idempotency keys belong to it. By default, every caller is
// anonymous.
//
// An error rejects the call, and is sent to the caller. Its code is Unauthenticated unless it has a gRPC
// status. Return the code Unavailable if the credentials could not be checked, so that the caller retries.
// A stream is authenticated once, when it opens.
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
	g.unaryInterceptors = slices.Insert(g.unaryInterceptors, 0, g.authenticators[0].unary)
	g.streamInterceptors = slices.Insert(g.streamInterceptors, 0, g.authenticators[0].stream)
	return nil
}

func (a authenticator) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	ctx, err := a.admit(ctx)
	if err != nil {
		return nil, err
	}
	return next(ctx, request)
}

func (a authenticator) stream(server any, caller grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	ctx, err := a.admit(caller.Context())
	if err != nil {
		return err
	}
	return next(server, authenticatedStream{caller, ctx})
}

// admit returns ctx with the caller's principal, or the status error that rejects the call.
func (a authenticator) admit(ctx context.Context) (context.Context, error) {
	md, _ := metadata.FromIncomingContext(ctx)
	header := make(http.Header, len(md))
	for key, values := range md {
		header[http.CanonicalHeaderKey(key)] = values
	}
	principal, err := a(ctx, header)
	switch _, hasStatus := status.FromError(err); {
	case err == nil && utf8.ValidString(principal):
		return cluster.ContextWithPrincipal(ctx, principal), nil
	case err == nil:
		err = status.Error(codes.Unauthenticated, "gateway: the caller's principal is not valid UTF-8")
	case hasStatus:
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled): // the credentials may be valid
		err = status.Error(codes.Unavailable, "gateway: the credentials could not be checked in time")
	default:
		err = status.Error(codes.Unauthenticated, err.Error())
	}
	return nil, rejected(ctx, err)
}

type authenticatedStream struct {
	grpc.ServerStream

	ctx context.Context //nolint:containedctx // gRPC streams carry their context
}

func (s authenticatedStream) Context() context.Context { return s.ctx }
