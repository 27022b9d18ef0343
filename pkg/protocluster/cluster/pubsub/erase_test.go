package pubsub_test

import (
	"context"
	"fmt"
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
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// counters is a kind whose actors count the message "news" in their state. A request is a list of commands.
type counters struct {
	cluster.Kind

	store   driver.Store
	started inbox
	heard   inbox
}

func newCounters(store driver.Store) *counters {
	k := &counters{store: store}
	k.Kind = cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
		self, _ := cluster.IdentityOf(ctx)
		switch m := ctx.Message().(type) {
		case *actor.Started:
			k.started.receive(ctx.WithMessage(self.Identity))
		case string:
			if m == "news" {
				*state.Of[int](ctx)++
				k.heard.receive(ctx.WithMessage(self.Identity))
				return
			}
			for command := range strings.FieldsSeq(m) {
				switch command {
				case "wait":
					<-time.After(time.Second)
				case "erase":
					state.Erase(ctx)
				case "stop":
					ctx.Stop(ctx.Self())
				}
			}
			ctx.Respond("done")
		}
	}), state.Durable(store, state.Type[int]{}))
	return k
}

func (k *counters) do(t *testing.T, from *testkit.Node, name, commands string) {
	t.Helper()
	_, err := cluster.Request[string](t.Context(), from.Cluster, k.ID(name), commands)
	require.NoError(t, err)
}

func (k *counters) stored(t *testing.T, name string) string {
	t.Helper()
	r, err := k.store.Load(t.Context(), k.ID(name), actor.Token{})
	require.NoError(t, err)
	return string(r.State.JSON)
}

// placedOn returns an identity with the given kind and prefix that belongs on node.
func placedOn(t *testing.T, node *testkit.Node, kind, prefix string) cluster.Identity {
	t.Helper()
	for i := 0; ; i++ {
		id := cluster.Identity{Kind: kind, Identity: prefix + fmt.Sprint(i)}
		pid, err := node.Locate(t.Context(), id)
		require.NoError(t, err)
		if pid.Address == node.System().Address() {
			return id
		}
	}
}

func TestErase_IsNotUndoneByAMemberThatIsCutOff(t *testing.T) {
	for _, commands := range []string{"erase", "erase stop"} {
		t.Run(commands, func(t *testing.T) {
			k := newCounters(memory.New())
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				node, cutOff := c.Node(0), c.Node(1)
				topic := placedOn(t, cutOff, subscriptions.TopicKind, "").Identity
				erased := placedOn(t, node, k.Name, "erased").Identity
				kept := placedOn(t, node, k.Name, "kept").Identity
				for _, name := range []string{erased, kept} {
					require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, topic, k.ID(name)))
				}
				publish(t, cutOff, topic, "news")
				testkit.Advance(time.Second)
				k.started.take()

				c.Partition(0, 1)
				publish(t, cutOff, topic, "news")
				k.do(t, node, erased, commands)
				publish(t, cutOff, topic, "news")
				c.Network.HealAll()
				for range 9 {
					testkit.Advance(10 * time.Second)
					publish(t, cutOff, topic, "news")
				}
				testkit.Advance(time.Second)

				assert.Empty(t, k.stored(t, erased))
				assert.Equal(t, "12", k.stored(t, kept))
				assert.NotContains(t, k.started.take(), erased)
				assert.Zero(t, missed(c))
			}, hosting, testkit.WithKinds(k.Kind))
		})
	}
}

// layouts are the places in which a registry can keep the subscriptions of a kind, as the kinds of each member.
var layouts = map[string]func(k cluster.Kind) [][]cluster.Kind{
	"same store": func(k cluster.Kind) [][]cluster.Kind { return [][]cluster.Kind{{k, pubsub.Kind()}} },
	"no store":   func(k cluster.Kind) [][]cluster.Kind { return [][]cluster.Kind{{k}, {pubsub.Kind()}} },
	"another store": func(k cluster.Kind) [][]cluster.Kind {
		return [][]cluster.Kind{{k}, {pubsub.Kind(), withStore(memory.New())}}
	},
	"volatile": func(k cluster.Kind) [][]cluster.Kind { return [][]cluster.Kind{{k, volatileTopics(memory.New())}} },
}

