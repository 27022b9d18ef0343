package gateway_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A cluster client, which hosts nothing, can serve the grains that members host.
func TestRegister(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{counterpb.NewCounterKind(nil)}, gateway.WithHeaders("Tenant")))
		external := counterpb.NewCounterClient(dial(t, c, server))
		for i := range 10 { // enough identities to cover both members
			id := fmt.Sprint(i)
			for n := range 3 {
				reply, err := external.Add(call(t, id), &counterpb.AddRequest{Count: 2})
				require.NoError(t, err)
				assert.Equal(t, int64(2*n+2), reply.GetTotal())
			}
			reply, err := counterpb.NewCounterGrainClient(c.Node(0).Cluster, id).Total(t.Context(), &counterpb.TotalRequest{})
			require.NoError(t, err)
			assert.Equal(t, int64(6), reply.GetTotal(), "a member should see the same counter")

			reply, err = external.Add(call(t, id), &counterpb.AddRequest{Note: "deadline"})
			require.NoError(t, err)
			assert.Equal(t, "10s", reply.GetNote())
			reply, err = external.Add(call(t, id, "tenant", "acme", "tenant", "inc", "secret", "x"), &counterpb.AddRequest{Note: "header"})
			require.NoError(t, err)
			assert.Equal(t, "acme,inc|", reply.GetNote(), "only the keys in WithHeaders should be forwarded")
		}
		ctx := metadata.AppendToOutgoingContext(t.Context(), "grain-identity-bin", "Zoë")
		_, err := external.Add(ctx, &counterpb.AddRequest{Count: 7})
		require.NoError(t, err)
		reply, err := counterpb.NewCounterGrainClient(c.Node(0).Cluster, "Zoë").Total(t.Context(), &counterpb.TotalRequest{})
		require.NoError(t, err)
		assert.Equal(t, int64(7), reply.GetTotal())
	}, testkit.WithKinds(counters()))
}

// The caller gets the same status whether the grain is local or remote.
func TestRegister_Status(t *testing.T) {
	rows := []struct {
		identity, note string
		code           codes.Code
		text           string
	}{
		{"", "status", codes.ResourceExhausted, "counter is full"},
		{"", "wrapped", codes.OutOfRange, "too many"},
		{"", "type", codes.NotFound, "there is no counter"},
		{"", "plain", codes.Unknown, "(error ID "},
		{"", "panic", codes.Internal, "(error ID "},
		{"", "hang", codes.DeadlineExceeded, ""},
		{"broken", "", codes.FailedPrecondition, "(error ID "},
		{"absent", "", codes.NotFound, "no such counter"},
	}
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer(grpc.MaxRecvMsgSize(20 << 20))
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		for _, row := range rows {
			for i := range 10 { // enough identities to cover both members
				_, err := external.Add(call(t, fmt.Sprint(row.identity, i)), &counterpb.AddRequest{Note: row.note})
				got := status.Convert(err)
				assert.Equal(t, row.code, got.Code(), "%+v: %v", row, err)
				if row.text == "(error ID " || row.text == "" {
					assert.Contains(t, got.Message(), row.text)
				} else {
					assert.Equal(t, row.text, got.Message())
				}
			}
		}
		other := 0
		for c.NodeOf(c.Node(0), cluster.Identity{Kind: "counter.Counter", Identity: fmt.Sprint(other)}) == 0 {
			other++
		}
		_, err := external.Add(call(t, fmt.Sprint(other)), &counterpb.AddRequest{Note: strings.Repeat("x", 5<<20)})
		assert.Equal(t, codes.ResourceExhausted, status.Code(err), "oversized request: %v", err)
		_, err = external.Add(call(t, fmt.Sprint(other)), &counterpb.AddRequest{Note: "long reply"})
		assert.Equal(t, codes.Internal, status.Code(err), "oversized reply: %v", err)

		ctx, cancel := context.WithCancel(call(t, fmt.Sprint(other)))
		time.AfterFunc(time.Second, cancel)
		_, err = external.Add(ctx, &counterpb.AddRequest{Note: "hang"})
		assert.Equal(t, codes.Canceled, status.Code(err))
	}, testkit.WithKinds(counters()), testkit.WithConfig(func(_ int, config *cluster.Config) *cluster.Config {
		d := *config
		d.Remote = config.Remote.With(remote.WithTypes(&missing{}))
		return &d
	}))
}

func TestRegister_UnconnectedNodeAndWrongReply(t *testing.T) {
	older := cluster.NewKind("counter.Counter", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Sender() != nil {
			ctx.Respond(&counterpb.AddRequest{})
		}
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.New()
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, node.Cluster, []cluster.Kind{counters()}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		_, err := external.Total(call(t, "1"), &counterpb.TotalRequest{})
		assert.Equal(t, codes.Unavailable, status.Code(err), "before Connect: %v", err)
		require.NoError(t, node.Connect(t.Context()))
		_, err = external.Total(call(t, "1"), &counterpb.TotalRequest{})
		assert.Equal(t, codes.Internal, status.Code(err))
		assert.ErrorContains(t, err, "replied to /counter.Counter/Total with counter.AddRequest, want counter.Count")
	}, testkit.WithKinds(older))
}

