package gateway_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// serveAdd runs f with an external client of a counter whose Add method is handle.
func serveAdd(t *testing.T, handle func(ctx actor.Context) any, f func(t *testing.T, external counterpb.CounterClient),
	opts ...actor.PropsOption,
) {
	t.Helper()
	kind := counterpb.NewCounterKind(nil)
	kind.Props = actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Method() == "Add" {
			ctx.Respond(handle(ctx))
		}
	}, opts...)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{kind}))
		f(t, counterpb.NewCounterClient(dial(t, c, server)))
	}, testkit.WithKinds(kind))
}

func TestIdempotencyKey(t *testing.T) {
	serveAdd(t, func(ctx actor.Context) any {
		if key := ctx.Header(grains.Key); key != "reused" {
			return &counterpb.Count{Note: key}
		}
		return cluster.ErrKeyReused
	}, func(t *testing.T, external counterpb.CounterClient) {
		reply, err := external.Add(call(t, "1", "Idempotency-Key", "order 7"), &counterpb.AddRequest{})
		require.NoError(t, err)
		assert.Equal(t, "order 7", reply.GetNote())
		const key = "idempotency-key"
		for _, pairs := range [][]string{{key, "reused"}, {key, ""}, {key, "a", key, "b"}} {
			_, err = external.Add(call(t, "1", pairs...), &counterpb.AddRequest{})
			assert.Equal(t, codes.InvalidArgument, status.Code(err), "%q: %v", pairs, err)
		}
	}, actor.WithValue(grains.Deduplicates{}, true))
}

func TestIdempotencyKey_IsRefusedIfTheKindWouldIgnoreIt(t *testing.T) {
	serveAdd(t, func(ctx actor.Context) any {
		assert.Equal(t, grains.AutomaticKey+"7", ctx.Header(grains.Key))
		return &counterpb.Count{}
	}, func(t *testing.T, external counterpb.CounterClient) {
		_, err := external.Add(call(t, "1", "Idempotency-Key", "order 7"), &counterpb.AddRequest{})
		assert.Equal(t, codes.Unimplemented, status.Code(err))
		require.ErrorContains(t, err, "omit Idempotency-Key")

		_, err = external.Add(call(t, "1", "Idempotency-Key", grains.AutomaticKey+"7"), &counterpb.AddRequest{})
		require.NoError(t, err)
	})
}

func TestStatus_OfAClientThatCannotConnectIsConcealed(t *testing.T) {
	serveAdd(t, func(ctx actor.Context) any {
		conn, err := grpc.NewClient("passthrough:///payments", grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return nil, errors.New("dial secret.internal") }))
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = counterpb.NewCounterClient(conn).Add(ctx, &counterpb.AddRequest{})
		assert.ErrorContains(t, err, "secret")
		return err
	}, func(t *testing.T, external counterpb.CounterClient) {
		_, err := external.Add(call(t, "1"), &counterpb.AddRequest{})
		assert.Equal(t, codes.Unavailable, status.Code(err))
		assert.NotContains(t, err.Error(), "secret")
	})
}

type savedTotal struct{ Total int64 }

// savedCounter is a persistent counter that also posts each addition to the counter in Note.
type savedCounter struct{ counter }

func (*savedCounter) Add(ctx grain.Context, r *counterpb.AddRequest) (*counterpb.Count, error) {
	saved := state.Of[savedTotal](ctx)
	saved.Total += r.GetCount()
	reply := &counterpb.Count{Total: saved.Total}
	if r.GetNote() == "" {
		return reply, nil
	}
	return reply, counterpb.NewCounterGrainClient(ctx.Cluster(), r.GetNote()).PostAdd(ctx, &counterpb.AddRequest{Count: r.GetCount()})
}

func TestIdempotencyKey_TakesEffectOnce(t *testing.T) {
	store := memory.New()
	kind := counterpb.NewCounterKind(func() counterpb.CounterGrain { return &savedCounter{} },
		state.Keep(store, state.Type[savedTotal]{}), state.Deduplicate(time.Hour))
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{kind}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		for range 3 {
			reply, err := external.Add(call(t, "1", "idempotency-key", "k"), &counterpb.AddRequest{Count: 5, Note: "2"})
			require.NoError(t, err)
			assert.Equal(t, int64(5), reply.GetTotal())
		}
		_, err := external.Add(call(t, "1", "idempotency-key", "k"), &counterpb.AddRequest{Count: 6})
		assert.Equal(t, codes.InvalidArgument, status.Code(err), "%v", err)
		testkit.Advance(time.Second)
		reply, err := external.Add(call(t, "2"), &counterpb.AddRequest{})
		require.NoError(t, err)
		assert.Equal(t, int64(5), reply.GetTotal(), "the posted call should arrive once")
	}, testkit.WithKinds(kind, state.Reminders(store)), testkit.WithLookup(partition.New()))
}

func TestOverloadedGrain(t *testing.T) {
	serveAdd(t, func(actor.Context) any {
		return &actor.RejectedError{Reason: actor.ErrOverloaded, RetryAfter: time.Minute}
	}, func(t *testing.T, external counterpb.CounterClient) {
		var trailer metadata.MD
		_, err := external.Add(call(t, "1"), &counterpb.AddRequest{}, grpc.Trailer(&trailer))
		assert.Equal(t, codes.ResourceExhausted, status.Code(err), "%v", err)
		assert.True(t, gateway.NotExecuted(trailer))
		assert.Equal(t, []string{"60000"}, trailer.Get("grpc-retry-pushback-ms"))
	})
}
