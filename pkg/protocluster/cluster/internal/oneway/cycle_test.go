package oneway_test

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
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A web is a kind of grains that pass pages on. The first byte of a page is the number of hops that it has left.
type web struct {
	next  map[cluster.Identity][]cluster.Identity // each gets a copy
	delay map[cluster.Identity]time.Duration      // beyond a millisecond for each page

	takesTurns bool // each page goes to only one of next
	turns      atomic.Int64

	sent, handled, failed atomic.Int64
	longestFailure        atomic.Int64
	lastError             atomic.Pointer[error]
}

const pageSize = 4 << 10

func page(hops byte) *wrapperspb.BytesValue {
	body := make([]byte, pageSize)
	body[0] = hops
	return wrapperspb.Bytes(body)
}

func (w *web) receive(ctx actor.Context) {
	p, ok := ctx.Message().(*wrapperspb.BytesValue)
	if !ok {
		return
	}
	self, _ := cluster.IdentityOf(ctx)
	<-time.After(time.Millisecond + w.delay[self])
	defer w.handled.Add(1)
	if p.GetValue()[0] == 0 {
		return
	}

	receivers := w.next[self]
	if w.takesTurns && len(receivers) > 1 {
		receivers = receivers[int(w.turns.Add(1))%len(receivers):][:1]
	}
	for _, to := range receivers {
		began := time.Now()
		if err := cluster.Send(ctx, cluster.FromContext(ctx), to, page(p.GetValue()[0]-1)); err != nil {
			w.failed.Add(1)
			w.lastError.Store(&err)
			w.longestFailure.Store(max(w.longestFailure.Load(), int64(time.Since(began))))
		} else {
			w.sent.Add(1)
		}
	}
}

// flood sends pages to each of ids from its own goroutine, and waits until all pages have been handled.
func (w *web) flood(t *testing.T, from *cluster.Cluster, ids []cluster.Identity, pages int, hops byte) {
	t.Helper()
	var producers sync.WaitGroup
	for _, id := range ids {
		producers.Go(func() {
			ctx := within(t, 5*time.Minute)
			for range pages {
				assert.NoError(t, cluster.Send(ctx, from, id, page(hops)))
				w.sent.Add(1)
			}
		})
	}
	producers.Wait()
	advanceUntil(2*time.Minute, func() bool { return w.handled.Load() == w.sent.Load() })
	assert.Equal(t, w.sent.Load(), w.handled.Load(), "pages handled")
}

func (w *web) requireNoFailure(t *testing.T) {
	t.Helper()
	if err := w.lastError.Load(); err != nil {
		t.Fatalf("%d sends of handlers have failed: %v", w.failed.Load(), *err)
	}
}

// forEachWeb runs f with each sort of limit and state, on one member and on two.
func forEachWeb(t *testing.T, f func(t *testing.T, c *testkit.Cluster, w *web, members int)) {
	t.Helper()
	const limit = 16
	for _, variant := range []string{"bytes", "mailbox", "durable", "batched"} {
		for members := 1; members <= 2; members++ {
			t.Run(fmt.Sprint(variant, " on ", members), func(t *testing.T) {
				w := &web{next: map[cluster.Identity][]cluster.Identity{}, delay: map[cluster.Identity]time.Duration{}}
				props, opts := actor.PropsFromFunc(w.receive), []cluster.KindOption{cluster.WithMaxQueuedBytes(limit * pageSize)}
				switch variant {
				case "mailbox":
					props, opts = props.With(actor.WithMailboxLimit(limit)), nil
				case "durable", "batched":
					props = actor.PropsFromFunc(func(ctx actor.Context) {
						w.receive(ctx)
						*state.Of[int](ctx)++
					})
					opts = append(opts, state.Durable(memory.New(), state.Type[int]{}))
				}
				if variant == "batched" {
					opts = append(opts, state.BatchCommits())
				}
				run(t, members, []cluster.Kind{cluster.NewKind("web", props, opts...)}, func(t *testing.T, c *testkit.Cluster) {
					f(t, c, w, members)
				})
			})
		}
	}
}

func TestCycle_Drains_Slow(t *testing.T) {
	for _, length := range []int{1, 2, 5} {
		t.Run(fmt.Sprint(length, " grains"), func(t *testing.T) {
			forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
				ring := spread(c, "web", length, members)
				for i, id := range ring {
					w.next[id] = []cluster.Identity{ring[(i+1)%length]}
				}
				w.flood(t, c.Node(0).Cluster, ring, 600/length, 3)
				w.requireNoFailure(t)
			})
		})
	}
}

// Each spoke is in a cycle with the hub, and also feeds the others' cycles.
func TestCycle_StarDrains_Slow(t *testing.T) {
	forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
		ids := spread(c, "web", 9, members)
		w.takesTurns, w.next[ids[0]] = true, ids[1:]
		for _, spoke := range ids[1:] {
			w.next[spoke] = ids[:1]
		}
		w.flood(t, c.Node(0).Cluster, ids, 60, 5)
		w.requireNoFailure(t)
	})
}

