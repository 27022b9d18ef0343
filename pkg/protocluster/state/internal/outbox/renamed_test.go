package outbox_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// creditRelease returns the options of a release whose accounts post the given credit to themselves.
func creditRelease[Credit any](store state.Store, credit *Credit, cents func(*Credit) int64) []cluster.Option {
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case string:
			if m == "post" {
				state.Post(ctx, statefixture.Ada(), credit, state.After(time.Minute))
			}
			ctx.Respond(state.Of[statefixture.Account](ctx).Cents)
		case *Credit:
			state.Of[statefixture.Account](ctx).Cents += cents(m)
		}
	}), state.Durable(store, state.Type[statefixture.Account]{}))
	return []cluster.Option{cluster.WithKinds(kind), func(c *cluster.Config) { c.Remote = c.Remote.With(remote.WithTypes(credit)) }}
}

func TestPost_WaitsForAReleaseThatKnowsARenamedField(t *testing.T) {
	store := memory.New()
	first := func() []cluster.Option {
		type Credit struct{ Cents int64 }
		return creditRelease(store, &Credit{100}, func(c *Credit) int64 { return c.Cents })
	}
	renamed := func() []cluster.Option {
		type Credit struct{ Amount int64 }
		return creditRelease(store, &Credit{}, func(c *Credit) int64 { return c.Amount })
	}
	both := func() []cluster.Option {
		type Credit struct{ Cents, Amount int64 }
		return creditRelease(store, &Credit{}, func(c *Credit) int64 { return c.Cents + c.Amount })
	}
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		_, err := cluster.Request[int64](t.Context(), c.Add(first()...).Cluster, statefixture.Ada(), "post")
		require.NoError(t, err)
		c.Leave(0)
		c.Add(renamed()...)
		testkit.Advance(2 * time.Minute)
		c.Leave(1)

		repaired := c.Add(both()...)
		testkit.Advance(2 * time.Minute)
		cents, err := cluster.Request[int64](t.Context(), repaired.Cluster, statefixture.Ada(), "balance")
		require.NoError(t, err)
		assert.EqualValues(t, 100, cents)
	}, testkit.WithLookup(partition.New()))
}
