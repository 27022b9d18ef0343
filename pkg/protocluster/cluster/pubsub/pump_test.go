package pubsub_test

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The topic's member accepts publications while it is cut off, and is removed. They must not arrive after the new topic's, whether
// the member first reaches the subscribers or first rejoins.
func TestPublish_KeepsOrderWhenTheTopicsMemberIsRemoved_Slow(t *testing.T) {
	for _, lag := range []time.Duration{-2 * time.Second, 0, 2 * time.Second} {
		t.Run(lag.String(), func(t *testing.T) {
			grain := new(inbox)
			reader := cluster.NewKind("reader", actor.PropsFromFunc(grain.receive), state.Durable(memory.New(), state.Type[int]{}))
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				host, removed := c.Node(0), c.Node(1)
				topic := placedOn(t, removed, subscriptions.TopicKind, "").Identity
				require.NoError(t, pubsub.SubscribeIdentity(t.Context(), host.Cluster, topic, placedOn(t, host, reader.Name, "")))
				plain, _ := subscribe(t, host, topic)
				publish(t, removed, topic, "0")
				testkit.Advance(time.Second)

				address, _, _ := strings.Cut(testkit.NodeAddress(1), ":")
				c.Network.Isolate(address)
				publish(t, removed, topic, "1")
				publish(t, removed, topic, "2")
				testkit.Advance(20 * time.Second)
				publish(t, host, topic, "3")

				c.Network.HealAll()
				if lag < 0 {
					c.Partition(1, 2)
				} else if lag > 0 {
					c.Partition(1, 0)
				}
				testkit.Advance(lag.Abs())
				c.Network.HealAll()
				testkit.Advance(30 * time.Second)
				grain.expect(t, "0", "3")
				plain.expect(t, "0", "3")
				assert.Equal(t, 4, missed(c))

				c.AwaitMembers(3)
				publish(t, removed, topic, "4")
				testkit.Advance(time.Second)
				grain.expect(t, "4")
				plain.expect(t, "4")
			}, hosting, partitioned, testkit.WithKinds(reader), quiet)
		})
	}
}

// kindWarnings records the attribute "kind" of each warning that has one.
type kindWarnings struct {
	slog.Handler

	kinds atomic.Value
}

func (*kindWarnings) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (w *kindWarnings) WithAttrs([]slog.Attr) slog.Handler { return w }

func (w *kindWarnings) Handle(_ context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if a.Key == "kind" {
			w.kinds.Store(a.Value.String())
		}
	}
	return nil
}

func TestPublish_WaitsForAKindWithoutAGoroutineForEachSubscriber(t *testing.T) {
	const subscribers = 60
	for _, end := range []string{"a host joins", "the kind is dropped"} {
		t.Run(end, func(t *testing.T) {
			store, r, log := memory.New(), newReaders(nil), &kindWarnings{Handler: slog.DiscardHandler}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node := c.Node(0)
				for i := range subscribers {
					require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, fmt.Sprint(i), r.ID(fmt.Sprint(i))))
				}
				testkit.Advance(time.Second)
				before := runtime.NumGoroutine()
				for i := range subscribers {
					publish(t, node, fmt.Sprint(i), "news")
				}
				testkit.Advance(10 * time.Second)
				assert.Less(t, runtime.NumGoroutine()-before, subscribers/2)
				assert.Equal(t, r.Name, log.kinds.Load())

				want := subscribers
				if end == "the kind is dropped" {
					_, err := subscriptions.DropKind(t.Context(), store, r.Name, false)
					require.NoError(t, err)
					testkit.Advance(2 * time.Minute)
					want = 0
				}
				c.Add(cluster.WithKinds(r.Kind))
				testkit.Advance(5 * time.Second)
				assert.Len(t, r.heard.take(), want)
				assert.Equal(t, subscribers-want, missed(c))
			}, hosting, testkit.WithKinds(withStore(store)), testkit.WithClusterLogger(slog.New(log)))
		})
	}
}

// The publication is already on its way when the last host of the subscribers' kind crashes.
func TestPublish_WaitsForACrashedKindWithoutAGoroutineForEachSubscriber(t *testing.T) {
	const subscribers = 300
	r := newReaders(nil)
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		before := runtime.NumGoroutine()
		c.Add(cluster.WithKinds(r.Kind))
		c.AwaitMembers(3)
		topic := placedOn(t, node, subscriptions.TopicKind, "").Identity
		for i := range subscribers {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, topic, r.ID(fmt.Sprint(i))))
		}
		testkit.Advance(time.Second)

		c.Kill(2)
		publish(t, node, topic, "news")
		testkit.Advance(20 * time.Second)
		assert.Less(t, runtime.NumGoroutine()-before, subscribers/2)

		c.Add(cluster.WithKinds(r.Kind))
		testkit.Advance(5 * time.Second)
		assert.Len(t, r.heard.take(), subscribers)
	}, hosting, partitioned, quiet)
}

// A sender on the topic's member keeps the subscriber full. The filters see the first attempt, and one call for all the others.
func TestPublish_ReachesAFullSubscriber_Slow(t *testing.T) {
	var filtered atomic.Int64
	count := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			if call.ID.Kind == "slow" && call.Message == "news" {
				filtered.Add(1)
			}
			return next(ctx, call)
		}
	}
	heard := new(inbox)
	slow := cluster.NewKind("slow", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, isLoad := ctx.Message().([]byte); isLoad {
			<-time.After(500 * time.Millisecond)
		}
		heard.receive(ctx)
	}), cluster.WithMaxQueuedBytes(1))
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		node := c.Add(cluster.WithKinds(pubsub.Kind()), cluster.WithOutgoingFilters(count))
		c.Add(cluster.WithKinds(slow))
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", slow.ID("ada")))

		const loads = 24
		sent := make(chan struct{})
		go func() {
			defer close(sent)
			for range loads {
				assert.NoError(t, cluster.Send(t.Context(), node.Cluster, slow.ID("ada"), make([]byte, 500_000)))
			}
		}()
		testkit.Advance(time.Second)
		publish(t, node, "0", "news")
		<-sent
		testkit.Advance(20 * time.Second)

		assert.True(t, slices.Contains(heard.take(), any("news")))
		assert.EqualValues(t, 2, filtered.Load())
	}, partitioned, testkit.WithSharedMessages())
}

func TestTopic_LeavesMemoryIfItsSubscriptionsAreStored(t *testing.T) {
	withAndWithoutStore(t, func(t *testing.T, r *readers) {
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			node := c.Node(0)
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", r.ID("ada")))
			r.expectOf(t, node, "0", "ada")
			testkit.Advance(90 * time.Second)

			want := uint64(1) // the topic
			if subscriptions.StoresOf([]cluster.Kind{r.Kind}).Durable() {
				want++ // and its registry
			}
			before := node.Stats().Activations
			r.expectOf(t, node, "0", "ada")
			assert.Equal(t, want, node.Stats().Activations-before)
		}, hosting, testkit.WithKinds(r.Kind))
	})
}
