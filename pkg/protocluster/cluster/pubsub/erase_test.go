package pubsub_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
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
	onStart func(actor.Context) // may be nil
}

// newCounters returns a durable kind, unless opts are given.
func newCounters(store driver.Store, opts ...cluster.KindOption) *counters {
	if opts == nil {
		opts = append(opts, state.Durable(store, state.Type[int]{}))
	}
	k := &counters{store: store}
	k.Kind = cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
		self, _ := cluster.IdentityOf(ctx)
		switch m := ctx.Message().(type) {
		case *actor.Started:
			k.started.receive(ctx.WithMessage(self.Identity))
			if k.onStart != nil {
				k.onStart(ctx)
			}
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
				case "zero":
					*state.Of[int](ctx) = 0
				case "stop":
					ctx.Stop(ctx.Self())
				case "panic":
					panic(assert.AnError)
				}
			}
			ctx.Respond("done")
		}
	}), opts...)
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
	"other member": func(k cluster.Kind) [][]cluster.Kind {
		store := k.Props.Value(grains.StateKey{}).(subscriptions.Stored).Driver()
		return [][]cluster.Kind{{k}, {pubsub.Kind(), withStore(store)}}
	},
}

// Each sequence of three operations runs on a grain of its own. A publication follows each, and another waits in the mailbox
// behind each erasure and before each call of UnsubscribeIdentity. The grain must handle exactly those that are published while it
// subscribes, except that an erasure also drops those that are waiting.
func TestErase_InEverySequence_Slow(t *testing.T) {
	operations := []string{"subscribe", "erase", "erase stop", "zero stop", "unsubscribe"}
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
						case "zero stop":
							k.do(t, node, name, operation)
						case "unsubscribe":
							k.do(t, node, name, "zero stop")
							require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID(name), "wait zero"))
							publish(t, node, name, "news")
							testkit.Advance(0)
							require.NoError(t, pubsub.UnsubscribeIdentity(t.Context(), client.Cluster, name, k.ID(name)))
							testkit.Advance(time.Second)
							require.Equal(t, subscribed, len(k.heard.take()) == 1, name)
							k.do(t, node, name, "zero")
							subscribed = false
						default:
							require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID(name), "wait "+operation))
							testkit.Advance(0)
							k.started.take()
							publish(t, node, name, "news")
							testkit.Advance(time.Second)
							_, err := node.Locate(t.Context(), k.ID(name))
							require.NoError(t, err)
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
	store := &readingStore{Store: memory.New()}
	k := newCounters(store)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID("ada"), "news")) // which gives it a state
		k.heard.expect(t, "ada")
		for want, commands := range []string{"zero stop", "erase"} {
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
	}, hosting, testkit.WithKinds(k.Kind))
}

func TestErase_LetsOtherMessagesOvertakeAPublicationThatCannotBeChecked(t *testing.T) {
	for _, meanwhile := range []string{"", "stop"} {
		for _, count := range []int{3, 1100} { // the latter is more than are set aside
			t.Run(fmt.Sprint(count, meanwhile), func(t *testing.T) {
				store := memory.New()
				k := newCounters(store)
				testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
					node := c.Node(0)
					k.do(t, node, "ada", "erase")
					require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID("ada")))
					testkit.Advance(time.Second)

					store.Down(nil)
					publish(t, node, "0", "news")
					testkit.Advance(time.Second)
					_, err := cluster.Request[string](t.Context(), node.Cluster, k.ID("ada"), meanwhile, cluster.Idempotent())
					require.NoError(t, err)
					for range count - 1 {
						publish(t, node, "0", "news")
					}
					testkit.Advance(20 * time.Second)
					assert.Empty(t, k.heard.take())

					store.Up()
					testkit.Advance(time.Minute)
					assert.Equal(t, fmt.Sprint(count), k.stored(t, "ada"))
				}, hosting, testkit.WithKinds(k.Kind))
			})
		}
	}
}

