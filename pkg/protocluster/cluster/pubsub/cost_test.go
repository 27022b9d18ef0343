package pubsub_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The copies of a publication share their call and its headers. Most of the rest is the decoding of each grain's own message.
func TestPublish_AllocatesLittleForEachGrain(t *testing.T) {
	const subscribers, publications = 200, 20
	var heard atomic.Int64
	reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "news" {
			heard.Add(1)
		}
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		for k := range subscribers {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", reader.ID(fmt.Sprint(k))))
		}

		allocations := testing.AllocsPerRun(publications, func() { // its first run, which starts the grains, doesn't count
			publish(t, node, "0", "news")
			testkit.Advance(0)
		})
		assert.LessOrEqual(t, allocations/subscribers, 8.0)
		assert.EqualValues(t, subscribers*(1+publications), heard.Load())
	}, hosting, testkit.WithKinds(reader))
}

// The larger audience fills the node's window, so most of its copies have to wait.
func TestPublish_CostsAboutTheSameForEachOfManyRemoteGrains_Slow(t *testing.T) {
	const publications = 2
	allocations := func(subscribers int) (each float64) {
		var heard atomic.Int64
		reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().([]byte); ok {
				heard.Add(1)
			}
		}))
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			node := c.Add(cluster.WithKinds(pubsub.Kind()))
			c.Add(cluster.WithKinds(reader))
			for k := range subscribers {
				require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", reader.ID(fmt.Sprint(k))))
			}
			c.Network.Shape(testkit.Link{Latency: 200 * time.Microsecond, Rate: 125_000_000})

			each = testing.AllocsPerRun(1, func() {
				for range publications {
					publish(t, node, "0", make([]byte, 10_000))
				}
				testkit.Advance(time.Second)
			}) / float64(publications*subscribers)
			assert.EqualValues(t, 2*publications*subscribers, heard.Load())
		}, partitioned, testkit.WithSharedMessages())
		return each
	}
	assert.Less(t, allocations(4000), 1.5*allocations(300))
}
