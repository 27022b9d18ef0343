package service

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/internal/textfile"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/renewal"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// gracePeriod is how long a leaving member waits for its callers' calls.
const gracePeriod = grains.GatewayGrace

const maxCallsFlag, maxStreamsFlag = "gateway-max-calls", "gateway-max-streams"

// gatewayConfig holds the flags of the gRPC gateway, and those that it shares with the API port.
type gatewayConfig struct {
	address      string // "" means disabled
	authorities  string // CA file for callers; "" means -tls-ca
	maxCalls     uint
	maxStreams   uint // zero if streams count as calls
	maxBytes     uint
	writeTimeout time.Duration
	pool         *pool            // set when the ports open
	options      []gateway.Option // from WithGateway
}

func (c *gatewayConfig) flags(flags *flag.FlagSet, maxBytes uint) {
	flags.StringVar(&c.address, "gateway", "", "`host:port` to serve the hosted kinds on as ordinary gRPC services; "+
		"with -tls-cert, callers need a client certificate (default: disabled)")
	flags.StringVar(&c.authorities, "gateway-ca", "", "PEM `file` of the CAs that issue certificates to callers "+
		"of -gateway and -api; required with -tls-cert, except for a plaintext or loopback -api")
	flags.UintVar(&c.maxCalls, maxCallsFlag, 2048, "maximum `number` of concurrent calls on each of -gateway and -api; "+
		"if you set it without -gateway-max-streams, open streams count toward it")
	flags.UintVar(&c.maxStreams, maxStreamsFlag, 12_000, "maximum `number` of open streams on each of -gateway and -api; "+
		"0 counts them as calls")
	flags.DurationVar(&c.writeTimeout, "gateway-write-timeout", time.Minute, "`duration` after which a stream or an HTTP reply ends "+
		"if its caller has stopped reading or lost its network")
	flags.UintVar(&c.maxBytes, "gateway-max-bytes", maxBytes, "maximum size of a request to -gateway or -api, in `bytes`")
}

// completeLimits sets the limits that depend on other flags, or on the number of files that the process may open.
func (c *config) completeLimits(openFiles int64) {
	if c.isChosen(maxCallsFlag) && !c.isChosen(maxStreamsFlag) {
		c.gateway.maxStreams = 0
	}
	c.gateway.maxCalls = cmp.Or(c.gateway.maxCalls, 4096) // as in gateway.Limits
	ports := 1
	if c.api.address != "" && c.gateway.address != "" {
		ports = 2
	}
	c.gateway.pool = newPool(c.gateway.limits(), ports, openFiles)
}

func (c *gatewayConfig) limits() gateway.Limits {
	return gateway.Limits{MaxCalls: uint32(min(c.maxCalls, math.MaxUint32)), MaxRequestBytes: uint32(min(c.maxBytes, math.MaxInt32)),
		MaxStreams: uint32(min(c.maxStreams, math.MaxUint32)), WriteTimeout: c.writeTimeout}
}

func (c *gatewayConfig) check(clientFlag string, secure, api bool) error {
	if c.writeTimeout <= 0 {
		return fmt.Errorf("member: -gateway-write-timeout %v must be positive; use a long one, such as 24h, for callers that pause",
			c.writeTimeout)
	}
	if c.authorities != "" && (c.address == "" && !api || !secure) {
		return errors.New("member: -gateway-ca requires -tls-cert, and -gateway or -api")
	}
	if c.address == "" {
		return nil
	}
	if clientFlag != "" {
		return fmt.Errorf("member: -gateway cannot be used with %s, which runs a client", clientFlag)
	}
	if _, _, err := net.SplitHostPort(c.address); err != nil {
		return fmt.Errorf("member: invalid -gateway %q: %w; use host:port, such as 127.0.0.1:9000", c.address, err)
	}
	return nil
}

// serve starts the gateway for the kinds in config. Its health checks fail when unready is
// done, and its streams end when leaving is done. The returned function stops the gateway after
// waiting briefly for calls in flight.
func (c *gatewayConfig) serve(unready, leaving context.Context, node *cluster.Cluster, config *cluster.Config, logger *slog.Logger) (
	stop func(), err error,
) {
	if c.address == "" {
		return func() {}, nil
	}
	opts := append(c.limits().ServerOptions(), grpc.StreamInterceptor(untilLeaving(leaving)))
	if config.Remote.TLS != nil {
		secure, err := c.forCallers(config.Remote.TLS)
		if err != nil {
			return nil, err
		}
		opts = append(opts, grpc.Creds(credentials.NewTLS(secure)))
	}
	server := grpc.NewServer(opts...)
	if err := gateway.Register(server, node, config.Kinds, c.options...); err != nil {
		return nil, fmt.Errorf("member: -gateway: %w", err)
	}
	gateway.RegisterHealth(healthRegistrar{server, unready}, node)
	reflection.Register(server)
	listener, err := listenTCP(leaving, c.address)
	if err != nil {
		return nil, fmt.Errorf("member: -gateway %s: %w; choose another port", c.address, err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(&port{Listener: listener, node: node, pool: c.pool}); err != nil {
			logger.Error("gateway server failed", "error", err)
		}
	}()
	logger.Info("gateway", "address", listener.Addr().String())
	return func() {
		timer := time.AfterFunc(gracePeriod, server.Stop)
		defer timer.Stop()
		server.GracefulStop()
		<-ended
	}, nil
}

// forCallers derives the gateway's TLS configuration from the node's. Callers must
// present a certificate issued by -gateway-ca, or by -tls-ca if that is not set.
func (c *gatewayConfig) forCallers(node *tls.Config) (*tls.Config, error) {
	secure := node.Clone()
	secure.ClientAuth, secure.ClientCAs = tls.RequireAndVerifyClientCert, node.RootCAs
	if c.authorities != "" {
		var err error
		secure.ClientCAs, err = textfile.CertPool(c.authorities)
		if err != nil {
			return nil, fmt.Errorf("member: -gateway-ca: %w", err)
		}
	} else if files := renewal.FilesOf(node); files != nil {
		base := secure.Clone()
		base.NextProtos = []string{"h2", "http/1.1"} // a server adds them only to its own configuration
		secure.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			current := base.Clone()
			current.ClientCAs = files.Authorities()
			return current, nil
		}
	}
	return secure, nil
}

// untilLeaving returns an interceptor that cancels streams when leaving is done.
// Otherwise an endless stream would delay the shutdown.
func untilLeaving(leaving context.Context) grpc.StreamServerInterceptor {
	return func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
		ctx, cancel := context.WithCancel(stream.Context())
		defer cancel()
		defer context.AfterFunc(leaving, cancel)()
		err := next(server, contextStream{stream, ctx})
		if err != nil && leaving.Err() != nil && stream.Context().Err() == nil {
			stream.SetTrailer(metadata.Pairs("grain-leaving", "true")) // for grain.js
			return status.Error(codes.Unavailable, "member: this member is leaving the cluster; reconnect to another one")
		}
		return err
	}
}

// contextStream is a server stream with a replaced context.
type contextStream struct {
	grpc.ServerStream

	ctx context.Context //nolint:containedctx // gRPC streams carry their context
}

func (b contextStream) Context() context.Context { return b.ctx }
