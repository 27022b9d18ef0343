package gateway

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// WithAuthorizer decides which callers may call a grain. The gateway calls authorize for each unary or streaming call,
// after the authenticator and the interceptors, and before anything is activated. It also does so for each call that a
// [WithRoute] makes with its request's context. If the option is repeated, every function must agree. By default, every call is
// allowed.
//
// [cluster.PrincipalOf] returns the caller, and id.Kind is a constant such as shoppb.CartGrainKind. The method is a name such as
// "Add", which several kinds can have, so test it with [cluster.Method.Matches]. It is empty if a route sends a message that
// belongs to no public method.
//
// An error rejects the call as for [WithAuthenticator], except that its default code is PermissionDenied. Calls that
// grains make are not checked.
func WithAuthorizer(authorize func(ctx context.Context, id cluster.Identity, method string) error) Option {
	return func(g *gateway) { g.authorizers = append(g.authorizers, authorize) }
}

type authorizer func(ctx context.Context, id cluster.Identity, method string) error

func (g *gateway) checkAuthorizers() error {
	if slices.ContainsFunc(g.authorizers, func(f authorizer) bool { return f == nil }) {
		return errors.New("gateway: WithAuthorizer called with a nil function")
	}
	return nil
}

// authorize returns the status error that rejects a call of the named method, or nil.
func (g *gateway) authorize(ctx context.Context, id cluster.Identity, method string) (err error) {
	defer g.recoverAs(ctx, "the authorizer failed", &err)
	for _, authorize := range g.authorizers {
		if err := authorize(ctx, id, method); err != nil {
			return g.denial(ctx, codes.PermissionDenied, err)
		}
	}
	return nil
}
