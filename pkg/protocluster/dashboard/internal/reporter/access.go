package reporter

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net/netip"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// TokenHeader is the metadata key that carries the token.
const TokenHeader = "protocluster-dashboard-token"

// Authenticate returns an error if the caller lacks the token or r is not attached.
func (r *Reporter) Authenticate(ctx context.Context) error {
	shown := metadata.ValueFromIncomingContext(ctx, TokenHeader)
	switch {
	case r.config.Token != "" && (len(shown) != 1 || !SecretsEqual(shown[0], r.config.Token)):
		return status.Error(codes.Unauthenticated, "dashboard: wrong token for this member; configure the same token "+
			"on the dashboard and the members")
	case r.node.Load() == nil:
		return status.Error(codes.Unavailable, "dashboard: the member's reporter is not attached; call Attach")
	}
	return nil
}

// SecretsEqual compares two secrets in constant time.
func SecretsEqual(a, b string) bool {
	x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:]) == 1
}

// operatorKey is the key of a context value that marks a command from the inspector's pages, whose
// viewer has already been authorized.
type operatorKey struct{}

// AsOperator returns a context for a command whose caller has already been authorized.
func AsOperator(ctx context.Context) context.Context {
	return context.WithValue(ctx, operatorKey{}, true)
}

// AuthorizeChange returns an error unless the caller may run commands that change the
// cluster or reveal stored data. That requires the token, if one is set. Otherwise it requires a member's
// certificate or, without TLS, a loopback connection.
func (r *Reporter) AuthorizeChange(ctx context.Context) error {
	node := r.node.Load()
	remote := node.Remote()
	caller, ok := peer.FromContext(ctx)
	switch {
	case ctx.Value(operatorKey{}) != nil:
		return nil
	case remote == nil || !ok:
		return status.Error(codes.Unavailable, "this member is already leaving")
	case r.config.Token != "": // authenticate has already checked it
		return nil
	}
	if _, secure := caller.AuthInfo.(credentials.TLSInfo); !secure {
		if from, err := netip.ParseAddrPort(caller.Addr.String()); err == nil && from.Addr().IsLoopback() {
			return nil
		}
		return status.Errorf(codes.PermissionDenied, "without TLS or a token, this command requires a loopback "+
			"connection, but %s was called from %s; set a dashboard token on every member",
			node.System().Address(), caller.Addr)
	}
	var why error
	for _, m := range node.View().Members {
		if why = remote.Internal(hooks.Key{}).Verify(ctx, m.Address); why == nil {
			return nil
		}
	}
	return status.Errorf(codes.PermissionDenied, "this command requires a member's certificate or a token: %v", why)
}

// AuthorizeNames returns an error unless the caller may list identities by name.
func (r *Reporter) AuthorizeNames(ctx context.Context) error {
	if r.config.Names {
		return nil
	}
	return r.AuthorizeChange(ctx)
}
