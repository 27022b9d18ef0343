package gateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// Metadata keys that name the grain to call.
const (
	identityKey       = "grain-identity"
	binaryIdentityKey = "grain-identity-bin"
)

// resumeKey is the metadata key with which a caller asks the gateway to reopen an
// interrupted stream. The gateway waits for resumeDelay before it does so.
const (
	resumeKey   = "grain-resume"
	resumeDelay = 100 * time.Millisecond
)

// method forwards the calls of one service method.
type method struct {
	*gateway
	grain.Method

	kind    string
	path    string // full gRPC method name, as it is now; interceptors see it whichever name the caller uses
	streams bool
	level   descriptorpb.MethodOptions_IdempotencyLevel
	request protoreflect.MessageType
	reply   protoreflect.MessageType
}

func (g *gateway) method(k cluster.Kind, m protoreflect.MethodDescriptor) (*method, error) {
	if m.IsStreamingClient() {
		return nil, fmt.Errorf("gateway: %s uses client streaming, which grains do not support; use a unary request "+
			"and call the method once per message", m.FullName())
	}
	request, err := typeOf(m, m.Input())
	if err != nil {
		return nil, err
	}
	reply, err := typeOf(m, m.Output())
	if err != nil {
		return nil, err
	}
	options, _ := m.Options().(*descriptorpb.MethodOptions)
	return &method{
		gateway:    g,
		Name:       grainoptions.Method(m),
		Idempotent: options.GetIdempotencyLevel() != descriptorpb.MethodOptions_IDEMPOTENCY_UNKNOWN,
		kind:       k.Name, path: fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name()), streams: m.IsStreamingServer(),
		request: request, reply: reply, level: options.GetIdempotencyLevel(),
	}, nil
}

// typeOf returns the registered Go type of a message used by m. The node needs the type
// to decode the message.
func typeOf(m protoreflect.MethodDescriptor, message protoreflect.MessageDescriptor) (protoreflect.MessageType, error) {
	t, err := protoregistry.GlobalTypes.FindMessageByName(message.FullName())
	if err != nil {
		return nil, fmt.Errorf("gateway: %s uses %s, which has no registered Go type; import its generated package: %w",
			m.FullName(), message.FullName(), err)
	}
	return t, nil
}

// unary returns the gRPC handler for a unary method.
func (m *method) unary() grpc.MethodHandler {
	call, info := grpc.UnaryHandler(m.call), &grpc.UnaryServerInfo{FullMethod: m.path}
	for _, intercept := range slices.Backward(m.unaryInterceptors) {
		next := call
		call = func(ctx context.Context, request any) (any, error) { return intercept(ctx, request, info, next) }
	}
	if chain := call; len(m.unaryInterceptors) > 0 {
		call = func(ctx context.Context, request any) (reply any, err error) {
			defer m.recoverAs(ctx, "an interceptor failed", &err)
			reply, err = chain(ctx, request)
			return reply, m.screen(ctx, err)
		}
	}
	return func(server any, ctx context.Context, decode func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
		request := m.request.New().Interface()
		if err := decode(request); err != nil {
			return nil, err
		}
		if interceptor == nil {
			return call(ctx, request)
		}
		return interceptor(ctx, request, &grpc.UnaryServerInfo{Server: server, FullMethod: m.path}, call)
	}
}

func (m *method) call(ctx context.Context, request any) (any, error) {
	client, headers, err := m.client(ctx)
	if err != nil {
		return nil, rejected(ctx, err)
	}
	key, err := m.keyOptions(ctx)
	if err != nil {
		return nil, rejected(ctx, err)
	}
	reply, err := grain.Call[proto.Message](ctx, client, m.Method, request, append(headers, key...)...)
	if err != nil {
		return nil, m.failed(ctx, err)
	}
	return reply, m.check(reply)
}

// stream returns the gRPC handler for a streaming method.
func (m *method) stream() grpc.StreamHandler {
	call, info := grpc.StreamHandler(m.relay), &grpc.StreamServerInfo{FullMethod: m.path, IsServerStream: true}
	for _, intercept := range slices.Backward(m.streamInterceptors) {
		next := call
		call = func(server any, caller grpc.ServerStream) error { return intercept(server, caller, info, next) }
	}
	return func(server any, caller grpc.ServerStream) (err error) {
		defer m.recoverAs(caller.Context(), "an interceptor failed", &err)
		return m.screen(caller.Context(), call(server, caller))
	}
}

// relay serves a streaming call.
func (m *method) relay(_ any, caller grpc.ServerStream) error {
	request := m.request.New().Interface()
	if err := caller.RecvMsg(request); err != nil {
		return err
	}
	ctx := caller.Context()
	if t, overHTTP := grpc.ServerTransportStreamFromContext(ctx).(transport); overHTTP {
		t.in.release()
	}
	client, headers, err := m.client(ctx)
	if err != nil {
		return rejected(ctx, err)
	}
	open := &inspect.Of(m.node).Gateways.Streams
	open.Add(1)
	defer open.Add(-1)
	if asked(ctx, heartbeatKey) {
		var stop func()
		caller, stop = withHeartbeats(caller, m.reply.New().Interface())
		defer stop()
	}
	return m.whileAllowed(ctx, func(ctx context.Context) error { return m.copyStream(ctx, caller, client, request, headers) })
}

