package etcd

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"

	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	// pingAfter is how long a connection may be idle before it is pinged. etcd rejects
	// pings that are less than 5 seconds apart.
	pingAfter   = 10 * time.Second
	pingTimeout = 5 * time.Second
	// maxResponse limits the size of a response. It is well above etcd's 1.5 MiB limit for
	// one value.
	maxResponse = 64 << 20
)

// An agent is a node's connection to etcd. It implements [grpc.ClientConnInterface]
// on top of the official client, which it creates on the first request.
type agent struct {
	config  Config
	secure  credentials.TransportCredentials
	network remote.Network
	address string // as shown in errors
	lost    atomic.Pointer[error]
	token   atomic.Pointer[string] // nil until the next login

	opMu   keepalive.Mutex
	client *clientv3.Client // guarded by opMu; nil until the first request
}

// newAgent validates c and returns an agent.
func newAgent(c Config, network remote.Network, log *slog.Logger) (*agent, error) {
	secure, err := c.credentials(log)
	if err := errors.Join(c.validate(), err); err != nil {
		return nil, err
	}
	return &agent{config: c, secure: secure, network: network, address: c.address(), opMu: keepalive.NewMutex()}, nil
}

// Invoke implements [grpc.ClientConnInterface].
func (a *agent) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	conn, err := a.connect(ctx)
	if err != nil {
		return err
	}
	return a.call(ctx, func(ctx context.Context) error { return conn.Invoke(ctx, method, args, reply, opts...) })
}

// NewStream implements [grpc.ClientConnInterface]. Errors on a stream arrive later,
// so the caller must wrap its whole use of the stream in a.call.
func (a *agent) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := a.connect(ctx)
	if err != nil {
		return nil, err
	}
	return conn.NewStream(ctx, desc, method, opts...)
}

// connect returns the connection, creating the client if necessary.
func (a *agent) connect(ctx context.Context) (*grpc.ClientConn, error) {
	if err := a.opMu.Lock(ctx); err != nil {
		return nil, err
	}
	defer a.opMu.Unlock()
	if a.client != nil {
		return a.client.ActiveConnection(), nil
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: a.config.endpoints(), Context: context.WithoutCancel(ctx), Logger: zap.NewNop(),
		MaxUnaryRetries:   1, // a single attempt; call does the retrying
		DialKeepAliveTime: pingAfter, DialKeepAliveTimeout: pingTimeout,
		DialOptions: []grpc.DialOption{
			grpc.WithTransportCredentials(a.secure), // overrides the client's own
			grpc.WithContextDialer(a.dial),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxResponse)),
			// Reconnect quickly: members must agree on a view within two seconds of
			// etcd's return.
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
				MinConnectTimeout: dialing.Timeout,
			}),
		},
	})
	if err != nil {
		return nil, err
	}
	a.client = client
	return client.ActiveConnection(), nil
}

// dial connects over the node's network and records the last error, for use in messages.
func (a *agent) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := dialing.Dial(ctx, address, a.network.Dial)
	if err != nil {
		a.lost.Store(&err)
		return nil, err
	}
	a.lost.Store(nil)
	return conn, nil
}

// close closes the connections. The next request opens new ones.
func (a *agent) close() {
	a.opMu <- struct{}{}
	defer a.opMu.Unlock()
	if a.client != nil {
		_ = a.client.Close() // only reports its own cancellation
		a.client = nil
	}
}
