package cluster_test

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// slowLookups is a network on which each dial first waits for a name server.
type slowLookups struct {
	remote.Network
	delay *atomic.Int64
}

func (n slowLookups) Dial(ctx context.Context, address string) (net.Conn, error) {
	if !background.Sleep(ctx, time.Duration(n.delay.Load())) {
		return nil, ctx.Err()
	}
	return n.Network.Dial(ctx, address)
}

// However long connecting takes, up to the wait for a dead name server, nodes can join and a reset is repaired.
func TestSlowNetwork(t *testing.T) {
	const ms = time.Millisecond
	events := map[string]func(*testing.T, *testkit.Cluster){
		"join": func(t *testing.T, c *testkit.Cluster) { require.NoError(t, c.New().Join(within(t, time.Minute))) },
		"reset": func(_ *testing.T, c *testkit.Cluster) {
			for i := range 3 {
				c.Network.Reset(hostOf(i), hostOf((i+1)%3))
			}
		},
	}
	for i, row := range []struct{ lookup, roundTrip time.Duration }{
		{700 * ms, 0}, {1100 * ms, 2 * ms}, {4990 * ms, 20 * ms}, {5100 * ms, 320 * ms}, {0, 600 * ms},
	} {
		if !soak.Long() && i > 0 {
			break
		}
		for name, lookup := range map[string]cluster.IdentityLookup{"strict": partition.New(), "eventual": disthash.New()} {
			for event, happen := range events {
				t.Run(fmt.Sprintf("%s,%s,lookup=%v,round trip=%v", name, event, row.lookup, row.roundTrip), func(t *testing.T) {
					delay, out := new(atomic.Int64), new(logs)
					slow := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
						c.Remote = c.Remote.With(remote.WithNetwork(slowLookups{c.Remote.Network, delay}))
						return c
					})
					testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
						requestAll(t, "a member", c.Node(0), "user", time.Second)
						delay.Store(int64(row.lookup))
						c.Network.Shape(testkit.Link{Latency: row.roundTrip / 2})
						testkit.Advance(2 * time.Second)

						happen(t, c)
						stop := keepBusy(t, c.Nodes()...)
						testkit.Advance(5*time.Second + 3*row.lookup + 20*row.roundTrip)
						stop()

						for _, n := range c.Nodes() {
							requestAll(t, "a member", n, "user", 5*time.Second)
							assert.Len(t, n.View().Hosts("user"), len(c.Nodes()))
						}
						assert.Empty(t, out.lines("other members cannot reach this member"))
						delay.Store(0)
						c.Network.Shape(testkit.Link{})
					}, slow, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(lookup), testkit.WithClusterLogger(out.logger()))
				})
			}
		}
	}
}

// A member tells a joining node that it can't dial it, before its first attempt has ended. That must only delay the join.
func TestSlowNetwork_OnOneSide(t *testing.T) {
	for name, lookup := range map[string]cluster.IdentityLookup{"strict": partition.New(), "eventual": disthash.New()} {
		for slowNode, side := range []string{"member", "joiner"} {
			t.Run(name+","+side, func(t *testing.T) {
				delay := new(atomic.Int64)
				slow := testkit.WithConfig(func(node int, c *cluster.Config) *cluster.Config {
					if node == slowNode {
						c.Remote = c.Remote.With(remote.WithNetwork(slowLookups{c.Remote.Network, delay}))
					}
					return c
				})
				testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
					delay.Store(int64(5100 * time.Millisecond))
					defer delay.Store(0)
					require.NoError(t, c.New().Join(within(t, 20*time.Second)))
				}, slow, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(lookup), testkit.WithClusterLogger(new(logs).logger()))
			})
		}
	}
}

// A probe that is slow to connect makes other nodes probe, and theirs are just as slow.
func TestSlowNetwork_ProbingEnds(t *testing.T) {
	for i, lookup := range []time.Duration{2500 * time.Millisecond, 1200 * time.Millisecond, 1800 * time.Millisecond} {
		if !soak.Long() && i > 0 {
			break
		}
		t.Run(lookup.String(), func(t *testing.T) {
			delay, out := new(atomic.Int64), new(logs)
			slow := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
				c.Remote = c.Remote.With(remote.WithNetwork(slowLookups{c.Remote.Network, delay}))
				return c
			})
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				requestEverywhere := func() {
					for _, n := range c.Nodes() {
						requestAll(t, "a member", n, "user", 10*time.Second)
					}
				}
				requestEverywhere()
				c.Network.Shape(testkit.Link{Latency: time.Millisecond, Jitter: time.Millisecond})
				delay.Store(int64(lookup))
				defer delay.Store(0)

				require.NoError(t, c.New().Join(within(t, time.Minute)))
				requestEverywhere()
				testkit.Advance(20 * time.Second)
				probes := len(out.lines("peer is reachable again"))
				require.NotZero(t, probes)

				testkit.Advance(10 * time.Second)
				assert.Equal(t, probes, len(out.lines("peer is reachable again")))
			}, slow, testkit.WithKinds(newRecorder().kind("user")), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(out.logger()))
		})
	}
}