// copyStream copies a grain's stream to the caller. It reads from the grain only as fast as the
// caller reads, so backpressure reaches the grain.
func (m *method) copyStream(
	ctx context.Context, caller grpc.ServerStream, client grain.Client, request proto.Message, headers []cluster.CallOption,
) error {
	resume := asked(ctx, resumeKey)
	called := m.Method
	called.Idempotent = called.Idempotent || resume
	var kept []byte
	if resume {
		kept, resume = m.kept.keep(request) // without room, the caller gets the interruption
		defer m.kept.release(kept)
	}
	for reopened := false; ; reopened = true {
		var ended error
		for message, err := range grain.Read[proto.Message](ctx, client, called, request, headers...) {
			if ended = cmp.Or(err, ctx.Err()); ended != nil { // a buffered message must not outlast the caller's access
				break
			}
			if err := m.check(message); err != nil {
				return err
			}
			if err := caller.SendMsg(message); err != nil {
				return err
			}
		}
		switch {
		case ended == nil:
			return nil
		case resume && resumable(ended):
			var err error
			if request, err = m.requestAgain(ctx, kept); err != nil {
				return err
			}
		case reopened: // the method has run, whatever happened to this attempt
			return m.statusOf(ctx, ended)
		default:
			return m.failed(ctx, ended)
		}
	}
}

// requestAgain waits until a stream may be reopened, and decodes the request that was kept for that.
func (m *method) requestAgain(ctx context.Context, kept []byte) (proto.Message, error) {
	select {
	case <-time.After(resumeDelay):
		request := m.request.New().Interface()
		return request, proto.Unmarshal(kept, request)
	case <-ctx.Done():
		return nil, screenedError{status.FromContextError(ctx.Err())}
	}
}

// asked reports whether the call's metadata sets key to "true".
func asked(ctx context.Context, key string) bool {
	return slices.Contains(metadata.ValueFromIncomingContext(ctx, key), "true")
}

// resumable reports whether a stream ended because its grain moved, stopped or was lost.
func resumable(err error) bool {
	return interrupted(err) && codeOf(err) == codes.Unavailable
}

// check returns an error if reply has the wrong type, which the caller would silently
// misdecode.
func (m *method) check(reply proto.Message) error {
	if got, want := reply.ProtoReflect().Descriptor().FullName(), m.reply.Descriptor().FullName(); got != want {
		return screenedf(codes.Internal, "gateway: kind %q replied to %s with %s, want %s; its member has a "+
			"different version of the service", m.kind, m.path, got, want)
	}
	return nil
}

// client returns a client for the grain named in the call's metadata, and the options
// that forward its headers. It fails unless the caller may call that grain.
func (m *method) client(ctx context.Context) (grain.Client, []cluster.CallOption, error) {
	identity, err := Identity(ctx)
	if err == nil {
		err = m.authorize(ctx, cluster.Identity{Kind: m.kind, Identity: identity}, m.Name)
	}
	if err != nil {
		return grain.Client{}, nil, err
	}
	var headers []cluster.CallOption
	for _, key := range m.headers {
		values := metadata.ValueFromIncomingContext(ctx, key)
		if len(values) == 0 {
			continue
		}
		value := strings.Join(values, ",")
		if !utf8.ValidString(value) {
			return grain.Client{}, nil, status.Errorf(codes.InvalidArgument, "gateway: metadata %s is not valid UTF-8", key)
		}
		headers = append(headers, cluster.WithHeader(key, value))
	}
	return grain.NewClient(m.node, m.kind, identity), headers, nil
}

// Identity returns the identity of the grain being called, without its kind, from the
// incoming metadata in ctx. It is intended for interceptors that authorize calls. The
// error is an InvalidArgument status that can be returned to the caller.
func Identity(ctx context.Context) (string, error) {
	given := metadata.ValueFromIncomingContext(ctx, identityKey)
	given = slices.Concat(given, metadata.ValueFromIncomingContext(ctx, binaryIdentityKey))
	switch {
	case len(given) == 0 || len(given) == 1 && given[0] == "":
		return "", status.Errorf(codes.InvalidArgument, "gateway: missing grain identity; set the metadata key %s "+
			"(an HTTP header; with curl or grpcurl, -H '%s: 42')", identityKey, identityKey)
	case len(given) > 1:
		return "", status.Errorf(codes.InvalidArgument, "gateway: the call names %d identities; set the metadata key %s once",
			len(given), identityKey)
	case !utf8.ValidString(given[0]):
		return "", status.Errorf(codes.InvalidArgument, "gateway: identity %.100q is not valid UTF-8", given[0])
	}
	return given[0], nil
}
