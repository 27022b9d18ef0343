package gateway_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type storedTotal struct{ N int64 }

type storedCounter struct{ counterpb.CounterGrain }

func (storedCounter) Add(ctx grain.Context, _ *counterpb.AddRequest) (*counterpb.Count, error) {
	state.Of[storedTotal](ctx).N++
	return new(counterpb.Count), nil
}

// More time would not help a grain whose row has become unreadable, whether it is active or not.
func TestUnreadableState_GetsNoAdviceAboutTimeouts(t *testing.T) {
	store := memory.New()
	kind := counterpb.NewCounterKind(func() counterpb.CounterGrain { return storedCounter{} }, state.Durable(store, state.Type[storedTotal]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for name, node := range map[string]*testkit.Node{"local": c.Node(0), "remote": c.AddClient()} {
			server := grpc.NewServer()
			require.NoError(t, gateway.Register(server, node.Cluster, []cluster.Kind{kind}))
			client := counterpb.NewCounterClient(dial(t, c, server))
			ctx := metadata.AppendToOutgoingContext(t.Context(), "grain-identity", name)
			_, err := client.Add(ctx, new(counterpb.AddRequest))
			require.NoError(t, err)

			id := cluster.Identity{Kind: kind.Name, Identity: name}
			r, err := store.Load(ctx, id, actor.Token{})
			require.NoError(t, err)
			r.State.JSON = []byte(`{"N":"many"}`)
			require.NoError(t, store.Save(ctx, &driver.Change{ID: id, From: r.Version, Version: r.Version + 1, State: r.State}))
			for _, want := range []string{"the grain could not start", "FailedPrecondition"} {
				_, err = client.Add(ctx, new(counterpb.AddRequest))
				require.ErrorContains(t, err, want)
				assert.NotContains(t, err.Error(), "for more time")
			}
		}
	}, testkit.WithKinds(kind))
}