func TestErase_IsNotUndoneByAStartHookAfterAMove(t *testing.T) {
	store := memory.New()
	k := newCounters(store, state.Keep(store, state.Type[int]{}), cluster.Eventual())
	k.onStart = func(ctx actor.Context) {
		self, _ := cluster.IdentityOf(ctx)
		assert.NoError(t, pubsub.SubscribeIdentity(ctx, cluster.FromContext(ctx), "0", self))
	}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		const count = 12
		client := c.AddClient()
		for i := range count {
			k.do(t, client, fmt.Sprint(i), "")
		}
		testkit.Advance(20 * time.Second)
		c.Network.Shape(testkit.Link{Latency: time.Millisecond})
		leaver := (c.NodeOf(client, cluster.Identity{Kind: subscriptions.TopicKind, Identity: "0"}) + 1) % 3

		for i := range count {
			require.NoError(t, cluster.Send(t.Context(), client.Cluster, k.ID(fmt.Sprint(i)), "wait erase stop"))
		}
		testkit.Advance(100 * time.Millisecond)
		publish(t, client, "0", "news")
		c.Leave(leaver)
		testkit.Advance(10 * time.Second)
		publish(t, client, "0", "news")
		testkit.Advance(time.Second)

		assert.Empty(t, k.heard.take())
	}, hosting, testkit.WithKinds(k.Kind))
}

func TestErase_LetsAStartFailAsUsual(t *testing.T) {
	for name, fail := range map[string]func(actor.Context){
		"error": func(ctx actor.Context) {
			ctx.Respond(assert.AnError)
			ctx.Stop(ctx.Self())
		},
		"panic": func(actor.Context) { panic(assert.AnError) },
		"stop":  func(ctx actor.Context) { ctx.Stop(ctx.Self()) },
	} {
		t.Run(name, func(t *testing.T) {
			k := newCounters(memory.New())
			var failing atomic.Bool
			k.onStart = func(ctx actor.Context) {
				if failing.Load() {
					fail(ctx)
				}
			}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node := c.Node(0)
				require.NoError(t, state.EraseStored(t.Context(), k.store, k.ID("erased")))
				failing.Store(true)
				starts := map[string]int{}
				for _, name := range []string{"new", "erased"} {
					_, err := cluster.Request[string](t.Context(), node.Cluster, k.ID(name), "")
					_, failed := errors.AsType[*cluster.ActivationError](err)
					require.Error(t, err)
					assert.Equal(t, !strings.HasSuffix(t.Name(), "stop"), failed, "%s: %v", name, err)

					k.started.take()
					require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID(name), "news"))
					testkit.Advance(3 * time.Minute)
					starts[name] = len(k.started.take())
				}
				assert.Less(t, starts["erased"], 2*starts["new"], "the starts back off")

				failing.Store(false)
				testkit.Advance(10 * time.Minute)
				assert.Equal(t, k.stored(t, "new"), k.stored(t, "erased"))
			}, hosting, testkit.WithKinds(k.Kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
		})
	}
}

func TestErase_IsNotUndoneByAReceiveTimeout(t *testing.T) {
	k := newCounters(memory.New())
	k.Props = k.Props.With(actor.WithReceiveTimeout(time.Second))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, state.EraseStored(t.Context(), k.store, k.ID("ada")))
		_, err := c.Node(0).Locate(t.Context(), k.ID("ada"))
		require.NoError(t, err)

		testkit.Advance(time.Minute)
		assert.Empty(t, k.started.take())
	}, hosting, testkit.WithKinds(k.Kind))
}