func TestRegister_NoSuchMethod(t *testing.T) {
	service := counterpb.File_counterpb_counter_proto.Services().ByName("Counter")
	older := grain.NewKind(service, func() counterpb.CounterGrain { return &counter{} },
		grain.Handlers[counterpb.CounterGrain]{"Add": grain.Unary(counterpb.CounterGrain.Add)})
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, node := range []*testkit.Node{c.Node(0), c.AddClient()} {
			server := grpc.NewServer()
			require.NoError(t, gateway.Register(server, node.Cluster, []cluster.Kind{counters()}))
			external := counterpb.NewCounterClient(dial(t, c, server))
			_, err := external.Total(call(t, "1"), &counterpb.TotalRequest{})
			assert.Equal(t, codes.Unimplemented, status.Code(err), "%v", err)
		}
	}, testkit.WithKinds(older))
}

func TestRegister_Identity(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		for _, row := range []struct {
			metadata []string
			want     string
		}{
			{nil, "set the metadata key grain-identity"},
			{[]string{"grain-identity", ""}, "set the metadata key grain-identity"},
			{[]string{"grain-identity", "1", "grain-identity", "2"}, "set the metadata key grain-identity once"},
			{[]string{"grain-identity", "1", "grain-identity-bin", "2"}, "set the metadata key grain-identity once"},
			{[]string{"grain-identity-bin", "\xff"}, "is not valid UTF-8"},
			{[]string{"grain-identity", strings.Repeat("x", 1<<20)}, "exceeds the"},
		} {
			ctx := metadata.AppendToOutgoingContext(t.Context(), row.metadata...)
			_, err := external.Total(ctx, &counterpb.TotalRequest{})
			assert.Equal(t, codes.InvalidArgument, status.Code(err))
			assert.ErrorContains(t, err, row.want)
			stream, err := external.Watch(ctx, &counterpb.WatchRequest{})
			require.NoError(t, err)
			_, err = stream.Recv()
			assert.Equal(t, codes.InvalidArgument, status.Code(err))
		}
	}, testkit.WithKinds(counters()))
}

// A server interceptor can authorize calls by method and identity.
func TestRegister_Interceptor(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		allow := func(ctx context.Context, request any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			identity, err := gateway.Identity(ctx)
			if err == nil && info.FullMethod == "/counter.Counter/Add" && identity != "mine" {
				err = status.Error(codes.PermissionDenied, "not yours")
			}
			if err != nil {
				return nil, err
			}
			return next(ctx, request)
		}
		server := grpc.NewServer(grpc.UnaryInterceptor(allow))
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		_, err := external.Add(call(t, "mine"), &counterpb.AddRequest{Count: 1})
		require.NoError(t, err)
		_, err = external.Add(call(t, "yours"), &counterpb.AddRequest{Count: 1})
		assert.Equal(t, codes.PermissionDenied, status.Code(err))
		reply, err := external.Total(call(t, "yours"), &counterpb.TotalRequest{})
		require.NoError(t, err)
		assert.Zero(t, reply.GetTotal())
	}, testkit.WithKinds(counters()))
}

func TestRegister_Streams(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{counters()}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		watch := func(id string) grpc.ServerStreamingClient[counterpb.Count] {
			stream, err := external.Watch(call(t, id), &counterpb.WatchRequest{})
			require.NoError(t, err)
			first, err := stream.Recv()
			require.NoError(t, err)
			assert.Zero(t, first.GetTotal())
			return stream
		}
		add := func(id, note string) {
			_, err := external.Add(call(t, id), &counterpb.AddRequest{Count: 1, Note: note})
			require.NoError(t, err)
		}

		stream := watch("closed")
		for n := range 40 {
			add("closed", "")
			count, err := stream.Recv()
			require.NoError(t, err)
			require.Equal(t, int64(n+1), count.GetTotal())
		}
		add("closed", "close")
		_, err := stream.Recv()
		require.NoError(t, err)
		_, err = stream.Recv()
		assert.ErrorIs(t, err, io.EOF, "the grain closed the stream")

		slow := watch("slow")
		for range 400 { // enough to overflow every buffer on the path
			add("slow", strings.Repeat("x", 8<<10))
		}
		read := 0
		for err = nil; err == nil; read++ {
			_, err = slow.Recv()
		}
		assert.Equal(t, codes.ResourceExhausted, status.Code(err), "%v", err)
		assert.Greater(t, read, 64, "buffered messages should arrive before the error")

		on := c.NodeOf(c.Node(0), cluster.Identity{Kind: "counter.Counter", Identity: "moved"})
		moved := watch("moved")
		c.Leave(on)
		_, err = moved.Recv()
		assert.Equal(t, codes.Unavailable, status.Code(err), "%v", err)
	}, testkit.WithKinds(counters()))
}