func TestCycle_TooLongToSearchDrains_Slow(t *testing.T) {
	forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
		ring := spread(c, "web", 10, members)
		for i, id := range ring {
			w.next[id] = []cluster.Identity{ring[(i+1)%len(ring)]}
		}
		w.flood(t, c.Node(0).Cluster, ring, 25, 1)
		w.requireNoFailure(t)
	})
}

func TestCycle_OfDifferentLimitsDrains_Slow(t *testing.T) {
	w := &web{next: map[cluster.Identity][]cluster.Identity{}}
	small := cluster.NewKind("small", actor.PropsFromFunc(w.receive), cluster.WithMaxQueuedBytes(16*pageSize))
	large := cluster.NewKind("large", actor.PropsFromFunc(w.receive), cluster.WithMaxQueuedBytes(512*pageSize))
	a, b := small.ID("a"), large.ID("b")
	w.next[a], w.next[b] = []cluster.Identity{b}, []cluster.Identity{a}
	run(t, 1, []cluster.Kind{small, large}, func(t *testing.T, c *testkit.Cluster) {
		w.flood(t, c.Node(0).Cluster, []cluster.Identity{a, b}, 1200, 3)
		w.requireNoFailure(t)
	})
}

// The senders have filled the memory of their kind, which their idle receivers share.
func TestPipeline_WithinAFullKindDrains_Slow(t *testing.T) {
	const senders, pages = 100, 8
	var handled atomic.Int64
	body := make([]byte, 1<<20)
	kind := cluster.NewKind("relay", actor.PropsFromFunc(func(ctx actor.Context) {
		self, _ := cluster.IdentityOf(ctx)
		if m, ok := ctx.Message().(*wrapperspb.BytesValue); ok && strings.HasSuffix(self.Identity, "-last") {
			handled.Add(1)
		} else if ok {
			<-time.After(100 * time.Millisecond)
			next := cluster.Identity{Kind: self.Kind, Identity: self.Identity + "-last"}
			assert.NoError(t, cluster.Send(ctx, cluster.FromContext(ctx), next, m))
		}
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		var producers sync.WaitGroup
		for i := range senders {
			producers.Go(func() {
				for range pages {
					assert.NoError(t, cluster.Send(within(t, time.Minute), c.Node(0).Cluster, kind.ID(fmt.Sprint(i)), wrapperspb.Bytes(body)))
				}
			})
		}
		producers.Wait()
		advanceUntil(time.Minute, func() bool { return handled.Load() == senders*pages })
		assert.EqualValues(t, senders*pages, handled.Load())
	}, testkit.WithKinds(kind), testkit.WithSharedMessages())
}

func TestCycle_DrainsBesideHandlersThatHaveWaitedTooLong_Slow(t *testing.T) {
	w := &web{next: map[cluster.Identity][]cluster.Identity{}, delay: map[cluster.Identity]time.Duration{}}
	var failed atomic.Int64
	hub := cluster.NewKind("hub", actor.PropsFromFunc(w.receive), cluster.WithMaxQueuedBytes(16*pageSize))
	id := hub.ID("a")
	w.next[id], w.delay[id] = []cluster.Identity{id}, 100*time.Millisecond
	feeder := cluster.NewKind("feeder", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "feed" && cluster.Send(ctx, cluster.FromContext(ctx), id, page(1)) != nil {
			failed.Add(1)
		}
	}))
	run(t, 1, []cluster.Kind{hub, feeder}, func(t *testing.T, c *testkit.Cluster) {
		for i := range 100 {
			require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, feeder.ID(fmt.Sprint(i)), "feed"))
		}
		testkit.Advance(time.Minute)
		w.requireNoFailure(t)
		assert.EqualValues(t, 2*(100-failed.Load()), w.handled.Load())
	})
}

// The grains that feed the cycle are full too, but must get no overdraft.
func TestCycle_DrainsBehindFullGrains(t *testing.T) {
	forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
		ids := spread(c, "web", 4, members)
		a, b, feeders := ids[0], ids[1], ids[2:]
		w.next[a], w.next[b] = []cluster.Identity{b}, []cluster.Identity{a}
		w.next[feeders[0]], w.next[feeders[1]] = []cluster.Identity{a}, []cluster.Identity{b}
		w.flood(t, c.Node(0).Cluster, feeders, 100, 3)
		w.requireNoFailure(t)
	})
}

func TestCycle_FailsQuicklyIfItGrows_Slow(t *testing.T) {
	for _, length := range []int{1, 2} {
		t.Run(fmt.Sprint(length, " grains"), func(t *testing.T) {
			forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
				ring := spread(c, "web", length, members)
				for i, id := range ring {
					w.next[id] = []cluster.Identity{ring[(i+1)%length], ring[(i+1)%length]}
				}
				w.flood(t, c.Node(0).Cluster, ring, 1, 12)

				require.NotNil(t, w.lastError.Load())
				require.ErrorIs(t, *w.lastError.Load(), actor.ErrOverloaded)
				assert.Less(t, time.Duration(w.longestFailure.Load()), 3*time.Second)
			})
		})
	}
}

