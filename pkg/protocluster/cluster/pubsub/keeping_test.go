package pubsub_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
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
	for _, stall := range []time.Duration{500 * time.Millisecond, 4500 * time.Millisecond, 30 * time.Second} {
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
				testkit.Advance(stall + 10*time.Second)

				for _, i := range inboxes {
					i.expect(t, "1", "2")
				}
				assert.Zero(t, missed(c))
			}, hosting, testkit.WithLookup(partition.New()))
		})
	}
}

// Leave fails for a kind that has only just stopped, but not for one that an earlier deploy has removed.
func TestLeave_ReportsThePublicationsThatATopicDrops(t *testing.T) {
	for _, removed := range []bool{false, true} {
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			r := newReaders(nil)
			node := c.Add(cluster.WithKinds(pubsub.Kind()))
			c.Add(cluster.WithKinds(r.Kind))
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "news", r.ID("1")))
			c.Leave(1)
			if removed {
				testkit.Advance(70 * time.Second)
			}
			for range 5 {
				publish(t, node, "news", "unread")
			}

			if err := node.Leave(t.Context()); removed {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, "lost 5 one-way messages")
			}
			assert.EqualValues(t, 5, inspect.Of(node.Cluster).MissedPublications.Load())
		})
	}
}

func TestPublish_HasLeftForARemoteActorWhenItReturns(t *testing.T) {
	for name, end := range map[string]func(t *testing.T, host, client *testkit.Node, pid *actor.PID){
		"Unsubscribe": func(t *testing.T, _, client *testkit.Node, pid *actor.PID) {
			require.NoError(t, pubsub.Unsubscribe(t.Context(), client.Cluster, "news", pid))
		},
		"Poison": func(_ *testing.T, _, client *testkit.Node, pid *actor.PID) { client.System().Poison(pid) },
		"Close":  func(t *testing.T, host, _ *testkit.Node, _ *actor.PID) { require.NoError(t, host.Close()) },
	} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				client := c.AddClient()
				c.Network.Shape(testkit.Link{Latency: 5 * time.Millisecond})
				i, pid := subscribe(t, client, "news")
				testkit.Advance(time.Second)
				for _, m := range []string{"1", "2", "3"} {
					publish(t, c.Node(0), "news", m)
				}
				testkit.Advance(6 * time.Millisecond) // enough for one way, but not for a round trip
				end(t, c.Node(0), client, pid)
				i.expect(t, "1", "2", "3")
			}, hosting)
		})
	}
}

// A handover over such links takes longer than the time that nodes get to renew their subscriptions.
func TestTopic_WaitsForASlowHandover(t *testing.T) {
	r := newReaders(nil)
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		var inboxes [2 * topics]*inbox
		for k := range inboxes {
			inboxes[k], _ = subscribe(t, c.Node(2), fmt.Sprint(k))
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(1).Cluster, fmt.Sprint(k), r.ID("ada")))
		}
		c.Network.Shape(testkit.Link{Latency: 150 * time.Millisecond})

		const published = 12
		var all sync.WaitGroup
		for k := range inboxes {
			all.Go(func() {
				for range published {
					assert.NoError(t, pubsub.Publish(t.Context(), c.Node(0).Cluster, fmt.Sprint(k), "news"))
					<-time.After(100 * time.Millisecond)
				}
			})
		}
		testkit.Advance(time.Second)
		c.Leave(1)
		all.Wait()
		testkit.Advance(10 * time.Second)
		for _, i := range inboxes {
			assert.Len(t, i.take(), published)
		}
		assert.Len(t, r.heard.take(), published*len(inboxes))
	}, hosting, testkit.WithKinds(r.Kind))
}

// The topics move twice while their subscribers are full, so that three members hold messages for each.
func TestPublish_KeepsOrderAsTheTopicMovesAheadOfAFullSubscriber(t *testing.T) {

	var inboxes, healthy [topics]inbox
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		unblock := make(chan struct{})
		stuck := cluster.NewKind("stuck", actor.PropsFromFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(string); ok {
				<-unblock
				id, _ := cluster.IdentityOf(ctx)
				inboxes[id.Identity[0]-'0'].receive(ctx.WithMessage(strings.TrimSpace(m)))
			}
		}), cluster.WithMaxQueuedBytes(1))
		node := c.Add(cluster.WithKinds(stuck))
		c.Add(cluster.WithKinds(pubsub.Kind()))
		for k := range topics {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, fmt.Sprint(k), stuck.ID(fmt.Sprint(k))))
			require.NoError(t, pubsub.Subscribe(t.Context(), node.Cluster, fmt.Sprint(k), node.System().Spawn(actor.PropsFromFunc(healthy[k].receive))))
		}

		var want []any
		for round := range 3 {
			for range 4 {
				want = append(want, fmt.Sprint(len(want)))
				for k := range topics {
					publish(t, node, fmt.Sprint(k), fmt.Sprintf("%-20000s", want[len(want)-1])) // a smaller message has no weight
				}
				testkit.Advance(100 * time.Millisecond)
			}
			if round < 2 {
				c.Add(cluster.WithKinds(pubsub.Kind()))
				testkit.Advance(5 * time.Second)
			}
		}
		for k := range topics {
			assert.Len(t, healthy[k].take(), len(want))
		}

		close(unblock)
		testkit.Advance(20 * time.Second)
		for k := range topics {
			inboxes[k].expect(t, want...)
		}
		assert.Zero(t, missed(c))
	}, testkit.WithLookup(partition.New()))
}

