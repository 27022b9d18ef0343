package pubsub_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var quiet = testkit.WithClusterLogger(slog.New(slog.DiscardHandler))

// rationedStore fails all writes with err, once it has made a number of them.
type rationedStore struct {
	driver.Store

	left atomic.Int64
	err  error
}

func (s *rationedStore) Save(ctx context.Context, c *driver.Change) error {
	if s.left.Add(-1) < 0 {
		return s.err
	}
	return s.Store.Save(ctx, c)
}

func (s *rationedStore) Erase(ctx context.Context, c *driver.Change) error {
	if s.left.Add(-1) < 0 {
		return s.err
	}
	return s.Store.Erase(ctx, c)
}

// The store fails from each write of an erasure on. The grain must keep its state and all subscriptions, or lose both.
func TestErase_IsAtomicWithItsSubscriptions(t *testing.T) {
	const subscriptions, writes, plenty = 2, 7, 1 << 20 // two notes, the erasure, and two records for each subscription
	for _, row := range []struct {
		name    string
		err     error
		offline bool
	}{{"refusal", driver.ErrRefused, false}, {"outage", actor.ErrNotDelivered, false}, {"EraseStored", driver.ErrRefused, true}} {
		t.Run(row.name, func(t *testing.T) {
			store := &rationedStore{Store: memory.New(), err: row.err}
			k := newCounters(store)
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node := c.Node(0)
				for allowed := range int64(writes + 1) {
					id := k.ID(fmt.Sprint(allowed))
					forTopics := func(f func(topic string)) {
						for i := range subscriptions {
							f(fmt.Sprint(id, i))
						}
						testkit.Advance(time.Second)
					}
					store.left.Store(plenty)
					forTopics(func(topic string) { require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, topic, id)) })
					forTopics(func(topic string) { publish(t, node, topic, "news") })

					store.left.Store(allowed)
					var err error
					if row.offline {
						err = state.EraseStored(t.Context(), store, id)
					} else {
						_, err = cluster.Request[string](t.Context(), node.Cluster, id, "erase")
					}
					testkit.Advance(5 * time.Second)
					store.left.Store(plenty)
					forTopics(func(topic string) { publish(t, node, topic, "news") })

					if allowed <= subscriptions {
						require.Error(t, err)
						assert.Equal(t, "4", k.stored(t, id.Identity), "after %d writes", allowed)
					} else {
						require.NotErrorIs(t, err, actor.ErrNotDelivered)
						assert.Empty(t, k.stored(t, id.Identity), "after %d writes", allowed)
					}
				}
			}, hosting, testkit.WithKinds(k.Kind), quiet)
		})
	}
}

func TestErase_ThatHasFailedKeepsTheSubscriptionOfAnErasedGrain(t *testing.T) {
	store := &rationedStore{Store: memory.New(), err: driver.ErrRefused}
	k := newCounters(store)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		store.left.Store(4) // an erasure, the subscription's two records, and the note in one of them
		require.NoError(t, state.EraseStored(t.Context(), store, k.ID("ada")))
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID("ada")))
		require.ErrorIs(t, state.EraseStored(t.Context(), store, k.ID("ada")), driver.ErrRefused)

		store.left.Store(1)
		publish(t, node, "0", "news")
		k.heard.expect(t, "ada")
	}, hosting, testkit.WithKinds(k.Kind))
}

func TestUnsubscribeIdentity_InAStopHookWhileTheLastHostsLeave(t *testing.T) {
	for name, layout := range map[string]func(k cluster.Kind, store state.Store) [][]cluster.Kind{
		"one member": func(k cluster.Kind, _ state.Store) [][]cluster.Kind { return [][]cluster.Kind{{k, pubsub.Kind()}} },
		"three members": func(k cluster.Kind, _ state.Store) [][]cluster.Kind {
			return [][]cluster.Kind{{k, pubsub.Kind()}, {k, pubsub.Kind()}, {k, pubsub.Kind()}}
		},
		"topics elsewhere": func(k cluster.Kind, store state.Store) [][]cluster.Kind {
			return [][]cluster.Kind{{k}, {pubsub.Kind(), withStore(store)}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			store, heard := memory.New(), new(inbox)
			kind := cluster.NewKind("session", actor.PropsFromFunc(func(ctx actor.Context) {
				if _, stopping := ctx.Message().(*actor.Stopping); stopping {
					self, _ := cluster.IdentityOf(ctx)
					assert.NoError(t, pubsub.UnsubscribeIdentity(ctx, cluster.FromContext(ctx), "news", self))
				}
				heard.receive(ctx)
			}), state.Durable(store, state.Type[int]{}))
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				const sessions = 12
				for _, hosted := range layout(kind, store) {
					c.Add(cluster.WithKinds(hosted...))
				}
				for i := range sessions {
					require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "news", kind.ID(fmt.Sprint(i))))
				}
				publish(t, c.Node(0), "news", "before")
				testkit.Advance(time.Second)
				require.Len(t, heard.take(), sessions)

				var left sync.WaitGroup
				for _, n := range c.Nodes() {
					left.Go(func() { assert.NoError(t, n.Leave(t.Context())) })
				}
				left.Wait()
				publish(t, c.Add(cluster.WithKinds(kind, pubsub.Kind())), "news", "after")
				testkit.Advance(time.Second)
				heard.expect(t)
			})
		})
	}
}
