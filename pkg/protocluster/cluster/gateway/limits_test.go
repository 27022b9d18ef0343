package gateway_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withLimits runs test with a connection to a gateway that enforces limits.
func withLimits(t *testing.T, limits gateway.Limits, test func(t *testing.T, conn *grpc.ClientConn)) {
	t.Helper()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer(limits.ServerOptions()...)
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		test(t, dial(t, c, server))
	}, testkit.WithKinds(counters()))
}

func TestLimits_RequestTimeout(t *testing.T) {
	withLimits(t, gateway.Limits{}, func(t *testing.T, conn *grpc.ClientConn) {
		ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(t.Context(), "grain-identity", "1"), time.Hour)
		defer cancel()
		client := counterpb.NewCounterClient(conn)
		watch, err := client.Watch(ctx, &counterpb.WatchRequest{})
		require.NoError(t, err)
		for _, method := range []string{"/counter.Counter/Add", "/counter.Counter/Watch"} {
			start := time.Now()
			stalled, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, method)
			require.NoError(t, err)
			assert.Equal(t, codes.Canceled, status.Code(stalled.RecvMsg(new(counterpb.Count))), method)
			assert.Equal(t, 10*time.Second, time.Since(start).Round(time.Second), method)
		}
		_, err = client.Add(ctx, &counterpb.AddRequest{Count: 1})
		require.NoError(t, err)
		for range 2 {
			_, err = watch.Recv()
			require.NoError(t, err, "the timeout must not apply to a stream that has sent its request")
		}
	})
}

func TestLimits_MaxCalls(t *testing.T) {
	withLimits(t, gateway.Limits{MaxCalls: 1}, func(t *testing.T, conn *grpc.ClientConn) {
		client := counterpb.NewCounterClient(conn)
		ctx, cancel := context.WithCancel(call(t, "1"))
		defer cancel()
		_, err := client.Watch(ctx, &counterpb.WatchRequest{})
		require.NoError(t, err)
		var trailer metadata.MD
		_, err = client.Add(call(t, "1"), &counterpb.AddRequest{Count: 1}, grpc.Trailer(&trailer))
		assert.Equal(t, codes.Unavailable, status.Code(err))
		assert.True(t, gateway.NotExecuted(trailer))
		cancel()
		testkit.Advance(time.Second)
		count, err := client.Add(call(t, "1"), &counterpb.AddRequest{Count: 1})
		require.NoError(t, err)
		assert.Equal(t, int64(1), count.GetTotal())
	})
}

func TestLimits_HeadersAndIdleTimeout(t *testing.T) {
	withLimits(t, gateway.Limits{}, func(t *testing.T, conn *grpc.ClientConn) {
		client := counterpb.NewCounterClient(conn)
		_, err := client.Total(call(t, "1"), &counterpb.TotalRequest{})
		require.NoError(t, err)
		_, err = client.Total(call(t, "1", "padding", strings.Repeat("x", 17<<10)), &counterpb.TotalRequest{})
		require.ErrorContains(t, err, "header list size")
		testkit.Advance(6 * time.Minute)
		assert.Equal(t, connectivity.Idle, conn.GetState())
	})
}

func TestLimits_AllowKeepalivePings(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer(gateway.Limits{}.ServerOptions()...)
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		conn := dial(t, c, server, grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, PermitWithoutStream: true}))
		conn.Connect()
		testkit.Advance(time.Minute)
		assert.Equal(t, connectivity.Ready, conn.GetState(), "without a call")

		client := counterpb.NewCounterClient(conn)
		watch, err := client.Watch(metadata.AppendToOutgoingContext(t.Context(), "grain-identity", "1"), &counterpb.WatchRequest{})
		require.NoError(t, err)
		testkit.Advance(time.Minute)
		_, err = client.Add(call(t, "1"), &counterpb.AddRequest{Count: 1})
		require.NoError(t, err)
		for range 2 {
			_, err = watch.Recv()
			require.NoError(t, err, "with a quiet stream")
		}
	}, testkit.WithKinds(counters()))
}