// Each sequence of three operations runs on a grain of its own. A publication follows each, and another waits in the mailbox
// behind each erasure. The grain must handle exactly those that reach it while it subscribes.
func TestErase_InEverySequence(t *testing.T) {
	operations := []string{"subscribe", "erase", "erase stop", "stop"}
	for name, layout := range layouts {
		t.Run(name, func(t *testing.T) {
			k := newCounters(memory.New())
			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				for _, hosted := range layout(k.Kind) {
					c.Add(cluster.WithKinds(hosted...))
				}
				node, client := c.Node(0), c.AddClient()
				n := len(operations)
				for i := range n * n * n {
					sequence := []string{"subscribe", operations[i%n], operations[i/n%n], operations[i/n/n]}
					name, subscribed := strings.Join(sequence, ", "), false
					for _, operation := range sequence {
						switch operation {
						case "subscribe":
							require.NoError(t, pubsub.SubscribeIdentity(t.Context(), client.Cluster, name, k.ID(name)))
							subscribed = true
						case "stop":
							k.do(t, node, name, operation)
						default:
							require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID(name), "wait "+operation))
							testkit.Advance(0)
							k.started.take()
							publish(t, node, name, "news")
							testkit.Advance(time.Second)
							require.Empty(t, k.started.take(), name)
							subscribed = false
						}

						publish(t, node, name, "news")
						testkit.Advance(0)
						if heard := k.heard.take(); subscribed {
							require.Len(t, heard, 1, name)
						} else {
							require.Empty(t, heard, name)
							require.Empty(t, k.stored(t, name), name)
						}
					}
				}
			}, partitioned)
		})
	}
}

func TestErase_KeepsTheMessagesBehindADroppedPublication(t *testing.T) {
	k := newCounters(memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID("ada")))
		publish(t, node, "0", "news")
		require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID("ada"), "wait erase stop"))
		for range 20 { // more than a message's hops
			publish(t, node, "0", "news")
		}
		require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID("ada"), "news"))
		k.do(t, node, "ada", "")

		assert.Equal(t, "1", k.stored(t, "ada"))
		k.started.expect(t, "ada", "ada")
	}, hosting, testkit.WithKinds(k.Kind))
}

func TestErase_KeepsAPublicationThatASubscriberForwards(t *testing.T) {
	k := newCounters(memory.New())
	var to atomic.Pointer[actor.PID]
	forwarder := cluster.NewKind("forwarder", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "news" {
			ctx.Forward(to.Load())
		}
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		for _, id := range []cluster.Identity{k.ID("ada"), forwarder.ID("1")} {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", id))
		}
		k.do(t, node, "ada", "erase")
		pid, err := node.Locate(t.Context(), k.ID("ada"))
		require.NoError(t, err)
		to.Store(pid)

		publish(t, node, "0", "news")
		k.heard.expect(t, "ada")
	}, hosting, testkit.WithKinds(k.Kind, forwarder))
}

func TestEraseStored_IsNotUndoneByAPublication(t *testing.T) {
	k := newCounters(memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID("ada")))
		publish(t, node, "0", "news")
		testkit.Advance(time.Second)

		require.NoError(t, state.EraseStored(t.Context(), k.store, k.ID("ada")))
		for range 3 {
			publish(t, node, "0", "news")
			testkit.Advance(time.Second)
		}
		assert.Empty(t, k.stored(t, "ada"))
	}, hosting, testkit.WithKinds(k.Kind))
}

// readingStore counts the loads of subscriptions.
type readingStore struct {
	driver.Store

	loads atomic.Int64
}

func (s *readingStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if id.Kind == subscriptions.RecordKind {
		s.loads.Add(1)
	}
	return s.Store.Load(ctx, id, token)
}

func TestPublish_ReadsASubscriptionOnlyOnceAfterAnErasure(t *testing.T) {
	base := memory.New()
	store := &readingStore{Store: base}
	k := newCounters(store)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID("ada"), "news")) // which gives it a state
		k.heard.expect(t, "ada")
		for want, commands := range []string{"stop", "erase"} {
			k.do(t, node, "ada", commands)
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID("ada")))
			testkit.Advance(time.Second)
			store.loads.Store(0)
			for range 5 {
				publish(t, node, "0", "news")
			}
			assert.Len(t, k.heard.take(), 5)
			assert.EqualValues(t, want, store.loads.Load())
		}

		k.do(t, node, "ada", "erase")
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID("ada")))
		base.Down(nil)
		publish(t, node, "0", "news")
		testkit.Advance(20 * time.Second)
		base.Up()
		testkit.Advance(10 * time.Second)
		assert.Equal(t, "1", k.stored(t, "ada"), "the publication waits for the store")
	}, hosting, testkit.WithKinds(k.Kind))
}