func TestPublish_OutlastsAPartitionOfThePlainSubscribersNode(t *testing.T) {
	toClient, fromClient := testkit.Route{From: "10.0.0.1", To: "10.0.0.2"}, testkit.Route{From: "10.0.0.2", To: "10.0.0.1"}
	for name, cut := range map[string][]testkit.Route{"both ways": {toClient, fromClient}, "only the confirmations": {fromClient}} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				i, _ := subscribe(t, c.AddClient(), "news")
				testkit.Advance(time.Second)
				for _, route := range cut {
					c.Network.Cut(route)
				}
				var want []any
				for _, pause := range []time.Duration{0, 1, 3, 5, 10, 40} {
					testkit.Advance(pause * time.Second)
					want = append(want, fmt.Sprint(len(want)))
					publish(t, c.Node(0), "news", want[len(want)-1])
				}

				c.Network.HealAll()
				testkit.Advance(20 * time.Second)
				i.expect(t, want...)
				assert.Zero(t, missed(c))
			}, hosting)
		})
	}
}

func TestPublish_CountsWhatALongPartitionLoses(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		i, _ := subscribe(t, c.AddClient(), "news")
		c.Network.Cut(testkit.Route{From: "10.0.0.1", To: "10.0.0.2"})
		c.Network.Cut(testkit.Route{From: "10.0.0.2", To: "10.0.0.1"})
		for range 3 {
			publish(t, c.Node(0), "news", "held")
		}
		testkit.Advance(150 * time.Second)
		assert.Equal(t, 3, missed(c))

		publish(t, c.Node(0), "news", "after the subscription has lapsed")
		c.Network.HealAll()
		testkit.Advance(30 * time.Second)
		assert.Equal(t, 4, missed(c))
		publish(t, c.Node(0), "news", "again")
		i.expect(t, "again")
	}, hosting)
}

func TestLeave_WithdrawsTheNodesPlainSubscribers(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		subscribe(t, client, "news")
		require.NoError(t, client.Leave(t.Context()))
		publish(t, c.Node(0), "news", "to nobody")
		testkit.Advance(150 * time.Second)
		assert.Zero(t, missed(c))
	}, hosting)
}

func TestTopic_WithoutAStoreWaitsOnlyBrieflyForASilentMember(t *testing.T) {
	r := newReaders(nil)
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		node := c.Add(cluster.WithKinds(r.Kind))
		c.Add(cluster.WithKinds(pubsub.Kind()))
		c.Add(cluster.WithKinds(pubsub.Kind()))
		c.Partition(1, 2)
		c.Add()

		var all sync.WaitGroup
		var accepted atomic.Int64
		for k := range 4 * topics { // a registry that can't reach its topic fails
			all.Go(func() {
				topic := fmt.Sprint(k)
				if pubsub.SubscribeIdentity(t.Context(), node.Cluster, topic, r.ID(topic)) == nil &&
					pubsub.Publish(t.Context(), node.Cluster, topic, "news") == nil {
					accepted.Add(1)
				}
			})
		}
		all.Wait()
		testkit.Advance(10 * time.Second)
		require.Positive(t, accepted.Load())
		assert.Len(t, r.heard.take(), int(accepted.Load()))
		c.Network.HealAll()
	})
}

func TestTopic_StaysStoppedOnceItsBacklogIsDelivered(t *testing.T) {
	r := newReaders(nil)
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		node := c.Add(cluster.WithKinds(pubsub.Kind()))
		c.Add(cluster.WithKinds(r.Kind))
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", r.ID("ada")))
		r.expectOf(t, node, "0", "ada")
		c.Partition(0, 1)
		publish(t, node, "0", "news")
		testkit.Advance(20 * time.Second)
		c.Heal(0, 1)
		testkit.Advance(time.Minute)
		r.heard.expect(t, "ada")

		before := node.Stats().Activations
		testkit.Advance(time.Minute)
		assert.Equal(t, before, node.Stats().Activations)
	})
}
