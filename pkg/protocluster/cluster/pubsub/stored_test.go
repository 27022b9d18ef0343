package pubsub_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withStore returns a kind that only gives its member a store.
func withStore(store state.Store) cluster.Kind {
	return cluster.NewKind("other", actor.PropsFromFunc(func(actor.Context) {}), state.Durable(store, state.Type[int]{}))
}

// volatileTopics returns the kind of a service that has no database.
func volatileTopics(store state.Store) cluster.Kind {
	k := pubsub.Kind()
	k.Props = k.Props.With(actor.WithValue(subscriptions.DefaultKey{}, subscriptions.Default{Store: store, Volatile: true}))
	return k
}

var partitioned = testkit.WithLookup(partition.New())

func TestTopic_DoesNotNeedTheStoreToMove(t *testing.T) {
	store, r := memory.New(), newReaders(nil)
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		r.change(t, c.Node(0), pubsub.SubscribeIdentity, "ada")
		testkit.Advance(40 * time.Second) // the topics stop, but not yet their registries
		store.Down(nil)
		r.expect(t, c.Node(0), "ada")
		c.Leave(1)
		r.expect(t, c.Node(0), "ada")
		store.Up()
	}, hosting, partitioned, testkit.WithKinds(r.Kind, withStore(store)))
}

func TestTopic_MovesWithWhatWaitsForItsList(t *testing.T) {
	store, i := memory.New(), new(inbox)
	reader := cluster.NewKind("reader", actor.PropsFromFunc(i.receive))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "news", reader.ID("ada")))
		c.Kill(0)
		c.Restart(0)
		client := c.AddClient()
		store.Down(nil)
		plain, _ := subscribe(t, client, "news")

		var want []any
		for round := range 3 {
			for range 3 {
				want = append(want, fmt.Sprint(len(want)))
				publish(t, client, "news", want[len(want)-1])
			}
			if round < 2 {
				c.Add()
				require.NoError(t, c.Node(2*round).Leave(t.Context()))
			}
		}
		i.expect(t)

		store.Up()
		testkit.Advance(5 * time.Second)
		i.expect(t, want...)
		plain.expect(t, want...)
		assert.Zero(t, missed(c))
	}, hosting, partitioned, testkit.WithKinds(reader, withStore(store)))
}

func TestPublish_IsRefusedWhenTooMuchWaitsForTheList(t *testing.T) {
	store, r := memory.New(), newReaders(nil)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "0", r.ID("ada")))
		c.Kill(0)
		node := c.Restart(0)
		store.Down(nil)
		for range 4096 {
			publish(t, node, "0", "news")
		}
		require.ErrorIs(t, pubsub.Publish(t.Context(), node.Cluster, "0", "news"), actor.ErrOverloaded)

		store.Up()
		testkit.Advance(5 * time.Second)
		assert.Len(t, r.heard.take(), 4096)
		assert.Zero(t, missed(c))
	}, hosting, testkit.WithKinds(r.Kind, withStore(store)))
}

// listingStore counts the queries for subscriptions.
type listingStore struct {
	driver.Store

	queries atomic.Int64
}

func (s *listingStore) Identities(ctx context.Context, kind, prefix, after string, limit int) ([]string, error) {
	if strings.HasPrefix(prefix, "topic/") {
		s.queries.Add(1)
	}
	return s.Store.Identities(ctx, kind, prefix, after, limit)
}

func TestTopic_SparesAStoreThatIsDown(t *testing.T) {
	base := memory.New()
	store := &listingStore{Store: base}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		base.Down(nil)
		for k := range 30 {
			publish(t, c.Node(0), fmt.Sprint(k), "news")
		}
		testkit.Advance(0) // the first loads end
		before := store.queries.Load()
		testkit.Advance(10 * time.Second)
		assert.LessOrEqual(t, store.queries.Load()-before, int64(41))

		base.Up()
		testkit.Advance(5 * time.Second)
	}, hosting, testkit.WithKinds(withStore(store)))
}

func TestUnsubscribeIdentity_ThatHasFailedDoesNotUndoALaterChange(t *testing.T) {
	store := memory.New()
	r := newReaders(store)
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		r.change(t, c.Node(0), pubsub.SubscribeIdentity, "ada")
		store.Down(nil)
		require.Error(t, pubsub.UnsubscribeIdentity(t.Context(), c.Node(0).Cluster, "0", r.ID("ada")))
		store.Up()
		r.change(t, c.Node(1), pubsub.SubscribeIdentity, "ada")
		testkit.Advance(15 * time.Second)
		r.expect(t, c.Node(0), "ada")
	}, hosting, testkit.WithKinds(r.Kind))
}

// slowStore delays each load and save.
type slowStore struct{ driver.Store }