func TestErase_IsNotUndoneLongAfterAFailedStart_Slow(t *testing.T) {
	k := newCounters(memory.New())
	k.onStart = func(actor.Context) { panic(assert.AnError) }
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, state.EraseStored(t.Context(), k.store, k.ID("ada")))
		_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, k.ID("ada"), "")
		require.Error(t, err)
		testkit.Advance(time.Hour)
		k.started.take()

		_, err = c.Node(0).Locate(t.Context(), k.ID("ada"))
		require.NoError(t, err)
		assert.Empty(t, k.started.take())
	}, hosting, testkit.WithKinds(k.Kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestErase_IsNotUndoneByAnOutageLongAfterAFailedStart_Slow(t *testing.T) {
	store := memory.New()
	k := newCounters(store)
	k.onStart = func(actor.Context) { panic(assert.AnError) }
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, state.EraseStored(t.Context(), k.store, k.ID("ada")))
		_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, k.ID("ada"), "")
		require.Error(t, err)
		testkit.Advance(time.Hour)
		k.started.take()

		store.Down(assert.AnError)
		_, err = c.Node(0).Locate(t.Context(), k.ID("ada"))
		require.Error(t, err)
		store.Up()
		testkit.Advance(5 * time.Second)

		_, err = c.Node(0).Locate(t.Context(), k.ID("ada"))
		require.NoError(t, err)
		assert.Empty(t, k.started.take())
	}, hosting, testkit.WithKinds(k.Kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestErase_LetsAGrainBeUsedAgainAsUsual(t *testing.T) {
	store := memory.New()
	var seen inbox
	k := newCounters(store, func(k *cluster.Kind) {
		k.Props = k.Props.With(actor.WithReceiverMiddleware(func(next actor.ReceiveFunc) actor.ReceiveFunc {
			return func(ctx actor.Context) {
				if _, isCommand := ctx.Message().(string); isCommand {
					seen.receive(ctx)
				}
				next(ctx)
			}
		}))
	}, state.Keep(store, state.Type[int]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, state.EraseStored(t.Context(), store, k.ID("ada")))
		k.do(t, c.Node(0), "ada", "wait")
		assert.Len(t, seen.take(), 1, "a middleware sees the first message once")
		assert.Len(t, k.started.take(), 1)

		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, k.ID("ada"), "panic"))
		testkit.Advance(5 * time.Second)
		assert.Len(t, k.started.take(), 1, "a restart runs the start hook without another message")
	}, hosting, testkit.WithKinds(k.Kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestErase_IsRecordedUntilAStateIsStored(t *testing.T) {
	store := memory.New()
	journal := state.Journal[int, int]{Apply: func(sum, n *int) { *sum += *n }}
	for name, format := range map[string]cluster.KindOption{
		"type": state.Durable(store, state.Type[int]{}), "journal": state.Durable(store, journal),
	} {
		t.Run(name, func(t *testing.T) {
			kind := cluster.NewKind(name, actor.PropsFromFunc(func(ctx actor.Context) {
				switch m := ctx.Message(); {
				case m == "erase":
					state.Erase(ctx)
				case m == "add" && name == "journal":
					state.Raise(ctx, new(1))
				case m == "add":
					*state.Of[int](ctx)++
				}
				ctx.Respond("done")
			}), format)
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				for i, step := range []struct {
					message string
					erased  bool
				}{{"read", false}, {"add", false}, {"erase", true}, {"read", true}, {"add", false}, {"read", false}} {
					_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, kind.ID("ada"), step.message,
						cluster.WithIdempotencyKey(fmt.Sprint(i)))
					require.NoError(t, err)
					r, err := store.Load(t.Context(), kind.ID("ada"), actor.Token{})
					require.NoError(t, err)
					assert.Equal(t, step.erased, r.State.Type == -1, "after step %d", i)
				}
			}, testkit.WithKinds(kind))
		})
	}
}

func TestPublish_LeavesAllHeadersToThePublisher(t *testing.T) {
	const count, size = 32, len("00") + len("value")
	withHeaders := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			for i := range count {
				call.SetHeader(fmt.Sprintf("%02d", i), "value")
			}
			return next(ctx, call)
		}
	}
	store := memory.New()
	k := newCounters(store)
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		limit := cluster.WithMaxHeaderBytes(count * size)
		node := c.Add(cluster.WithKinds(k.Kind))
		c.Add(cluster.WithKinds(pubsub.Kind(), withStore(store)), limit)
		c.AwaitMembers(2)
		client := c.AddClient(cluster.WithOutgoingFilters(withHeaders), limit)
		for _, name := range []string{"kept", "erased"} {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "0", k.ID(name)))
		}
		require.NoError(t, cluster.Send(t.Context(), node.Cluster, k.ID("erased"), "wait erase"))

		publish(t, client, "0", "news")
		testkit.Advance(2 * time.Second)
		k.heard.expect(t, "kept")
	}, partitioned)
}
