package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// WithAuthenticator identifies each caller. The gateway calls authenticate with the headers or
// metadata of each call, before the interceptors of [WithInterceptors]. It returns the caller's principal,
// such as a user ID, or "" to admit the caller as anonymous. Interceptors and grains read the principal
// with [cluster.PrincipalOf], and the caller's idempotency keys belong to it. By default, every caller is
// anonymous.
//
// An error rejects the call, and is sent to the caller. Its code is Unauthenticated unless it has a gRPC
// status. A timeout, a network error, or a failed query or call to a grain means that the credentials could
// not be checked. It is logged, and the caller gets the code Unavailable, so that it retries. Return that code
// yourself for other such errors. A panic is logged too, and fails only its call. A stream is
// authenticated once, when it opens.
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
	return next(server, authenticatedStream{caller, ctx})
}

// admit returns ctx with the caller's principal, or the status error that rejects the call.
func (g *gateway) admit(ctx context.Context) (context.Context, error) {
	principal, err := g.authenticate(ctx)
	switch _, hasStatus := status.FromError(err); {
	case err == nil && utf8.ValidString(principal):
		return cluster.ContextWithPrincipal(ctx, principal), nil
	case err == nil:
		err = status.Error(codes.Unauthenticated, "gateway: the caller's principal is not valid UTF-8")
	case unchecked(err): // the cause is not for an unauthenticated caller to see
		err = g.conceal(ctx, codes.Unavailable, "the credentials could not be checked; retry the call", err)
	case private(err): // a call to an invalid identity
		err = g.conceal(ctx, codes.Unauthenticated, "the credentials are invalid", err)
	case !hasStatus:
		err = status.Error(codes.Unauthenticated, err.Error())
	}
	return nil, rejected(ctx, err)
}

// authenticate calls the authenticator. Unlike net/http, a gRPC server would not survive its panic.
func (g *gateway) authenticate(ctx context.Context) (principal string, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = g.conceal(ctx, codes.Internal, "the authenticator failed", fmt.Errorf("panic: %v\n%s", v, debug.Stack()))
		}
	}()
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
		_, panicked := errors.AsType[*actor.PanicError](reply.Err)
		return panicked || unchecked(reply.Err)
	}
	if errors.Is(err, cluster.ErrInvalidIdentity) && undelivered(err) { // the credentials name no grain
		return false
	}
	_, network := errors.AsType[net.Error](err) // includes context.DeadlineExceeded
	unanswered := undelivered(err) || errors.Is(err, actor.ErrUnknownOutcome) || errors.Is(err, context.Canceled)
	return network || unanswered || private(err) || errors.Is(err, grains.ErrIndexNotReady)
}

type authenticatedStream struct {
	grpc.ServerStream

	ctx context.Context //nolint:containedctx // gRPC streams carry their context
}

func (s authenticatedStream) Context() context.Context { return s.ctx }