func (s slowStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	<-time.After(10 * time.Millisecond)
	return s.Store.Load(ctx, id, token)
}

func (s slowStore) Save(ctx context.Context, c *driver.Change) error {
	<-time.After(10 * time.Millisecond)
	return s.Store.Save(ctx, c)
}

func TestSubscribeIdentity_SavesConcurrentChangesTogether(t *testing.T) {
	r := newReaders(nil)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "0", r.ID("first")))
		began := time.Now()
		var all sync.WaitGroup
		for k := range 1000 {
			all.Go(func() {
				assert.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "0", r.ID(fmt.Sprint(k))))
			})
		}
		all.Wait()
		assert.Less(t, time.Since(began), 500*time.Millisecond)
	}, hosting, testkit.WithKinds(r.Kind, withStore(slowStore{memory.New()})))
}

func TestSubscribeIdentity_MovesBetweenMembersWithDifferentStores(t *testing.T) {
	for name, kinds := range map[string]func() (first, second []cluster.Kind){
		"volatile": func() (_, _ []cluster.Kind) {
			return []cluster.Kind{volatileTopics(memory.New())}, []cluster.Kind{volatileTopics(memory.New())}
		},
	} {
		t.Run(name, func(t *testing.T) {
			if !soak.Long() {
				t.Skip("it waits until the registries have forgotten their recent changes")
			}
			r := newReaders(nil)
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				first, second := kinds()
				node := c.Add(cluster.WithKinds(first...), cluster.WithKinds(r.Kind))
				r.change(t, node, pubsub.SubscribeIdentity, "ada", "bob")
				c.Add(cluster.WithKinds(second...))
				r.expect(t, node, "ada", "bob")

				r.change(t, node, pubsub.UnsubscribeIdentity, "bob")
				r.change(t, node, pubsub.SubscribeIdentity, "eve")
				testkit.Advance(12 * time.Minute)
				c.Leave(1)
				r.expect(t, node, "ada", "eve")
			}, partitioned)
		})
	}
}

func TestSubscribeIdentity_IsCopiedToAnotherStore(t *testing.T) {
	r, second := newReaders(nil), withStore(memory.New())
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		r.change(t, c.Add(cluster.WithKinds(withStore(memory.New()))), pubsub.SubscribeIdentity, "ada")
		node := c.Add(cluster.WithKinds(second))
		c.Leave(0)
		r.expect(t, node, "ada")
		c.Kill(1)
		r.expect(t, c.Add(cluster.WithKinds(second)), "ada")
	}, hosting, testkit.WithKinds(r.Kind))
}

func TestJoin_RefusesAHostOfTopicsWithOtherStores(t *testing.T) {
	with, without := cluster.WithKinds(pubsub.Kind(), withStore(memory.New())), cluster.WithKinds(pubsub.Kind())
	for _, order := range [][]cluster.Option{{with, without}, {without, with}} {
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			c.Add(order[0])
			err := c.New(order[1]).Join(t.Context())
			require.ErrorContains(t, err, "pubsub.Kind()")
			require.ErrorContains(t, err, "no store")
			c.Add(order[0])
		}, partitioned)
	}
}

func TestSubscribeIdentity_FailsIfTheHostsOfTopicsLackTheStore(t *testing.T) {
	for _, hosted := range [][]cluster.Kind{{pubsub.Kind()}, {pubsub.Kind(), withStore(memory.New())}} {
		r := newReaders(memory.New())
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			c.Add(cluster.WithKinds(r.Kind))
			c.Add(cluster.WithKinds(hosted...))
			c.AwaitMembers(2)
			c.AddClient()
			for _, node := range c.Nodes() {
				require.ErrorContains(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", r.ID("ada")), "lack the store")
				require.NoError(t, pubsub.UnsubscribeIdentity(t.Context(), node.Cluster, "0", r.ID("ada")))
			}
		}, partitioned)
	}
}

func TestErase_EndsSubscriptionsOnMembersWithoutItsKind(t *testing.T) {
	store := memory.New()
	r := newReaders(store)
	first := cluster.NewKind("a", actor.PropsFromFunc(func(actor.Context) {}), state.Durable(memory.New(), state.Type[int]{}))
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		node := c.Add(cluster.WithKinds(r.Kind))
		c.Add(cluster.WithKinds(pubsub.Kind(), first, withStore(store)))
		c.AwaitMembers(2)
		r.change(t, node, pubsub.SubscribeIdentity, "ada", "bob")
		r.change(t, c.AddClient(), pubsub.SubscribeIdentity, "eve")
		r.erase(t, node, "bob", "eve")
	}, partitioned)
}

