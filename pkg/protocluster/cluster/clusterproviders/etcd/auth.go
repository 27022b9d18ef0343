package etcd

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// call runs f with a context that carries the node's auth token and asks for a
// server that has a leader. It retries only errors that mean nothing was executed.
//
// A server without a leader would hold a request until it timed out. Rejecting
// the request instead lets round-robin balancing pick another server. The last
// attempt omits the requirement, so that it can wait out an election.
func (a *agent) call(ctx context.Context, f func(ctx context.Context) error) error {
	servers := len(a.config.endpoints())
	attempts := 3 * servers // concurrent calls also advance the balancer
	for refreshed := false; ; attempts-- {
		attempt := ctx
		if attempts > 0 {
			attempt = clientv3.WithRequireLeader(ctx)
		}
		token, err := a.login(attempt)
		if err == nil {
			if *token != "" {
				attempt = metadata.AppendToOutgoingContext(attempt, rpctypes.TokenFieldNameGRPC, *token)
			}
			err = f(attempt)
		}
		switch {
		case err == nil, errors.Is(ctx.Err(), context.Canceled):
			return err
		case errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader) && attempts > 0:
			if attempts <= 2*servers { // the other servers may still be connecting
				background.Sleep(ctx, 25*time.Millisecond)
			}
			continue
		}
		// Any failure may be the token's fault. After a restore, etcd does not reject a
		// token that is newer than its log; it holds the request until it times out.
		a.token.CompareAndSwap(token, nil)
		if refreshed || token == nil || !tokenRejected(err) {
			return err
		}
		refreshed = true
	}
}

// tokenRejected reports whether logging in again might fix err. When etcd 3.4
// rejects the token of a watch, it reports a permission error.
func tokenRejected(err error) bool {
	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrAuthOldRevision) ||
		errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrPermissionDenied)
}

// login returns the auth token, requesting one if none is cached. The token is
// empty if no user is configured or authentication is disabled.
//
// The official client's login is unsuitable. It sends the old token along, which
// etcd 3.4 rejects, and it waits for a connection, which hides TLS errors.
func (a *agent) login(ctx context.Context) (*string, error) {
	if token := a.token.Load(); token != nil {
		return token, nil
	}
	name, password, err := a.config.user()
	if err != nil {
		return nil, err
	}
	token := new(string)
	if name != "" {
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		conn, err := a.connect(ctx)
		if err != nil {
			return nil, err
		}
		reply, err := pb.NewAuthClient(conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: name, Password: password})
		if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled) {
			return nil, clientv3.ContextError(ctx, err)
		}
		*token = reply.GetToken()
	}
	a.token.Store(token)
	return token, nil
}
