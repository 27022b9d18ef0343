package pubsub_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func missed(c *testkit.Cluster) (n int) {
	for _, node := range c.Nodes() {
		n += int(inspect.Of(node.Cluster).MissedPublications.Load())
	}
	return n
}

func TestPublish_OutlastsAnOutageOfTheSubscribersStore(t *testing.T) {
	store, i := memory.New(), new(inbox)
	reader := cluster.NewKind("reader", actor.PropsFromFunc(i.receive), state.Durable(store, state.Type[int]{}))
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "news", reader.ID("ada")))
		store.Down(nil)
		var want []any
		for k := range 20 {
			want = append(want, fmt.Sprint(k))
			publish(t, c.Node(1), "news", want[k])
			testkit.Advance(time.Second)
		}

		store.Up()
		testkit.Advance(10 * time.Second)
		i.expect(t, want...)
		assert.Zero(t, missed(c))
	}, hosting, testkit.WithKinds(reader))
}

func TestPublish_FullSubscriberMissesMessagesAndDelaysNobody(t *testing.T) {
	const published = 4096 + 500
	healthy, late := new(inbox), new(inbox)
	reader := cluster.NewKind("reader", actor.PropsFromFunc(healthy.receive))
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		unblock := make(chan struct{})
		stuck := cluster.NewKind("stuck", actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(string); ok {
				<-unblock
			}
			late.receive(ctx)
		}), cluster.WithMaxQueuedBytes(1))
		node := c.Add(cluster.WithKinds(reader, stuck))
		for _, id := range []cluster.Identity{reader.ID("1"), stuck.ID("1")} {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "news", id))
			_, err := node.Locate(t.Context(), id)
			require.NoError(t, err)
		}
		testkit.Advance(time.Second)

		began := time.Now()
		for k := range published {
			publish(t, node, "news", fmt.Sprintf("%04d%64s", k, "")) // a smaller message has no weight
		}
		assert.Zero(t, time.Since(began))
		assert.Len(t, healthy.take(), published)

		testkit.Advance(time.Minute)
		close(unblock)
		testkit.Advance(10 * time.Minute)
		got := late.take()
		assert.Positive(t, missed(c))
		assert.Equal(t, published, len(got)+missed(c))
		assert.True(t, slices.IsSortedFunc(got, byText))
	}, hosting)
}

func byText(a, b any) int { return strings.Compare(a.(string), b.(string)) }

func TestPublish_KeepsOrderAsTheTopicMovesBehindAStalledConnection(t *testing.T) {
	for _, stall := range []time.Duration{time.Second, 2500 * time.Millisecond, 4500 * time.Millisecond} {
		t.Run(stall.String(), func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				publisher, client := c.Node(0), c.AddClient()
				inboxes := make([]*inbox, 8) // so that some topics move
				for k := range inboxes {
					inboxes[k], _ = subscribe(t, client, fmt.Sprint(k))
				}
				publishAll := func(message string) {
					for k := range inboxes {
						publish(t, publisher, fmt.Sprint(k), message)
					}
				}
				testkit.Advance(time.Second)

				c.Network.Cut(testkit.Route{From: "10.0.0.1", To: "10.0.0.2"})
				time.AfterFunc(stall, c.Network.HealAll)
				publishAll("1")
				c.Add()
				c.AwaitMembers(2)
				publishAll("2")
				testkit.Advance(6 * time.Second)

				for _, i := range inboxes {
					got := i.take()
					assert.True(t, slices.IsSortedFunc(got, byText), "got %v", got)
					if stall < 3*time.Second {
						assert.Equal(t, []any{"1", "2"}, got)
					}
				}
			}, hosting, testkit.WithLookup(partition.New()))
		})
	}
}

func TestLeave_ReportsThePublicationsThatATopicDrops(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "news", cluster.Identity{Kind: "unhosted", Identity: "1"}))
		for range 5 {
			publish(t, node, "news", "unread")
		}
		assert.ErrorContains(t, node.Leave(t.Context()), "lost 5 one-way messages")
	}, hosting)
}
