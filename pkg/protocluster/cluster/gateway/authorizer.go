package gateway

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// WithAuthorizer decides which callers may call a grain. The gateway calls authorize for each unary or streaming call,
// after the authenticator and the interceptors, and before anything is activated. [cluster.PrincipalOf] returns the
// caller, id.Kind is a constant such as shoppb.CartGrainKind, and method is one such as shoppb.CartGrainAddMethod. If
// the option is repeated, every function must agree. By default, every call is allowed.
//
// An error rejects the call as for [WithAuthenticator], except that its default code is PermissionDenied. Calls that
// grains and routes make are not checked.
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

// authorize returns the status error that rejects a call of m on the given identity, or nil.
func (m *method) authorize(ctx context.Context, identity string) (err error) {
	defer m.recoverAs(ctx, "the authorizer failed", &err)
	for _, authorize := range m.authorizers {
		if err := authorize(ctx, cluster.Identity{Kind: m.kind, Identity: identity}, m.Name); err != nil {
			return m.denial(ctx, codes.PermissionDenied, err)
		}
	}
	return nil
}
