package gateway

import (
	"cmp"
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"
)

// Limits bounds the resources that callers can consume on a gRPC or HTTP server.
// By default, gRPC accepts any number of concurrent calls with up to 16 MiB of
// metadata each, and waits indefinitely for their requests.
//
// A zero field selects the default.
type Limits struct {
	// MaxCalls is the maximum number of concurrent calls, including open
	// streams, across all connections. Further calls fail with Unavailable.
	// The default is 4,096.
	MaxCalls uint32
	// MaxCallsPerConn is the maximum number of concurrent calls on one
	// connection. gRPC clients queue further calls. The default is 256.
	MaxCallsPerConn uint32
	// MaxHeaderBytes is the maximum size of a call's metadata. The default is 16 KiB.
	MaxHeaderBytes uint32
	// MaxRequestBytes is the maximum size of a request message. The default is 4 MiB.
	MaxRequestBytes uint32
	// RequestTimeout is the time allowed for a connection's handshake, and for
	// a call's first request message to arrive. The default is 10 seconds.
	RequestTimeout time.Duration
	// IdleTimeout is how long a connection may have no calls, or send nothing
	// and ignore pings, before it is closed. The default is 5 minutes.
	IdleTimeout time.Duration
}

func (l Limits) withDefaults() Limits {
	return Limits{
		MaxCalls:        cmp.Or(l.MaxCalls, 4096),
		MaxCallsPerConn: cmp.Or(l.MaxCallsPerConn, 256),
		MaxHeaderBytes:  cmp.Or(l.MaxHeaderBytes, 16<<10),
		MaxRequestBytes: cmp.Or(l.MaxRequestBytes, 4<<20),
		RequestTimeout:  cmp.Or(l.RequestTimeout, 10*time.Second),
		IdleTimeout:     cmp.Or(l.IdleTimeout, 5*time.Minute),
	}
}

// HTTPServer returns a server for handler that enforces MaxCallsPerConn, MaxHeaderBytes,
// IdleTimeout and, for a request's headers, RequestTimeout. The handler from [NewHandler]
// enforces the other limits. The server has no write timeout, which would end streams.
func (l Limits) HTTPServer(handler http.Handler) *http.Server {
	l = l.withDefaults()
	return &http.Server{
		Handler: handler, MaxHeaderBytes: int(l.MaxHeaderBytes), ReadHeaderTimeout: l.RequestTimeout, IdleTimeout: l.IdleTimeout,
		HTTP2: &http.HTTP2Config{MaxConcurrentStreams: int(l.MaxCallsPerConn), SendPingTimeout: l.IdleTimeout},
	}
}

// ServerOptions returns options for [grpc.NewServer] that enforce the limits on
// every service of the server. They include [grpc.InTapHandle], which a server
// accepts only once.
//
// The options do not limit the number of connections. For that, use a limited listener.
func (l Limits) ServerOptions() []grpc.ServerOption {
	l = l.withDefaults()
	a := &admission{max: int64(l.MaxCalls), timeout: l.RequestTimeout}
	return []grpc.ServerOption{
		grpc.MaxConcurrentStreams(l.MaxCallsPerConn),
		grpc.MaxHeaderListSize(l.MaxHeaderBytes),
		grpc.MaxRecvMsgSize(int(l.MaxRequestBytes)),
		// Fixed flow-control windows bound the unread data of each call.
		grpc.StaticStreamWindowSize(64 << 10),
		grpc.StaticConnWindowSize(4 << 20),
		grpc.ConnectionTimeout(a.timeout),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: l.IdleTimeout, Time: l.IdleTimeout}),
		grpc.InTapHandle(a.tap),
		grpc.StatsHandler(a),
		grpc.ChainUnaryInterceptor(a.unary),
		grpc.ChainStreamInterceptor(a.stream),
	}
}

// overloadTimeout replaces the request timeout for a call beyond MaxCalls. It
// gives the request time to arrive, so that an interceptor can reject the call
// with a trailer. An error from the tap handle could not carry one.
const overloadTimeout = 100 * time.Millisecond

// admission counts a server's calls and cancels those that send no request.
type admission struct {
	max     int64
	timeout time.Duration
	calls   atomic.Int64 // admitted calls
	excess  atomic.Int64 // calls waiting to be rejected
}

// A ticket is the admission state of one call.
type ticket struct {
	timer      *time.Timer // cancels the call unless its request arrives first
	overloaded bool
}

type ticketKey struct{}

// tap runs when the headers of a call arrive.
func (a *admission) tap(ctx context.Context, _ *tap.Info) (context.Context, error) {
	ctx, cancel := context.WithCancel(ctx)
	t, timeout, counter := &ticket{overloaded: a.calls.Add(1) > a.max}, a.timeout, &a.calls
	if t.overloaded {
		a.calls.Add(-1)
		timeout, counter = overloadTimeout, &a.excess
		if a.excess.Add(1) > a.max { // a flood: do not let these calls accumulate either
			timeout = time.Millisecond
		}
	}
	t.timer = time.AfterFunc(timeout, cancel)
	context.AfterFunc(ctx, func() {
		t.timer.Stop()
		counter.Add(-1)
	})
	return context.WithValue(ctx, ticketKey{}, t), nil
}

// check returns an error if the call exceeds MaxCalls.
func (a *admission) check(ctx context.Context) error {
	if t, ok := ctx.Value(ticketKey{}).(*ticket); ok && t.overloaded {
		return rejected(ctx, tooManyCalls(a.max))
	}
	return nil
}

func tooManyCalls(limit int64) error {
	return status.Errorf(codes.Unavailable, "gateway: more than %d concurrent calls; retry with backoff", limit)
}

func (a *admission) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if err := a.check(ctx); err != nil {
		return nil, err
	}
	return next(ctx, request)
}

func (a *admission) stream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if err := a.check(stream.Context()); err != nil {
		return err
	}
	return next(server, stream)
}

// HandleRPC stops the request timer when a request arrives. Together with the
// three methods below, it implements [stats.Handler].
func (*admission) HandleRPC(ctx context.Context, event stats.RPCStats) {
	if _, ok := event.(*stats.InPayload); !ok {
		return
	}
	if t, ok := ctx.Value(ticketKey{}).(*ticket); ok {
		t.timer.Stop()
	}
}

func (*admission) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (*admission) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (*admission) HandleConn(context.Context, stats.ConnStats)                       {}