func TestRegister_InvalidArguments(t *testing.T) {
	node := cluster.New(actor.NewSystem(), nil)
	upload := cluster.Kind{Name: "x", Service: grpc_reflection_v1.File_grpc_reflection_v1_reflection_proto.Services().Get(0)}
	slash := counters()
	slash.Name = "a/b"
	for _, row := range []struct {
		kinds []cluster.Kind
		opts  []gateway.Option
		want  string
	}{
		{nil, nil, "none of the 0 kinds has a service"},
		{[]cluster.Kind{cluster.NewKind("user", nil)}, nil, "none of the 1 kinds has a service"},
		{[]cluster.Kind{counters(), counters()}, nil, "service counter.Counter is already registered"},
		{[]cluster.Kind{counters(), upload}, nil, "ServerReflectionInfo uses client streaming"},
		{[]cluster.Kind{slash}, nil, "contains a slash"},
		{[]cluster.Kind{counters()}, []gateway.Option{gateway.WithHeaders("")}, "empty key"},
		{[]cluster.Kind{counters()}, []gateway.Option{gateway.WithHeaders("Protocluster-reader")}, "reserved for the library"},
		{[]cluster.Kind{counters()}, []gateway.Option{gateway.WithHeaders("trace-bin")}, "binary metadata"},
	} {
		server := grpc.NewServer()
		assert.ErrorContains(t, gateway.Register(server, node, row.kinds, row.opts...), row.want)
		assert.Empty(t, server.GetServiceInfo())
	}
	assert.ErrorContains(t, gateway.Register(grpc.NewServer(), nil, nil), "nil server or node")
	assert.ErrorContains(t, gateway.Register(nil, node, nil), "nil server or node")
	server := grpc.NewServer()
	require.NoError(t, gateway.Register(server, node, []cluster.Kind{cluster.NewKind("user", nil), counters()}))
	assert.ErrorContains(t, gateway.Register(server, node, []cluster.Kind{counters()}), "already")
}

// Tools can discover the services through gRPC reflection.
func TestRegister_Reflection(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		reflection.Register(server)
		stream, err := grpc_reflection_v1.NewServerReflectionClient(dial(t, c, server)).ServerReflectionInfo(call(t, "none"))
		require.NoError(t, err)
		require.NoError(t, stream.Send(&grpc_reflection_v1.ServerReflectionRequest{
			MessageRequest: &grpc_reflection_v1.ServerReflectionRequest_ListServices{},
		}))
		reply, err := stream.Recv()
		require.NoError(t, err)
		var names []string
		for _, s := range reply.GetListServicesResponse().GetService() {
			names = append(names, s.GetName())
		}
		assert.Contains(t, names, "counter.Counter")
		require.NoError(t, stream.Send(&grpc_reflection_v1.ServerReflectionRequest{
			MessageRequest: &grpc_reflection_v1.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: "counter.Counter"},
		}))
		reply, err = stream.Recv()
		require.NoError(t, err)
		assert.Len(t, reply.GetFileDescriptorResponse().GetFileDescriptorProto(), 1)
	}, testkit.WithKinds(counters()))
}

func TestRegisterHealth(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.New()
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, node.Cluster, []cluster.Kind{counters()}))
		gateway.RegisterHealth(server, node.Cluster)
		health := grpc_health_v1.NewHealthClient(dial(t, c, server))
		watch, err := health.Watch(call(t, "none"), &grpc_health_v1.HealthCheckRequest{Service: "counter.Counter"})
		require.NoError(t, err)
		expect := func(want grpc_health_v1.HealthCheckResponse_ServingStatus) {
			changed, err := watch.Recv()
			require.NoError(t, err)
			assert.Equal(t, want, changed.GetStatus())
			for _, service := range []string{"", "counter.Counter"} {
				now, err := health.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: service})
				require.NoError(t, err)
				assert.Equal(t, want, now.GetStatus())
			}
			all, err := health.List(t.Context(), &grpc_health_v1.HealthListRequest{})
			require.NoError(t, err)
			assert.Len(t, all.GetStatuses(), 3)
			assert.Equal(t, want, all.GetStatuses()["counter.Counter"].GetStatus())
		}
		expect(grpc_health_v1.HealthCheckResponse_NOT_SERVING)
		require.NoError(t, node.Connect(t.Context()))
		expect(grpc_health_v1.HealthCheckResponse_SERVING)
		require.NoError(t, node.Leave(t.Context()))
		expect(grpc_health_v1.HealthCheckResponse_NOT_SERVING)

		_, err = health.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: "nobody"})
		assert.Equal(t, codes.NotFound, status.Code(err))
		unknown, err := health.Watch(call(t, "none"), &grpc_health_v1.HealthCheckRequest{Service: "nobody"})
		require.NoError(t, err)
		changed, err := unknown.Recv()
		require.NoError(t, err)
		assert.Equal(t, grpc_health_v1.HealthCheckResponse_SERVICE_UNKNOWN, changed.GetStatus())
	}, testkit.WithKinds(counters()))
}
