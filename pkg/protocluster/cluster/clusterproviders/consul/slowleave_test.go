package consul_test

import (
	"context"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// savers are actors that save when they stop, one after another.
type savers struct {
	each  time.Duration // the duration of a save
	store chan struct{} // holds a value during each save
	saved atomic.Int64
}

func (s *savers) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case string:
		ctx.Respond(m)
	case *actor.Stopping:
		s.store <- struct{}{}
		<-time.After(s.each)
		<-s.store
		s.saved.Add(1)
	}
}

// run calls f with a cluster that hosts the savers, and whose Consul agent is on the host "consul".
func (s *savers) run(t *testing.T, members int, f func(*testing.T, *testkit.Cluster), opts ...cluster.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s.store = make(chan struct{}, 1)

		var serving sync.WaitGroup
		defer serving.Wait()
		server := &http.Server{Handler: consultest.NewServer()}
		defer server.Close()

		useConsul := testkit.WithConfig(func(_ int, config *cluster.Config) *cluster.Config {
			config.Provider = consul.New(consul.WithAddress("consul:8500"))
			return config
		})
		c := testkit.NewCluster(t, 0, useConsul, testkit.WithKinds(cluster.NewKind("saver", actor.PropsFromFunc(s.receive))),
			testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
		defer c.Close()
		l, err := c.Network.Host("consul").Listen(t.Context(), ":8500")
		require.NoError(t, err)
		serving.Go(func() { _ = server.Serve(l) })

		for range members {
			c.Add(opts...)
		}
		c.AwaitMembers(members)
		f(t, c)
	})
}

func callSavers(t *testing.T, from *testkit.Node, n int) {
	t.Helper()
	for i := range n {
		_, err := from.Request(t.Context(), cluster.Identity{Kind: "saver", Identity: strconv.Itoa(i)}, "hello")
		require.NoError(t, err)
	}
}

func beginLeave(ctx context.Context, node *testkit.Node, timeout time.Duration) <-chan error {
	left := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		left <- node.Leave(ctx)
	}()
	return left
}

func TestLeave_ServesUntilASlowAgentAnswers(t *testing.T) {
	new(savers).run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		callSavers(t, c.Node(0), 15)
		c.Network.Pause("consul")
		left := beginLeave(t.Context(), c.Node(2), 15*time.Second)
		testkit.Advance(7 * time.Second)
		callSavers(t, c.Node(0), 30)

		c.Network.Resume("consul")
		assert.NoError(t, <-left)
	})
}

func TestLeave_KeepsTimeToSaveIfTheAgentStaysDown(t *testing.T) {
	for name, row := range map[string]struct {
		before, during int // the number of actors before and during the leave
		each, timeout  time.Duration
	}{
		"one slow save":      {1, 1, 4900 * time.Millisecond, 10 * time.Second},
		"activated later":    {1, 400, 19 * time.Millisecond, 10 * time.Second},
		"10,000 within 10 s": {10_000, 10_000, 790 * time.Microsecond, 10 * time.Second},
		"10,000 within 15 s": {10_000, 10_000, 1290 * time.Microsecond, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && row.before > 1000 {
				t.Skip("activates thousands of actors")
			}
			s := &savers{each: row.each}
			s.run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				callSavers(t, c.Node(0), row.before)
				c.Network.Pause("consul")
				left := beginLeave(t.Context(), c.Node(0), row.timeout)
				testkit.Advance(time.Second)
				callSavers(t, c.Node(0), row.during)

				testkit.Advance(row.timeout - time.Second)
				assert.EqualValues(t, row.during, s.saved.Load(), "saves by the deadline")
				assert.ErrorContains(t, <-left, "has not reported this member as leaving")
				c.Network.Resume("consul")
			})
		})
	}
}

// A member without the store eventually loses its lease, so a long drain time must not prolong the wait.
func TestLeave_WaitsForTheAgentForTheDrainTimeUpToALimit(t *testing.T) {
	for drainTime, wait := range map[time.Duration]time.Duration{4 * time.Second: 4 * time.Second, 2 * time.Minute: 10 * time.Second} {
		s := new(savers)
		s.run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			callSavers(t, c.Node(0), 1)
			c.Network.Pause("consul")
			left := beginLeave(t.Context(), c.Node(0), 3*time.Minute)

			testkit.Advance(wait - time.Second)
			assert.Zero(t, s.saved.Load(), "drain time %v", drainTime)
			testkit.Advance(2 * time.Second)
			assert.EqualValues(t, 1, s.saved.Load(), "drain time %v", drainTime)

			c.Network.Resume("consul")
			assert.ErrorContains(t, <-left, "has not reported this member as leaving")
		}, cluster.WithDrainTime(drainTime))
	}
}

func TestLeave_WaitsLessForTheAgentAsActorsAreActivated(t *testing.T) {
	s := new(savers)
	s.run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		callSavers(t, c.Node(0), 1)
		c.Network.Pause("consul")
		left := beginLeave(t.Context(), c.Node(0), 15*time.Second)
		testkit.Advance(3 * time.Second)
		callSavers(t, c.Node(0), 200)

		testkit.Advance(6 * time.Second)
		assert.EqualValues(t, 200, s.saved.Load())
		c.Network.Resume("consul")
		assert.ErrorContains(t, <-left, "has not reported this member as leaving")
	})
}
