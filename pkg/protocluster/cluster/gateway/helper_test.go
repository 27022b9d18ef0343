package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// counter is a grain whose behavior is selected by the Note field of the request.
type counter struct {
	total    int64
	watchers []*grain.Stream[*counterpb.Count]
}

func (c *counter) OnStart(ctx grain.Context) error {
	switch id := ctx.Identity().Identity; {
	case strings.HasPrefix(id, "broken"):
		return errors.New("disk is full")
	case strings.HasPrefix(id, "absent"):
		return status.Error(codes.NotFound, "no such counter")
	}
	return nil
}

// missing is an error type with a gRPC status.
type missing struct{ What string }

func (m *missing) Error() string { return "there is no " + m.What }

func (m *missing) GRPCStatus() *status.Status { return status.New(codes.NotFound, m.Error()) }

func (c *counter) Add(ctx grain.Context, r *counterpb.AddRequest) (*counterpb.Count, error) {
	c.total += r.GetCount()
	reply := &counterpb.Count{Total: c.total, Note: r.GetNote()}
	switch r.GetNote() {
	case "status":
		return nil, status.Error(codes.ResourceExhausted, "counter is full")
	case "wrapped":
		return nil, fmt.Errorf("adding: %w", status.Error(codes.OutOfRange, "too many"))
	case "type":
		return nil, &missing{"counter"}
	case "plain":
		return nil, errors.New("plain error")
	case "downstream":
		return nil, fmt.Errorf("calling another grain: %w: %w", cluster.ErrClosed, actor.ErrNotDelivered)
	case "panic":
		panic("test panic")
	case "hang":
		return nil, grain.ErrLater
	case "long reply":
		reply.Note = strings.Repeat("x", 5<<20)
	case "deadline":
		until, _ := ctx.Deadline()
		reply.Note = time.Until(until).Round(time.Second).String()
	case "header":
		reply.Note = ctx.Header("Tenant") + "|" + ctx.Header("secret")
	}
	watchers := c.watchers[:0]
	for _, w := range c.watchers {
		if w.Send(reply) == nil {
			watchers = append(watchers, w)
		}
	}
	if c.watchers = watchers; r.GetNote() == "close" {
		for _, w := range c.watchers {
			w.Close(nil)
		}
	}
	return reply, nil
}

func (c *counter) Total(grain.Context, *counterpb.TotalRequest) (*counterpb.Count, error) {
	return &counterpb.Count{Total: c.total}, nil
}

func (c *counter) Watch(_ grain.Context, _ *counterpb.WatchRequest, stream *grain.Stream[*counterpb.Count]) error {
	c.watchers = append(c.watchers, stream)
	return stream.Send(&counterpb.Count{Total: c.total})
}

func counters() cluster.Kind {
	return counterpb.NewCounterKind(func() counterpb.CounterGrain { return &counter{} })
}

// dial serves server on c's simulated network and connects to it from another host.
func dial(t *testing.T, c *testkit.Cluster, server *grpc.Server, opts ...grpc.DialOption) *grpc.ClientConn {
	t.Helper()
	listener, err := c.Network.Host("gateway").Listen(t.Context(), ":0")
	require.NoError(t, err)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	opts = append(opts, grpc.WithContextDialer(c.Network.Host("outside").Dial), grpc.WithTransportCredentials(insecure.NewCredentials()))
	conn, err := grpc.NewClient("passthrough:///"+listener.Addr().String(), opts...)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, conn.Close())
		server.Stop()
		require.NoError(t, <-served)
	})
	return conn
}

// call returns a context for calling the counter with the given identity.
func call(t *testing.T, identity string, pairs ...string) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	t.Cleanup(cancel)
	return metadata.AppendToOutgoingContext(ctx, append(pairs, "grain-identity", identity)...)
}
