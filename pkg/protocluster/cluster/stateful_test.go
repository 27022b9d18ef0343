package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestJoin_AKindWithStateIsStrictUnlessItSaysOtherwise(t *testing.T) {
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "fenced?" {
			ctx.Respond(ctx.Fence() != actor.Token{})
		}
	})
	keep := func() cluster.KindOption { return state.Keep(memory.New(), state.Type[int]{}) }
	durable := func() cluster.KindOption { return state.Durable(memory.New(), state.Type[int]{}) }
	viaOption := testkit.WithLookup(disthash.New())
	viaConfig := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		return c.With(func(c *cluster.Config) { c.Lookup = disthash.New() })
	})

	for _, stored := range []func() cluster.KindOption{keep, durable} {
		testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
			require.Equal(t, true, ask(t, c.Node(0), user("ada"), "fenced?"), "by default")
		}, testkit.WithKinds(cluster.NewKind("user", props, stored())))

		for _, withDisthash := range []testkit.ClusterOption{viaOption, viaConfig} {
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				err := c.New(cluster.WithKinds(cluster.NewKind("user", props, stored()))).Join(t.Context())
				require.ErrorContains(t, err, "partition.New()")
				require.ErrorContains(t, err, "cluster.Eventual()")

				node := c.Add(cluster.WithKinds(cluster.NewKind("user", props, cluster.Eventual(), stored())))
				require.Equal(t, false, ask(t, node, user("ada"), "fenced?"))
			}, withDisthash)
		}
	}
}
