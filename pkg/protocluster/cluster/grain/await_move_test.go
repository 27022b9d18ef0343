package grain_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// leaveInTime makes a member leave within the default drain time.
func leaveInTime(t *testing.T, c *testkit.Cluster, i int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	assert.NoError(t, c.Node(i).Leave(ctx))
}

func TestAwait_RunsAgainRatherThanDelayAMove_Slow(t *testing.T) {
	changes := map[string]func(t *testing.T, c *testkit.Cluster){
		"join":  func(_ *testing.T, c *testkit.Cluster) { c.Add() },
		"leave": func(t *testing.T, c *testkit.Cluster) { t.Helper(); leaveInTime(t, c, 0) },
	}
	for _, lookup := range []cluster.IdentityLookup{partition.New(), disthash.New()} {
		for _, how := range []string{"posted", "scheduled", "direct"} {
			for name, change := range changes {
				t.Run(fmt.Sprintf("%T/%s/%s", lookup, how, name), func(t *testing.T) {
					s := &banktest.SlowShop{Takes: 40 * time.Second}
					testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
						node := c.AddClient().Cluster
						defer s.Charge(t, node, how)()
						testkit.Advance(5 * time.Second)
						require.EqualValues(t, banktest.SlowOrders, s.Started.Load())
						stop := keepCalling(t, node)
						change(t, c)
						testkit.Advance(5 * time.Second)
						stop()
						testkit.Advance(time.Minute)
						assert.EqualValues(t, banktest.SlowOrders, s.Paid.Load())
						assert.Zero(t, s.Failed.Load(), "failed attempts")
						assert.Positive(t, s.Warned.Load(), "warnings")
						assert.Equal(t, s.Started.Load()-banktest.SlowOrders, s.Warned.Load(), "each repeated call has a warning")
					}, s.Options(lookup, banktest.DurablePurchase())...)
				})
			}
		}
	}
}

func TestAwait_FinishesBeforeAMove(t *testing.T) {
	for _, row := range []struct {
		name, how string
		takes     time.Duration
		opts      []cluster.KindOption
	}{
		{"almost done", "direct", 2 * time.Second, []cluster.KindOption{banktest.DurablePurchase()}},
		{"one-way", "one-way", 8 * time.Second, []cluster.KindOption{banktest.DurablePurchase()}},
		{"without a key", "direct", 8 * time.Second, []cluster.KindOption{state.Keep(memory.New(), state.Type[banktest.Purchase]{})}},
		{"without state", "direct", 8 * time.Second, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &banktest.SlowShop{Takes: row.takes}
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				defer s.Charge(t, c.AddClient().Cluster, row.how)()
				testkit.Advance(time.Second)
				leaveInTime(t, c, 0)
				testkit.Advance(time.Minute)
				assert.EqualValues(t, banktest.SlowOrders, s.Started.Load())
				assert.EqualValues(t, banktest.SlowOrders, s.Paid.Load())
			}, s.Options(partition.New(), row.opts...)...)
		})
	}
}

func TestAwait_LetsTheOnlyMemberLeave(t *testing.T) {
	for _, how := range []string{"posted", "scheduled"} {
		t.Run(how, func(t *testing.T) {
			s := &banktest.SlowShop{Takes: 40 * time.Second}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				s.Charge(t, c.Node(0).Cluster, how)()
				testkit.Advance(5 * time.Second)
				leaveInTime(t, c, 0)
				c.Add()
				testkit.Advance(2 * time.Minute)
				assert.EqualValues(t, banktest.SlowOrders, s.Paid.Load())
				assert.Zero(t, s.Failed.Load(), "failed attempts")
			}, s.Options(partition.New(), banktest.DurablePurchase())...)
		})
	}
}