func TestErase_EndsAVolatileSubscriptionThatItsMemberHasMade(t *testing.T) {
	r := newReaders(memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		r.change(t, c.Node(0), pubsub.SubscribeIdentity, "ada", "bob")
		r.erase(t, c.Node(0), "bob")
	}, partitioned, testkit.WithKinds(r.Kind, volatileTopics(memory.New())))
}

// erase erases the named readers, and expects that only ada still subscribes.
func (r *readers) erase(t *testing.T, node *testkit.Node, names ...string) {
	t.Helper()
	for _, name := range names {
		_, err := cluster.Request[string](t.Context(), node.Cluster, r.ID(name), "erase")
		require.NoError(t, err)
	}
	r.expect(t, node, "ada")
	testkit.Advance(10 * time.Second) // the node renews what it has subscribed
	r.expect(t, node, "ada")
}

func TestTopic_StartsWhileChangesWaitForAStoreThatHangs(t *testing.T) {
	store, r := memory.New(), newReaders(nil)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "0", r.ID("ada")))
		testkit.Advance(40 * time.Second) // the topic stops
		store.Slow(time.Hour)
		var callers sync.WaitGroup
		for range 2 {
			client := c.AddClient()
			callers.Go(func() {
				for pubsub.SubscribeIdentity(t.Context(), client.Cluster, "0", r.ID("bob")) != nil {
					<-time.After(100 * time.Millisecond)
				}
			})
		}

		testkit.Advance(5 * time.Second)
		r.expectOf(t, c.Node(0), "0", "ada")
		store.Slow(0)
		callers.Wait()
		r.expectOf(t, c.Node(0), "0", "ada", "bob")
	}, hosting, partitioned, testkit.WithKinds(r.Kind, withStore(store)))
}

func TestTopic_ReadsTheStoreAgainBeforeItStarts(t *testing.T) {
	store := memory.New()
	r := newReaders(store)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		r.change(t, c.Node(0), pubsub.SubscribeIdentity, "ada", "bob")
		require.NoError(t, state.EraseStored(t.Context(), store, r.ID("bob")))
		testkit.Advance(70 * time.Second)
		r.expect(t, c.Node(0), "ada")
	}, hosting, testkit.WithKinds(r.Kind))
}

func TestErase_OfManySubscribersIsKnownToTheirTopicAtOnce(t *testing.T) {
	store := memory.New()
	r := newReaders(store)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		all := func(command string) {
			var calls sync.WaitGroup
			for i := range 300 {
				calls.Go(func() {
					_, err := cluster.Request[string](t.Context(), node.Cluster, r.ID(fmt.Sprint(i)), command)
					assert.NoError(t, err)
				})
			}
			calls.Wait()
		}
		all("subscribe")
		store.Slow(10 * time.Millisecond)

		all("erase")
		r.expectOf(t, node, "0")
	}, hosting, testkit.WithKinds(r.Kind))
}

func TestErase_SucceedsWhileARegistryIsUnreachable(t *testing.T) {
	r := newReaders(memory.New())
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		name := ""
		for i := 0; name == ""; i++ {
			pid, err := node.Locate(t.Context(), r.ID(fmt.Sprint(i)))
			require.NoError(t, err)
			if pid.Address == node.System().Address() {
				name = fmt.Sprint(i)
			}
		}
		for topic := range 20 { // some of which are on the other member
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, fmt.Sprint(topic), r.ID(name)))
		}

		c.Partition(0, 1)
		began := time.Now()
		_, err := cluster.Request[string](t.Context(), node.Cluster, r.ID(name), "erase")
		require.NoError(t, err)
		assert.LessOrEqual(t, time.Since(began), subscriptions.MaxNotice)

		c.Network.HealAll()
		testkit.Advance(2 * time.Minute)
		for topic := range 20 {
			r.expectOf(t, node, fmt.Sprint(topic))
		}
	}, hosting, testkit.WithKinds(r.Kind))
}

func TestErase_DoesNotEndALaterSubscription(t *testing.T) {
	for name, others := range map[string][]cluster.Kind{"one store": nil, "two stores": {withStore(memory.New())}} {
		t.Run(name, func(t *testing.T) {
			r := newReaders(memory.New())
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node := c.Node(0)
				require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", r.ID("ada")))
				r.expectOf(t, node, "0", "ada")

				late := &clusterpb.IdentityChange{Removed: []*clusterpb.Subscriber{{Kind: "reader", Id: []byte("ada")}}, Stored: true}
				_, err := cluster.Request[any](t.Context(), node.Cluster, cluster.Identity{Kind: subscriptions.RegistryKind, Identity: "0"},
					&clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Change{Change: late}})
				require.NoError(t, err)

				r.expectOf(t, node, "0", "ada")
				testkit.Advance(time.Minute)
				r.expectOf(t, node, "0", "ada")
			}, hosting, testkit.WithKinds(r.Kind), testkit.WithKinds(others...))
		})
	}
}
