package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// failingCounter is a counter whose Add returns the error of a function.
type failingCounter struct {
	counterpb.CounterGrain
	fail func(grain.Context) error
}

func (c *failingCounter) Add(ctx grain.Context, _ *counterpb.AddRequest) (*counterpb.Count, error) {
	return nil, c.fail(ctx)
}

func failingCounters(fail func(grain.Context) error) cluster.Kind {
	return counterpb.NewCounterKind(func() counterpb.CounterGrain { return &failingCounter{&counter{}, fail} })
}

// addThroughGateway returns the status of a call of Add that has no deadline.
func addThroughGateway(t *testing.T, c *testkit.Cluster, identity string) *status.Status {
	t.Helper()
	server := grpc.NewServer()
	require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{counters()}))
	_, err := counterpb.NewCounterClient(dial(t, c, server)).Add(context.WithoutCancel(call(t, identity)), &counterpb.AddRequest{})
	return status.Convert(err)
}

func TestPassedOn_TimeoutGetsNoAdvice(t *testing.T) {
	kind := failingCounters(func(grain.Context) error { return fmt.Errorf("payment provider: %w", context.DeadlineExceeded) })
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := addThroughGateway(t, c, "1")
		assert.Equal(t, codes.DeadlineExceeded, s.Code())
		assert.NotContains(t, s.Message(), gateway.TimeoutAdvice)
	}, testkit.WithKinds(kind))
}

func TestTimeout_WithoutAHostGetsNoAdvice(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := addThroughGateway(t, c, "1")
		assert.Equal(t, codes.DeadlineExceeded, s.Code())
		assert.NotContains(t, s.Message(), gateway.TimeoutAdvice)
	})
}

// Counter n calls counter n-1, and counter 1 calls a method that doesn't exist.
func TestPassedOn_NoMethodIsAnOrdinaryError(t *testing.T) {
	var node *cluster.Cluster
	invoke := func(ctx context.Context, n int) error {
		method := grain.Method{Name: "Add"}
		if n == 0 {
			method.Name = "Reset"
		}
		_, err := grain.Call[*counterpb.Count](ctx, grain.NewClient(node, counters().Name, strconv.Itoa(n)), method, &counterpb.AddRequest{})
		return err
	}
	kind := failingCounters(func(ctx grain.Context) error {
		n, _ := strconv.Atoi(ctx.Identity().Identity)
		if n == 1 {
			return errors.Join(io.EOF, invoke(ctx, 0))
		}
		return invoke(ctx, n-1)
	})

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, node = range []*cluster.Cluster{c.Node(0).Cluster, c.AddClient().Cluster} {
			require.ErrorIs(t, invoke(t.Context(), 0), grain.ErrNoMethod)
			for n := 1; n <= 3; n++ {
				err := invoke(t.Context(), n)
				require.ErrorIs(t, err, io.EOF, "the other causes remain")
				require.NotErrorIs(t, err, grain.ErrNoMethod)
				assert.Contains(t, err.Error(), `has no method "Reset"`)
				assert.NotContains(t, err.Error(), "received")
			}
		}
		assert.Equal(t, codes.Unknown, addThroughGateway(t, c, "1").Code())
	}, testkit.WithKinds(kind))
}
