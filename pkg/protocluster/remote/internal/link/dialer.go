package link

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// dialer creates outgoing gRPC connections, and reports the addresses that it cannot
// connect to as suspects to the prober.
type dialer struct {
	config *Config
	prober *prober
}

// dial returns a new connection that triggers a probe of address if it cannot be
// established.
func (d dialer) dial(address string, opts ...grpc.DialOption) (*grpc.ClientConn, error) {
	secure := probingCreds{clientTLS(d.config.TLS), func() { d.prober.startProbe(address, ownDialFailed) }}
	return newClient(address, d.dialAndProbe, secure, opts...)
}

// dialAndProbe dials address, and triggers a probe if dialing fails or is slow.
func (d dialer) dialAndProbe(ctx context.Context, address string) (net.Conn, error) {
	slow := time.AfterFunc(slowDial, func() { d.prober.startProbe(address, ownDialFailed) })
	defer slow.Stop()
	conn, err := d.config.Dial(ctx, address)
	if err != nil && ctx.Err() == nil {
		d.prober.startProbe(address, ownDialFailed)
	}
	return conn, err
}

// probingCreds is credentials that trigger a probe when a handshake fails.
type probingCreds struct {
	credentials.TransportCredentials
	onFailure func()
}

func (c probingCreds) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secure, info, err := c.TransportCredentials.ClientHandshake(ctx, authority, conn)
	if err != nil && ctx.Err() == nil {
		c.onFailure()
	}
	return secure, info, err
}

func (c probingCreds) Clone() credentials.TransportCredentials {
	return probingCreds{c.TransportCredentials.Clone(), c.onFailure}
}

// newClient returns a gRPC connection to address, which is established on first use.
func newClient(address string, dial func(context.Context, string) (net.Conn, error), secure credentials.TransportCredentials,
	opts ...grpc.DialOption,
) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+address, append(opts,
		grpc.WithTransportCredentials(secure),
		grpc.WithContextDialer(dial),
		grpc.WithInitialWindowSize(streamWindow), grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithMaxHeaderListSize(maxHeaderBytes),
		grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(), grpc.WithIdleTimeout(0), grpc.WithNoProxy())...)
}
