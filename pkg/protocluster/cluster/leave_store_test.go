package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A slow view store never delays the actors' stop. The last member then waits for it, so that its successor need not.
func TestLeave_SlowViewStore(t *testing.T) {
	const s = time.Second
	for _, row := range []struct {
		name          string
		members       int
		stall, saving time.Duration
		succeeds      bool
		within        time.Duration
	}{
		{"last member", 1, 7 * s, 0, true, 10 * s},
		{"last member, store stays down", 1, 16 * s, 0, false, 15 * s},
		{"one of three, store returns during the saves", 3, 3 * s, 4 * s, true, 7 * s},
		{"one of three, store stays down", 3, 8 * s, 0, false, 7 * s},
	} {
		t.Run(row.name, func(t *testing.T) {
			stopping := make(chan time.Time, 100)
			kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case string:
					ctx.Respond(m)
				case *actor.Stopping:
					stopping <- time.Now()
					<-time.After(row.saving)
				}
			}))
			testkit.Run(t, row.members, func(t *testing.T, c *testkit.Cluster) {
				ask(t, c.Node(0), on(t, c, 0, 1)[0], "hello")
				testkit.Advance(3 * s)

				c.Agent.Store().Stall()
				time.AfterFunc(row.stall, func() { c.Agent.Store().Heal() })
				began := time.Now()
				err := c.Node(0).Leave(within(t, 15*s))
				assert.Equal(t, row.succeeds, err == nil, "Leave = %v", err)
				assert.Less(t, time.Since(began), row.within)
				assert.Less(t, (<-stopping).Sub(began), 2500*time.Millisecond)

				if row.succeeds {
					require.NoError(t, c.New().Join(within(t, 5*s)))
				}
				testkit.Advance(row.stall)
			}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(new(logs).logger()))
		})
	}
}
