package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// connect returns a Connect handler that runs the method's gRPC handler, so that both
// protocols take the same path to the grain.
func (m *method) connect(limits Limits) http.Handler {
	spec := connect.Spec{Procedure: m.path, IdempotencyLevel: connect.IdempotencyLevel(m.level)}
	serve := m.connectUnary()
	if m.streams {
		spec.StreamType, serve = connect.StreamTypeServer, m.connectStream()
	}
	server := connect.NewServer()
	server.Register(connect.Method{Spec: spec, Handler: serve})

	handlers := mux{}
	connecthttp.Mount(handlers, server, connecthttp.WithCodecs(codec("json"), codec("proto")),
		connecthttp.WithReadMaxBytes(int(limits.MaxRequestBytes)), connecthttp.WithCompressMinBytes(1<<10))
	next := handlers[m.path]
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, err := incoming(r)
		if err != nil {
			reject(w, r, err)
			return
		}
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// A mux collects the handlers that Connect mounts, by path.
type mux map[string]http.Handler

func (m mux) Handle(path string, handler http.Handler) { m[path] = handler }

func (m *method) connectUnary() connect.ServerFunc {
	unary := m.unary()
	return func(ctx context.Context, _ connect.Spec, conn connect.ServerStream) error {
		t, err := receive(ctx, conn)
		if err != nil {
			return err
		}
		ctx = grpc.NewContextWithServerTransportStream(ctx, unaryTransport{t})
		reply, err := unary(nil, ctx, func(request any) error { return t.in.decode(ctx, request) }, nil)
		if err != nil {
			return connectError(err)
		}
		return conn.Send(&decoded{reply})
	}
}

func (m *method) connectStream() connect.ServerFunc {
	stream, cache := m.stream(), newJSONCache()
	return func(ctx context.Context, _ connect.Spec, conn connect.ServerStream) error {
		t, err := receive(ctx, conn)
		if err != nil {
			return err
		}
		lines, _ := ctx.Value(linesKey{}).(*lineWriter)
		return connectError(stream(nil, &serverStream{t, grpc.NewContextWithServerTransportStream(ctx, t), lines, cache}))
	}
}

// incoming returns the context of r with the metadata and peer that gRPC would provide.
func incoming(r *http.Request) (context.Context, error) {
	md := metadata.Pairs(":authority", r.Host)
	for key, values := range r.Header {
		for _, value := range values {
			if strings.HasSuffix(key, "-Bin") {
				raw, err := connect.DecodeBinaryHeader(value)
				if err != nil {
					return nil, status.Errorf(codes.InvalidArgument, "gateway: header %s must be encoded in base64: %v", key, err)
				}
				value = string(raw)
			}
			md.Append(key, value)
		}
	}
	address, _ := netip.ParseAddrPort(r.RemoteAddr) // zero if the listener is not TCP
	caller := &peer.Peer{Addr: net.TCPAddrFromAddrPort(address)}
	if r.TLS != nil {
		caller.AuthInfo = credentials.TLSInfo{State: *r.TLS}
	}
	return peer.NewContext(metadata.NewIncomingContext(r.Context(), md), caller), nil
}

// connectError converts a status error, with its details. It returns nil if err is nil.
func connectError(err error) error {
	if err == nil {
		return nil
	}
	s, ok := status.FromError(err)
	if !ok {
		s = status.FromContextError(err)
	}
	converted := connect.NewError(connect.Code(s.Code()), s.Message())
	for _, d := range s.Proto().GetDetails() {
		if detail, err := connectproto.NewErrorDetail(d); err == nil {
			converted = converted.WithDetail(detail)
		}
	}
	return converted
}

// transport implements [grpc.ServerTransportStream] by writing metadata to the headers and
// trailers of a Connect call.
type transport struct {
	call *connect.CallInfo
	in   *encoded
	out  connect.ServerStream
}

// receive reads the request of a call.
func receive(ctx context.Context, conn connect.ServerStream) (transport, error) {
	call, _ := connect.CallInfoForServerContext(ctx)
	t := transport{call, new(encoded), conn}
	return t, conn.Receive(t.in)
}

func (t transport) Method() string                  { return t.call.Spec.Procedure }
func (t transport) SetHeader(md metadata.MD) error  { return addMetadata(t.call.ResponseHeader(), md) }
func (t transport) SetTrailer(md metadata.MD) error { return addMetadata(t.call.ResponseTrailer(), md) }

// SendHeader sends the headers at once, unless the call is unary.
func (t transport) SendHeader(md metadata.MD) error {
	return errors.Join(t.SetHeader(md), t.out.SendHeaders())
}

func addMetadata(header *connect.Header, md metadata.MD) error {
	for key, values := range md {
		for _, value := range values {
			if strings.HasSuffix(key, "-bin") {
				value = connect.EncodeBinaryHeader([]byte(value))
			}
			header.Add(key, value)
		}
	}
	return nil
}

// trailerPrefix marks the response headers that hold the trailers of a unary Connect call.
const trailerPrefix = "trailer-"

// unaryTransport sends each trailer as a plain header too, where curl and grain.js look for it.
type unaryTransport struct{ transport }

func (t unaryTransport) SetTrailer(md metadata.MD) error {
	return errors.Join(t.transport.SetTrailer(md), t.SetHeader(md))
}

// serverStream implements [grpc.ServerStream] for a Connect stream.
type serverStream struct {
	transport

	ctx   context.Context //nolint:containedctx // gRPC streams carry their context
	lines *lineWriter     // nil unless the caller reads lines
	cache *jsonCache
}

func (s *serverStream) Context() context.Context  { return s.ctx }
func (s *serverStream) SetTrailer(md metadata.MD) { _ = s.transport.SetTrailer(md) }
func (s *serverStream) RecvMsg(request any) error { return s.in.decode(s.ctx, request) }

// SendMsg spares a line the way through Connect, unless that has an error to report.
func (s *serverStream) SendMsg(reply any) error {
	if message, ok := reply.(proto.Message); ok && s.lines != nil {
		if json, err := s.cache.marshal(message); err == nil {
			return s.sendError(s.lines.send(beforeResult, json, afterResult))
		}
	}
	return s.sendError(s.out.Send(&decoded{reply}))
}

// sendError converts the error of a write to a status error, as gRPC does.
func (s *serverStream) sendError(err error) error {
	switch {
	case err == nil:
		return nil
	case s.ctx.Err() != nil:
		return screenedError{status.FromContextError(s.ctx.Err())}
	case connect.CodeOf(err) == connect.CodeInternal: // the message could not be encoded, which is worth logging
		return fmt.Errorf("%w: %w", remote.ErrReplyLost, err)
	}
	return status.Error(codes.Canceled, "gateway: the caller has stopped reading")
}
