package link

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A dialer creates the node's outgoing gRPC connections, both for sessions and for Endpoint.Dial. If connecting to an address is slow or
// fails, it asks the prober to find out whether that address can be dialed at all.
//
// gRPC connects in the background, and has no callback for a failure. The dialer therefore wraps the two steps that can fail:
// dialAndProbe wraps the network dial, and probingCreds the TLS handshake.
type dialer struct {
	config *Config
	prober *prober
}

// dial returns a new gRPC connection to address, which is established on first use.
func (d dialer) dial(address string, opts ...grpc.DialOption) (*grpc.ClientConn, error) {
	secure := probingCreds{clientTLS(d.config.TLS), func() { d.prober.startProbe(address, ownDialFailed) }}
	return newClient(address, d.dialAndProbe, secure, opts...)
}

// Dial returns a gRPC connection to address that is not part of any session, for calling the peer's additional services. It is tuned
// for small messages. The first call on it establishes the connection, and fails if it cannot.
func (e *Endpoint) Dial(address string) (*grpc.ClientConn, error) {
	return e.dialer.dial(address, grpc.WithReadBufferSize(smallConnBuffer), grpc.WithWriteBufferSize(smallConnBuffer),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(e.config.MaxMessageBytes+wire.BatchBytes)))
}

// dialAndProbe dials address, and triggers a probe if dialing fails or is slow.
func (d dialer) dialAndProbe(ctx context.Context, address string) (net.Conn, error) {
	slow := time.AfterFunc(slowDial, func() { d.prober.startProbe(address, ownDialFailed) })
	defer slow.Stop()
	conn, err := d.config.Dial(ctx, address)
	if err != nil && ctx.Err() == nil { // an attempt that this node has canceled says nothing about the address
		d.prober.startProbe(address, ownDialFailed)
	}
	return conn, err
}

// probingCreds wraps credentials, and calls onFailure when a handshake fails, unless it was canceled.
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

// newClient returns a gRPC connection to address, which is established on first use. It passes the address to dial as it is, and turns
// off gRPC's own retries, idle timeout and proxy support.
func newClient(address string, dial func(context.Context, string) (net.Conn, error), secure credentials.TransportCredentials,
	opts ...grpc.DialOption,
) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+address, append(opts,
		grpc.WithTransportCredentials(secure),
		grpc.WithContextDialer(dial),
		grpc.WithInitialWindowSize(streamWindow),
		grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithMaxHeaderListSize(maxHeaderBytes),
		grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(), grpc.WithIdleTimeout(0), grpc.WithNoProxy())...)
}