func TestPipeline_IsSlowedByItsLastStage_Slow(t *testing.T) {
	const pages, last = 250, 100 * time.Millisecond
	forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
		ids := spread(c, "web", 3, members)
		w.next[ids[0]], w.next[ids[1]], w.delay[ids[2]] = ids[1:2], ids[2:], last

		began, ctx := time.Now(), within(t, time.Hour)
		for range pages {
			require.NoError(t, cluster.Send(ctx, c.Node(0).Cluster, ids[0], page(2)))
			w.sent.Add(1)
		}
		assert.Greater(t, time.Since(began), pages*last/4, "the producer's time")

		w.flood(t, nil, nil, 0, 0)
		w.requireNoFailure(t)
		assert.EqualValues(t, 3*pages, w.handled.Load())
	})
}

func TestPipeline_SendersTakeTurns_Slow(t *testing.T) {
	forEachWeb(t, func(t *testing.T, c *testkit.Cluster, w *web, members int) {
		ids := spread(c, "web", 12, members)
		feeders, middle, last := ids[2:], ids[0], ids[1]
		for _, id := range feeders {
			w.next[id] = []cluster.Identity{middle}
		}
		w.next[middle], w.delay[last] = []cluster.Identity{last}, 100*time.Millisecond
		w.flood(t, c.Node(0).Cluster, feeders, 40, 2)
		w.requireNoFailure(t)
	})
}

// A grain answers a request, and tells its caller something with Send, as the guide on deadlocks advises.
func TestCycle_CalleeSendsToItsFullCaller(t *testing.T) {
	const orders = 200
	for members := 1; members <= 2; members++ {
		var order, stock cluster.Identity
		var told atomic.Int64
		kind := cluster.NewKind("shop", actor.PropsFromFunc(func(ctx actor.Context) {
			switch ctx.Message() {
			case "order":
				<-time.After(time.Millisecond)
				_, err := cluster.Request[string](ctx, cluster.FromContext(ctx), stock, "reserve")
				assert.NoError(t, err)
			case "reserve":
				assert.NoError(t, cluster.Send(ctx, cluster.FromContext(ctx), order, "low"))
				ctx.Respond("reserved")
			case "low":
				told.Add(1)
			}
		}, actor.WithMailboxLimit(8)))

		run(t, members, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
			ids := spread(c, "shop", 2, members)
			order, stock = ids[0], ids[1]
			for range orders {
				require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, order, "order"))
			}
			testkit.Advance(3 * time.Second)
			assert.EqualValues(t, orders, told.Load())
		})
	}
}

func TestCycle_ChildSendsToItsFullParent(t *testing.T) {
	const orders = 200
	var node *cluster.Cluster
	var told atomic.Int64
	id := cluster.Identity{Kind: "shop", Identity: "a"}
	child := actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "reserve" {
			assert.NoError(t, cluster.Send(ctx, node, id, "low"))
			ctx.Respond("reserved")
			ctx.Stop(ctx.Self())
		}
	})
	kind := cluster.NewKind(id.Kind, actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "order":
			<-time.After(time.Millisecond)
			_, err := ctx.System().Ask(ctx, ctx.Spawn(child), "reserve")
			assert.NoError(t, err)
		case "low":
			told.Add(1)
		}
	}, actor.WithMailboxLimit(8)))

	run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
		node = c.Node(0).Cluster
		for range orders {
			require.NoError(t, cluster.Send(t.Context(), node, id, "order"))
		}
		testkit.Advance(3 * time.Second)
		assert.EqualValues(t, orders, told.Load())
	})
}

// The grain keeps handling messages while its goroutine waits for room, so that is no deadlock.
func TestCycle_GoroutineThatFeedsItsGrainIsSlowedDown(t *testing.T) {
	const pages = 450
	w := &web{delay: map[cluster.Identity]time.Duration{}}
	id := cluster.Identity{Kind: "importer", Identity: "a"}
	w.delay[id] = time.Second // so slow that an overdraft of many messages would outlast the deadline of the next send
	feed := func(ctx context.Context) (_ any, err error) {
		for i := 0; i < pages && err == nil; i++ {
			err = cluster.Send(ctx, cluster.FromContext(ctx), id, page(0))
		}
		return nil, err
	}
	kind := cluster.NewKind(id.Kind, actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "import" {
			actor.Reenter(ctx, feed, func(_ any, err error) { assert.NoError(t, err) })
		}
		w.receive(ctx)
	}, actor.WithMailboxLimit(200)))

	run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, id, "import"))
		testkit.Advance((pages + 10) * time.Second)
		assert.EqualValues(t, pages, w.handled.Load())
	})
}
