package viewstore_test

import (
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// counterIn returns a kind that stores the sum of the numbers it receives.
func counterIn(name string, store state.Store) cluster.Kind {
	return cluster.NewKind(name, actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
			ctx.Respond(*state.Of[int](ctx))
		}
	}), state.Durable(store, state.Type[int]{}))
}

// named returns a cluster without members whose view is in d. It has its own network, so it cannot reach another cluster.
func named(t *testing.T, d database, name string, kinds ...cluster.Kind) (*testkit.Cluster, *transcript) {
	t.Helper()
	provider, log := providerOf(t, open(t, d)), new(transcript)
	c := testkit.NewCluster(t, 0, testkit.WithKinds(kinds...), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			return c.With(func(c *cluster.Config) { c.Name, c.Provider = name, provider })
		}))
	t.Cleanup(c.Close)
	return c, log
}

// counting is like named, for a cluster that stores the kind "counter" in d.
func counting(t *testing.T, d database, name string) (*testkit.Cluster, *transcript) {
	t.Helper()
	return named(t, d, name, counterIn("counter", open(t, d)))
}

func TestRivals(t *testing.T) {
	eachDatabase(t, func(t *testing.T, create func() database) {
		for name, test := range map[string]func(*testing.T, database){
			"running": runningRival, "dead": deadRival, "starting together": simultaneousRivals, "none": noRivals,
		} {
			t.Run(name, func(t *testing.T) {
				d := create()
				synctest.Test(t, func(t *testing.T) { test(t, d) })
			})
		}
	})
}

// wrapper is a store that changes nothing.
type wrapper struct{ state.Store }

func runningRival(t *testing.T, d database) {
	production, _ := counting(t, d, "production")
	for members := 1; members <= 3; members++ { // the voters differ in each size
		production.Add()
		production.AwaitMembers(members)
		testkit.Advance(2 * time.Second)
		epoch := production.Node(0).View().Epoch

		staging, _ := named(t, d, "staging", counterIn("counter", wrapper{open(t, d)}))
		begin := time.Now()
		require.ErrorContains(t, staging.New().Join(t.Context()), `the cluster "production" is running`)
		assert.Less(t, time.Since(begin), 2*time.Second)

		wantSum(t, production.Node(0), members)
		assert.Equal(t, epoch, production.Node(0).View().Epoch, "the challenge must not disturb the running cluster")
	}
}

func deadRival(t *testing.T, d database) {
	dead, _ := counting(t, d, "dead")
	wantSum(t, dead.Add(), 1)
	d.exec("INSERT INTO grain_view SELECT 'aside', version, data FROM grain_view")
	dead.Leave(0)
	d.exec("DELETE FROM grain_view WHERE cluster = 'dead'; UPDATE grain_view SET cluster = 'dead'") // as if it had crashed

	shop, log := counting(t, d, "shop")
	begin := time.Now()
	var joining sync.WaitGroup
	for _, node := range []*testkit.Node{shop.New(), shop.New()} { // neither takes the other's challenge for an answer
		joining.Go(func() { assert.NoError(t, node.Join(t.Context())) })
	}
	joining.Wait()
	assert.Less(t, time.Since(begin), 15*time.Second)

	testkit.Advance(15 * time.Second)
	wantSum(t, shop.Node(0), 2)
	assert.Equal(t, 2, log.count("DELETE FROM grain_view WHERE cluster = 'dead'"))

	leaveAll(shop)
	revived, _ := counting(t, d, "dead")
	node := revived.New()
	require.NoError(t, node.Join(t.Context()), "the challenge must not keep a cluster from replacing its members")
	wantSum(t, node, 3)
}

func simultaneousRivals(t *testing.T, d database) {
	var nodes []*testkit.Node
	for _, name := range []string{"production", "staging"} {
		c, _ := counting(t, d, name)
		nodes = append(nodes, c.New())
	}

	var joining sync.WaitGroup
	for _, node := range nodes {
		joining.Go(func() { _ = node.Join(t.Context()) }) // a node may be refused before or after it has joined
	}
	joining.Wait()

	testkit.Advance(3 * time.Second)
	assert.False(t, nodes[0].Ready() == nil && nodes[1].Ready() == nil, "both clusters are running")
}

func noRivals(t *testing.T, d database) {
	echo := cluster.NewKind("echo", actor.PropsFromFunc(func(actor.Context) {}))
	left, _ := counting(t, d, "left")
	left.Add()
	left.Leave(0)

	for _, row := range []struct {
		name  string
		kinds []cluster.Kind
	}{
		{"shop", []cluster.Kind{counterIn("counter", open(t, d)), echo}},
		{"other stored kinds", []cluster.Kind{counterIn("account", open(t, d)), echo}},
		{"state elsewhere", []cluster.Kind{counterIn("counter", memory.New())}},
	} {
		c, _ := named(t, d, row.name, row.kinds...)
		begin := time.Now()
		require.NoError(t, c.New().Join(t.Context()), row.name)
		assert.Less(t, time.Since(begin), 5*time.Second, row.name)
	}
}
