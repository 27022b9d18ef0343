package remote_test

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
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withHealth runs f with a connection to a node that serves gRPC's health service.
func withHealth(t *testing.T, f func(t *testing.T, server *health.Server, conn *grpc.ClientConn)) {
	t.Helper()
	bubble(t, func(t *testing.T, n *testkit.Network) {
		server := health.NewServer()
		b := start(t, on(n, "b", remote.WithService(&healthpb.Health_ServiceDesc, server)))
		conn, err := start(t, on(n, "a")).Dial(b.Address())
		require.NoError(t, err)
		defer conn.Close()
		f(t, server, conn)
	})
}

func TestListener_EndsCallWithoutRequest(t *testing.T) {
	for _, method := range []string{healthpb.Health_Check_FullMethodName, healthpb.Health_Watch_FullMethodName} {
		withHealth(t, func(t *testing.T, _ *health.Server, conn *grpc.ClientConn) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			began := time.Now()
			st, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, method)
			require.NoError(t, err)
			assert.Equal(t, codes.Canceled, status.Code(st.RecvMsg(new(healthpb.HealthCheckResponse))), method)
			assert.InDelta(t, 60, time.Since(began).Seconds(), 1, method)

			testkit.Advance(2 * time.Minute)
			assert.Equal(t, connectivity.Idle, conn.GetState(), "the server must close the idle connection")
		})
	}
}

func TestListener_KeepsLongCallWithRequest(t *testing.T) {
	withHealth(t, func(t *testing.T, server *health.Server, conn *grpc.ClientConn) {
		watch, err := healthpb.NewHealthClient(conn).Watch(t.Context(), &healthpb.HealthCheckRequest{})
		require.NoError(t, err)
		_, err = watch.Recv()
		require.NoError(t, err)
		testkit.Advance(5 * time.Minute)
		server.Shutdown()
		got, err := watch.Recv()
		require.NoError(t, err)
		assert.Equal(t, healthpb.HealthCheckResponse_NOT_SERVING, got.GetStatus())
	})
}

func TestListener_LimitsHeadersAndCalls(t *testing.T) {
	withHealth(t, func(t *testing.T, _ *health.Server, conn *grpc.ClientConn) {
		client := healthpb.NewHealthClient(conn)
		_, err := client.Check(t.Context(), &healthpb.HealthCheckRequest{})
		require.NoError(t, err)
		_, err = client.Check(metadata.AppendToOutgoingContext(t.Context(), "k", strings.Repeat("x", 32<<10)), &healthpb.HealthCheckRequest{})
		assert.ErrorContains(t, err, "header list size")

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		open := 0
		for ; open < 2000; open++ {
			if _, err := client.Watch(ctx, &healthpb.HealthCheckRequest{}); err != nil {
				break
			}
		}
		assert.InDelta(t, 1000, open, 20)
	})
}
