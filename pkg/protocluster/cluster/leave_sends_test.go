package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withStartsOf runs f with a strict kind and with an eventual one, whose grains take the given time to start.
func withStartsOf(t *testing.T, start time.Duration, members int, f func(t *testing.T, c *testkit.Cluster, l *recorder)) {
	t.Helper()
	for name, lookup := range map[string]cluster.IdentityLookup{"strict": partition.New(), "eventual": disthash.New()} {
		t.Run(fmt.Sprint(name, " ", start), func(t *testing.T) {
			l := newRecorder()
			kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
				if _, started := ctx.Message().(*actor.Started); started {
					<-time.After(start)
				}
				l.receive(ctx)
			}))
			testkit.Run(t, members, func(t *testing.T, c *testkit.Cluster) {
				testkit.Advance(2 * time.Second) // without a lease, Send would wait for the start
				c.Network.Shape(testkit.Link{Latency: time.Millisecond})
				f(t, c, l)
			}, testkit.WithLookup(lookup), testkit.WithKinds(kind))
		})
	}
}

func tellTenUsers(t *testing.T, from *testkit.Node) {
	t.Helper()
	for _, id := range users(10) {
		require.NoError(t, cluster.Send(t.Context(), from.Cluster, id, "tell"))
	}
}

// The longest start outlasts both a lookup and the wait before the member announces its departure.
func TestLeave_LoneMemberHandlesItsOwnSends(t *testing.T) {
	for _, start := range []time.Duration{3 * time.Second, 7 * time.Second} {
		withStartsOf(t, start, 1, func(t *testing.T, c *testkit.Cluster, l *recorder) {
			tellTenUsers(t, c.Node(0))
			require.NoError(t, c.Node(0).Leave(within(t, 12*time.Second)))
			assert.Equal(t, 10, l.count("tell"))
		})
	}
}

func TestLeave_LastHostHandlesSendsInFlight(t *testing.T) {
	withStartsOf(t, 5*time.Millisecond, 1, func(t *testing.T, c *testkit.Cluster, l *recorder) {
		client := c.AddClient()
		tellTenUsers(t, client)
		require.NoError(t, c.Node(0).Leave(t.Context()))
		require.NoError(t, client.Close())
		assert.Equal(t, 10, l.count("tell"))
	})
}

func TestLeave_MembersThatLeaveTogetherHandleTheirSends(t *testing.T) {
	for _, row := range []struct {
		name    string
		senders int
		active  bool
	}{
		{name: "one sender", senders: 1},
		{name: "all send", senders: 3},
		{name: "active grains", senders: 1, active: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			withStartsOf(t, 5*time.Millisecond, 3, func(t *testing.T, c *testkit.Cluster, l *recorder) {
				if row.active {
					for _, id := range users(10) {
						c.NodeOf(c.Node(0), id)
					}
				}
				for i := range row.senders {
					tellTenUsers(t, c.Node(i))
				}

				var leaving sync.WaitGroup
				for _, n := range c.Nodes() {
					leaving.Go(func() { assert.NoError(t, n.Leave(context.Background())) })
				}
				leaving.Wait()
				assert.Equal(t, 10*row.senders, l.count("tell"))
			})
		})
	}
}

func TestClose_CountsTheMessagesOfStartingGrains(t *testing.T) {
	withStartsOf(t, time.Second, 1, func(t *testing.T, c *testkit.Cluster, l *recorder) {
		tellTenUsers(t, c.Node(0))
		require.ErrorContains(t, c.Node(0).Close(), "lost 10 one-way messages")
		assert.Zero(t, l.count("tell"))
	})
}
