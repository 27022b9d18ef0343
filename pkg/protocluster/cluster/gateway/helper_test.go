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

// counter does what the note of a request asks for.
type counter struct {
	total    int64
	watchers []*grain.Stream[*counterpb.Count]
}

func (c *counter) OnStart(ctx grain.Context) error {
	switch id := ctx.Identity().Identity; {
	case strings.HasPrefix(id, "broken"):
		return errors.New("its disk is full")
	case strings.HasPrefix(id, "absent"):
		return status.Error(codes.NotFound, "no such counter")
	}
	return nil
}

// missing is an error with a code.
type missing struct{ What string }

func (m *missing) Error() string { return "there is no " + m.What }

func (m *missing) GRPCStatus() *status.Status { return status.New(codes.NotFound, m.Error()) }

func (c *counter) Add(ctx grain.Context, r *counterpb.AddRequest) (*counterpb.Count, error) {
	c.total += r.GetCount()
	reply := &counterpb.Count{Total: c.total, Note: r.GetNote()}
	switch r.GetNote() {
	case "status":
		return nil, status.Error(codes.ResourceExhausted, "it is full")
	case "wrapped":
		return nil, fmt.Errorf("adding: %w", status.Error(codes.OutOfRange, "too many"))
	case "type":
		return nil, &missing{"counter"}
	case "plain":
		return nil, errors.New("it jams")
	case "downstream":
		return nil, fmt.Errorf("calling another grain: %w: %w", cluster.ErrClosed, actor.ErrNotDelivered)
	case "panic":
		panic("a wheel came off")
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

// dial has server serve on a host of c's network, and connects to it from another.
func dial(t *testing.T, c *testkit.Cluster, server *grpc.Server) *grpc.ClientConn {
	t.Helper()
	listener, err := c.Network.Host("gateway").Listen(t.Context(), ":0")
	require.NoError(t, err)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	conn, err := grpc.NewClient("passthrough:///"+listener.Addr().String(), grpc.WithContextDialer(c.Network.Host("outside").Dial),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, conn.Close())
		server.Stop()
		require.NoError(t, <-served)
	})
	return conn
}

// call is the context of a call of one counter.
func call(t *testing.T, identity string, metadataToo ...string) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	t.Cleanup(cancel)
	return metadata.AppendToOutgoingContext(ctx, append(metadataToo, "grain-identity", identity)...)
}
