package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Every member must be able to send to a client's actor, since a virtual actor that holds
// its PID can be on any of them.
func TestConnect_EveryMemberReachesTheClient(t *testing.T) {
	testkit.Run(t, 5, func(t *testing.T, c *testkit.Cluster) {
		members := c.Nodes()
		client := c.AddClient()
		heard := make(map[string]int)
		page := client.System().Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if from, ok := ctx.Message().(string); ok {
				heard[from]++
			}
		}))
		tell := func(members ...*testkit.Node) {
			t.Helper()
			for _, m := range members {
				address := m.System().Address()
				if err := m.System().TrySend(actor.NewPID(page.Address, page.ID), address); err != nil {
					t.Errorf("send from %s to the client's actor: %v", address, err)
				}
			}
			testkit.Advance(100 * time.Millisecond)
			for _, m := range members {
				if got := heard[m.System().Address()]; got != 1 {
					t.Errorf("the client's actor received the message from %s %d times, want once", m.System().Address(), got)
				}
			}
		}
		tell(members...)

		later := c.Add()
		c.AwaitMembers(6)
		testkit.Advance(100 * time.Millisecond)
		tell(later)

		clear(heard)
		c.Network.Isolate(hostOf(5)) // the client's host
		testkit.Advance(30 * time.Second)
		c.Network.HealAll()
		testkit.Advance(4 * time.Second)
		tell(append(members, later)...)
	})
}

func TestConnect_SkipsUnresponsiveMember(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		c.Network.Pause("10.0.0.3")
		client, began := c.New(), time.Now()
		if err := client.Connect(t.Context()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("Connect took %v with one unresponsive member, want at most 1s", took)
		}
		c.Network.Resume("10.0.0.3")
	})
}

func TestConnect_HonorsDeadline(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		c.Network.Pause("10.0.0.3")
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		client, began := c.New(), time.Now()
		if err := client.Connect(ctx); err != nil {
			t.Errorf("Connect = %v, want nil because members are up", err)
		}
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("Connect took %v, want at most its 100ms timeout", took)
		}
		c.Network.Resume("10.0.0.3")
	})
}

// A client does not redial a member that has just left, so it logs no warnings.
func TestConnect_LeaveLogsNoWarning(t *testing.T) {
	out := new(logs)
	often := func(node int, c *cluster.Config) *cluster.Config {
		if c = withAutomanaged(node, c); node < 3 {
			return c
		}
		return c.With(cluster.WithGossipInterval(20 * time.Millisecond))
	}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		for range 5 {
			c.AddClient()
		}
		testkit.Advance(time.Second)
		c.Leave(2)
		testkit.Advance(10 * time.Second)
		if lines := out.lines("level=WARN"); len(lines) > 0 {
			t.Errorf("unexpected warnings: %q", lines)
		}
	}, testkit.WithConfig(often), testkit.WithClusterLogger(out.logger()))
}
