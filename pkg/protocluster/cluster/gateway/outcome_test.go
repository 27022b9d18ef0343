package gateway_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestNotExecuted(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.New()
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, node.Cluster, []cluster.Kind{counters()}))
		client := counterpb.NewCounterClient(dial(t, c, server))
		check := func(name, identity, note string, code codes.Code, notExecuted bool) {
			t.Helper()
			var trailer metadata.MD
			_, err := client.Add(call(t, identity), &counterpb.AddRequest{Note: note}, grpc.Trailer(&trailer))
			assert.Equal(t, code, status.Code(err), "%s: %v", name, err)
			assert.Equal(t, notExecuted, gateway.NotExecuted(trailer), "%s: %v", name, err)
		}
		check("node not connected", "1", "", codes.Unavailable, true)
		watch, err := client.Watch(call(t, "1"), &counterpb.WatchRequest{})
		require.NoError(t, err)
		_, err = watch.Recv()
		assert.True(t, gateway.NotExecuted(watch.Trailer()), "stream before the node connects: %v", err)

		require.NoError(t, node.Connect(t.Context()))
		check("no identity", "", "", codes.InvalidArgument, true)
		check("activation fails", "broken", "", codes.FailedPrecondition, true)
		check("method fails", "1", "plain", codes.Unknown, false)
		check("method propagates a delivery failure", "1", "downstream", codes.Unknown, false)
		check("method panics", "1", "panic", codes.Internal, false)
		time.AfterFunc(time.Second, func() { _ = node.Close() })
		check("node closes during the call", "1", "hang", codes.Unknown, false)
	}, testkit.WithKinds(counters()))
}

func TestNotExecuted_ConnectionBreaksDuringCall(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.Node(0).Cluster, []cluster.Kind{counters()}))
		client := counterpb.NewCounterClient(dial(t, c, server))
		time.AfterFunc(time.Second, server.Stop)
		var trailer metadata.MD
		_, err := client.Add(call(t, "1"), &counterpb.AddRequest{Note: "hang"}, grpc.Trailer(&trailer))
		assert.Equal(t, codes.Unavailable, status.Code(err))
		assert.False(t, gateway.NotExecuted(trailer))
	}, testkit.WithKinds(counters()))
}
