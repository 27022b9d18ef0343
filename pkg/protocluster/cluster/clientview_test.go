package cluster_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withClientWithoutStore runs f on three members and a client, node 3, which alone cannot reach the view store.
func withClientWithoutStore(t *testing.T, f func(t *testing.T, c *testkit.Cluster, client *testkit.Node)) {
	t.Helper()
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		c.Agent.Store().FailNext(1<<30, client.System().ID())
		c.Add() // ends the client's wait, so that it reads the store again
		testkit.Advance(time.Second)
		f(t, c, client)
	}, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(partition.New()),
		testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestClient_GetsViewsFromMembers_Slow(t *testing.T) {
	for name, change := range map[string]func(c *testkit.Cluster){
		"leave": func(c *testkit.Cluster) { c.Leave(1) },
		"crash": func(c *testkit.Cluster) { c.Crash(1) },
		"deploy": func(c *testkit.Cluster) {
			for _, old := range []int{0, 1, 2, 4} {
				c.Add()
				c.Leave(old)
				testkit.Advance(time.Second)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withClientWithoutStore(t, func(t *testing.T, c *testkit.Cluster, client *testkit.Node) {
				change(c)
				testkit.Advance(5 * time.Second)
				assert.Equal(t, c.Nodes()[len(c.Nodes())-1].View().Epoch, client.View().Epoch)
				require.NoError(t, client.Ready())
				assert.Empty(t, visitAll(t, c, users(10), time.Second))
			})
		})
	}
}

func TestClient_IsReadyWhileItReachesTheStoreOrAMember(t *testing.T) {
	withClientWithoutStore(t, func(t *testing.T, c *testkit.Cluster, client *testkit.Node) {
		for _, member := range []int{0, 1, 2} {
			c.Partition(3, member)
		}
		for range 40 {
			testkit.Advance(250 * time.Millisecond)
			require.NoError(t, client.Ready(), "with one member")
		}
		c.Partition(3, 4)
		testkit.Advance(5 * time.Second)
		require.ErrorContains(t, client.Ready(), "neither the view store nor any member")

		c.Heal(3, 0)
		testkit.Advance(10 * time.Second)
		require.NoError(t, client.Ready(), "once a member is back")

		c.Partition(3, 0)
		testkit.Advance(5 * time.Second)
		require.Error(t, client.Ready())
		c.Agent.Store().Heal()
		testkit.Advance(5 * time.Second)
		assert.NoError(t, client.Ready(), "once the store is back")
	})
}

func TestClient_GetsViewsOverASlowLink(t *testing.T) {
	withClientWithoutStore(t, func(t *testing.T, c *testkit.Cluster, client *testkit.Node) {
		var routes []testkit.Route
		for _, member := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.5"} {
			r := testkit.Route{From: "10.0.0.4", To: member}
			routes = append(routes, r, r.Back())
		}
		c.Network.Shape(testkit.Link{Latency: 550 * time.Millisecond}, routes...)
		c.Leave(1)
		for range 40 {
			testkit.Advance(250 * time.Millisecond)
			require.NoError(t, client.Ready())
		}
		assert.Equal(t, c.Node(0).View().Epoch, client.View().Epoch)
	})
}
