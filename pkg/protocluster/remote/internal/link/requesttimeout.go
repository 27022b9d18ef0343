package link

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/tap"
)

// requestTimeout cancels calls to additional services whose request does not arrive in
// time. gRPC would wait forever, and an open call keeps its connection from becoming idle.
// Methods with a request stream are exempt, because their handlers decide when to read.
type requestTimeout struct {
	timeout time.Duration
	methods map[string]bool // full names; read-only once the server runs
}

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

// wrap returns a copy of desc whose handlers stop the timer when the request arrives.
func (r *requestTimeout) wrap(desc grpc.ServiceDesc) *grpc.ServiceDesc {
	desc.Methods, desc.Streams = slices.Clone(desc.Methods), slices.Clone(desc.Streams)
	for i, m := range desc.Methods {
		r.methods["/"+desc.ServiceName+"/"+m.MethodName] = true
		desc.Methods[i].Handler = func(impl any, ctx context.Context, decode func(any) error, in grpc.UnaryServerInterceptor) (any, error) {
			return m.Handler(impl, ctx, func(request any) error {
				defer stopRequestTimer(ctx)
				return decode(request)
			}, in)
		}
	}
	for i, s := range desc.Streams {
		if !s.ClientStreams {
			r.methods["/"+desc.ServiceName+"/"+s.StreamName] = true
			desc.Streams[i].Handler = func(impl any, st grpc.ServerStream) error { return s.Handler(impl, timedStream{st}) }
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
