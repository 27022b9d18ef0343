package gateway

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/tap"
	"google.golang.org/protobuf/proto"
)

// This file enforces the limits on a gRPC server.

// overloadTimeout replaces the request timeout for a call beyond MaxCalls. It
// gives the request time to arrive, so that an interceptor can reject the call
// with a trailer. An error from the tap handle could not carry one.
const overloadTimeout = 100 * time.Millisecond

// admission counts a server's calls, and cancels those that send no request or stop reading.
type admission struct {
	limits         Limits
	calls, streams *semaphore
	excess         atomic.Int64 // calls waiting to be rejected
}

// A permit is the admission state of one call.
type permit struct {
	timer      *time.Timer // cancels the call unless its request arrives first, and later unless a write ends first
	overloaded bool
	release    func() // gives up its place among the calls or the excess; only the first call counts
}

type permitKey struct{}

// tap runs when the headers of a call arrive. It cannot tell a stream from another call.
func (a *admission) tap(ctx context.Context, _ *tap.Info) (context.Context, error) {
	ctx, cancel := context.WithCancel(ctx)
	t, timeout, release := &permit{overloaded: !a.calls.tryAcquire()}, a.limits.RequestTimeout, a.calls.release
	if t.overloaded {
		timeout, release = overloadTimeout, func() { a.excess.Add(-1) }
		if a.excess.Add(1) > a.calls.max { // a flood: do not let these calls accumulate either
			timeout = time.Millisecond
		}
	}
	t.timer, t.release = time.AfterFunc(timeout, cancel), sync.OnceFunc(release)
	context.AfterFunc(ctx, func() {
		t.timer.Stop()
		t.release()
	})
	return context.WithValue(ctx, permitKey{}, t), nil
}

func (a *admission) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if t, ok := ctx.Value(permitKey{}).(*permit); ok && t.overloaded {
		g, _ := info.Server.(*gateway)
		return nil, rejected(ctx, a.calls.refuse(g))
	}
	return next(ctx, request)
}

func (a *admission) stream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	t, ok := stream.Context().Value(permitKey{}).(*permit)
	if !ok {
		return next(server, stream)
	}
	g, _ := server.(*gateway)
	switch shared := a.streams == a.calls; {
	case shared && t.overloaded, !shared && !a.streams.tryAcquire():
		return rejected(stream.Context(), a.streams.refuse(g))
	case !shared:
		t.release()
		defer a.streams.release()
	}
	if g != nil { // another service's stream may be meant to wait
		stream = &timedStream{ServerStream: stream, timer: t.timer, timeout: a.limits.WriteTimeout}
	}
	return next(server, stream)
}

// A timedStream is canceled by timer if a message waits for its reader for too long.
type timedStream struct {
	grpc.ServerStream

	timer    *time.Timer
	timeout  time.Duration
	lastSize int
}

// SendMsg waits until the message before has been read. gRPC doesn't report the progress of that, so a large one gets more time.
func (s *timedStream) SendMsg(message any) error {
	const bytesPerTimeout = 128 << 10
	s.timer.Reset(max(s.timeout, min(s.timeout, 24*time.Hour)*time.Duration(1+s.lastSize/bytesPerTimeout))) // without an overflow
	defer s.timer.Stop()
	m, _ := message.(proto.Message)
	s.lastSize = proto.Size(m)
	return s.ServerStream.SendMsg(message)
}

// HandleRPC stops the request timer when a request arrives. Together with the
// three methods below, it implements [stats.Handler].
func (*admission) HandleRPC(ctx context.Context, event stats.RPCStats) {
	if _, ok := event.(*stats.InPayload); !ok {
		return
	}
	if t, ok := ctx.Value(permitKey{}).(*permit); ok {
		t.timer.Stop()
	}
}

func (*admission) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (*admission) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (*admission) HandleConn(context.Context, stats.ConnStats)                       {}
