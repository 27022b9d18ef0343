package pubsub_test

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The copies of a publication share their call and its headers, on both ends of a connection.
func TestPublish_AllocatesLittleForEachGrain(t *testing.T) {
	const subscribers, publications = 200, 20
	for _, row := range []struct {
		name   string
		remote bool
		limit  float64
	}{{"on the topic's member", false, 14}, {"on another member", true, 26}} {
		t.Run(row.name, func(t *testing.T) {
			var heard atomic.Int64
			reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
				if ctx.Message() == "news" {
					heard.Add(1)
				}
			}))
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				kinds := []cluster.Kind{pubsub.Kind(), reader}
				if row.remote {
					c.Add(cluster.WithKinds(reader))
					kinds = kinds[:1]
				}
				node := c.Add(cluster.WithKinds(kinds...))
				for k := range subscribers {
					require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", reader.ID(fmt.Sprint(k))))
				}
				allocations := func(publications int) float64 {
					var before, after runtime.MemStats
					runtime.ReadMemStats(&before)
					for range publications {
						publish(t, node, "0", "news")
						testkit.Advance(0)
					}
					runtime.ReadMemStats(&after)
					return float64(after.Mallocs - before.Mallocs)
				}

				allocations(1) // which starts the grains
				assert.LessOrEqual(t, allocations(publications)/(subscribers*publications), row.limit)
				assert.EqualValues(t, subscribers*(1+publications), heard.Load())
			})
		})
	}
}
