package link

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/tap"
)

// A requestTimeout protects the additional gRPC services on a node's port from a caller that begins a call, and never sends its request.
// gRPC would wait forever, and the open call would keep the connection from being closed as idle. It works in two places:
//
//  1. gRPC calls start when a call begins. That starts a timer, which will cancel the call, and stores it in the call's context.
//  2. The service's handlers, which wrap has modified, stop that timer once they have read the request.
//
// A method that takes a stream of requests is exempt, because its handler decides when to read.
type requestTimeout struct {
	timeout time.Duration
	methods map[string]bool // the full names of the methods that have the timeout; read-only once the server runs
}

// requestTimerKey is the context key for a call's *time.Timer.
type requestTimerKey struct{}

// start is a [tap.ServerInHandle] that starts a call's timer.
func (r *requestTimeout) start(ctx context.Context, info *tap.Info) (context.Context, error) {
	if !r.methods[info.FullMethodName] {
		return ctx, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(r.timeout, cancel)
	context.AfterFunc(ctx, func() { timer.Stop() })
	return context.WithValue(ctx, requestTimerKey{}, timer), nil
}

func stopRequestTimer(ctx context.Context) {
	if timer, ok := ctx.Value(requestTimerKey{}).(*time.Timer); ok {
		timer.Stop()
	}
}

// wrap applies the timeout to the methods of a service. It returns a copy of desc whose handlers stop the timer when the request arrives.
func (r *requestTimeout) wrap(desc grpc.ServiceDesc) *grpc.ServiceDesc {
	// A unary handler reads its request by calling decode.
	desc.Methods = slices.Clone(desc.Methods)
	for i, method := range desc.Methods {
		r.methods["/"+desc.ServiceName+"/"+method.MethodName] = true
		desc.Methods[i].Handler = func(impl any, ctx context.Context, decode func(any) error, in grpc.UnaryServerInterceptor) (any, error) {
			decodeAndStop := func(request any) error {
				defer stopRequestTimer(ctx)
				return decode(request)
			}
			return method.Handler(impl, ctx, decodeAndStop, in)
		}
	}

	// A handler with one request and a stream of replies reads its request by calling RecvMsg.
	desc.Streams = slices.Clone(desc.Streams)
	for i, method := range desc.Streams {
		if !method.ClientStreams {
			r.methods["/"+desc.ServiceName+"/"+method.StreamName] = true
			desc.Streams[i].Handler = func(impl any, st grpc.ServerStream) error { return method.Handler(impl, timedStream{st}) }
		}
	}
	return &desc
}

// timedStream stops its call's timer when the request arrives.
type timedStream struct{ grpc.ServerStream }

func (s timedStream) RecvMsg(request any) error {
	defer stopRequestTimer(s.Context())
	return s.ServerStream.RecvMsg(request)
}
