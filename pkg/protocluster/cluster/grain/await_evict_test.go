package grain_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestAwait_IsNotEvicted(t *testing.T) {
	limits := map[string]cluster.KindOption{"limit": cluster.WithMaxActive(3), "idle": cluster.WithIdleTimeout(time.Second)}
	for name, limit := range limits {
		for _, how := range []string{"posted", "scheduled", "direct", "one-way"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				s := &banktest.SlowShop{Takes: 45 * time.Second}
				testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
					defer s.Charge(t, c.Node(0).Cluster, how)()
					testkit.Advance(10 * time.Second)
					stop := keepCalling(t, c.Node(0).Cluster)
					testkit.Advance(time.Second)
					stop()
					testkit.Advance(time.Minute)
					assert.EqualValues(t, banktest.SlowOrders, s.Started.Load())
					assert.EqualValues(t, banktest.SlowOrders, s.Paid.Load())
					load := c.Node(0).Loads()[c.Node(0).View().Members[0].ID]
					assert.LessOrEqual(t, load.Activations[bankpb.OrderGrainID("0").Kind], 3, "activations after the calls")
				}, s.Options(partition.New(), banktest.DurablePurchase(), limit)...)
			})
		}
	}
}
