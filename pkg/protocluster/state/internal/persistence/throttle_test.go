package persistence_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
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
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A limitedStore batches its loads and saves as the SQL stores do, and serves one batch at a time.
type limitedStore struct {
	*memory.Store

	loads, saves groupcommit.Group[cluster.Identity, struct{}, struct{}]
	distance     atomic.Int64 // nanoseconds added to each round trip

	mu   sync.Mutex
	free time.Time // when it will have finished the batches that it has received
}

func newLimitedStore(perCall time.Duration) *limitedStore {
	s := &limitedStore{Store: memory.New()}
	for _, g := range []*groupcommit.Group[cluster.Identity, struct{}, struct{}]{&s.loads, &s.saves} {
		g.MaxBatch, g.Parallel, g.Timeout = 500, 2, 5*time.Second
		g.Run = func(ctx context.Context, batch []*groupcommit.Call[cluster.Identity, struct{}, struct{}]) error {
			return statefixture.Work(ctx, s.occupy(time.Duration(len(batch))*perCall)+2*time.Millisecond+time.Duration(s.distance.Load()))
		}
	}
	return s
}

// occupy adds work that takes d, and returns the time until it is finished.
func (s *limitedStore) occupy(d time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free = time.Now().Add(max(time.Until(s.free), 0) + d)
	return time.Until(s.free)
}

func (s *limitedStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if _, err := s.loads.Do(ctx, id, struct{}{}); err != nil {
		return driver.Record{}, err
	}
	return s.Store.Load(ctx, id, token)
}

func (s *limitedStore) Save(ctx context.Context, c *driver.Change) error {
	if _, err := s.saves.Do(ctx, c.ID, struct{}{}); err != nil {
		return err
	}
	return s.Store.Save(ctx, c)
}

// counter returns a kind that adds each int to its state, and only reads it for a string.
func counter(store state.Store, runs *atomic.Int64, opts ...cluster.KindOption) cluster.Kind {
	return cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case int:
			runs.Add(1)
			state.Of[statefixture.Account](ctx).Cents += int64(m)
			ctx.Respond("saved")
		case string:
			ctx.Respond("read")
		}
	}), append([]cluster.KindOption{state.Keep(store, state.Type[statefixture.Account]{})}, opts...)...)
}

// A load makes requests at a steady rate, whether or not they are answered.
type load struct {
	t          *testing.T
	from       *testkit.Node
	kinds      []cluster.Kind
	identities int
	timeout    time.Duration

	sent     int
	answered atomic.Int64
	wg       sync.WaitGroup
}

// outcomes counts the results of requests.
type outcomes struct{ answered, rejected, other atomic.Int64 }

func (o *outcomes) String() string {
	return fmt.Sprintf("%d answered, %d rejected, %d other", o.answered.Load(), o.rejected.Load(), o.other.Load())
}

// offer makes rate requests per second for d. Their outcomes are complete once l.wg is done.
func (l *load) offer(rate int, d time.Duration) *outcomes {
	o := new(outcomes)
	for range d / (20 * time.Millisecond) {
		for range rate / 50 {
			l.request(o)
		}
		testkit.Advance(20 * time.Millisecond)
	}
	return o
}

func (l *load) request(o *outcomes) {
	id := l.kinds[l.sent%len(l.kinds)].ID(fmt.Sprint(l.sent % l.identities))
	l.sent++
	l.wg.Go(func() {
		ctx, cancel := context.WithTimeout(l.t.Context(), l.timeout)
		defer cancel()
		switch _, err := cluster.Request[any](ctx, l.from.Cluster, id, 1); {
		case err == nil:
			o.answered.Add(1)
			l.answered.Add(1)
		case errors.Is(err, actor.ErrOverloaded) && errors.Is(err, actor.ErrNotDelivered):
			o.rejected.Add(1)
		default:
			o.other.Add(1)
		}
	})
}

func TestOverload_StoreKeepsSaving_Slow(t *testing.T) {
	const perCall, never = 10 * time.Millisecond, 1 << 30
	rows := []struct {
		factor, identities int
		timeout            time.Duration
		keys, evicts       bool
		moreKinds          int
	}{
		{factor: 2, identities: 600, timeout: 5 * time.Second},
		{factor: 10, identities: 600, timeout: 5 * time.Second},
		{factor: 10, identities: 600, timeout: time.Second, keys: true},
		{factor: 10, identities: 40, timeout: time.Second},
		{factor: 2, identities: 600, timeout: 5 * time.Second, moreKinds: 19},
		{factor: 2, identities: never, timeout: time.Second},
		{factor: 10, identities: never, timeout: 5 * time.Second, keys: true},
		{factor: 10, identities: 1000, timeout: 5 * time.Second, evicts: true},
	}
	for _, row := range rows {
		if !soak.Long() && row.factor > 2 && row.identities > 40 {
			continue // each makes over 10,000 requests
		}
		t.Run(fmt.Sprintf("%+v", row), func(t *testing.T) {
			var runs atomic.Int64
			var opts []cluster.KindOption
			if row.keys {
				opts = append(opts, state.Deduplicate(time.Hour))
			}
			if row.evicts {
				opts = append(opts, cluster.WithMaxActive(100))
			}
			store, capacity := newLimitedStore(perCall), int(time.Second/perCall)
			var kinds []cluster.Kind
			for i := range 1 + row.moreKinds {
				kinds = append(kinds, counter(store, &runs, opts...))
				kinds[i].Name += fmt.Sprint(i)
			}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				l := &load{t: t, from: c.Node(0), kinds: kinds, identities: row.identities, timeout: row.timeout}
				if row.identities == never || row.evicts {
					capacity /= 2 // each request needs a load and a save
				} else {
					l.offer(50, time.Duration(row.identities)*time.Second/50)
				}
				goroutines := runtime.NumGoroutine()
				onset := l.offer(row.factor*capacity, 12*time.Second)
				answered := l.answered.Load()
				steady := l.offer(row.factor*capacity, 10*time.Second)
				goroutines, answered = runtime.NumGoroutine()-goroutines, l.answered.Load()-answered
				if row.identities <= 600 {
					_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, kinds[0].ID("0"), "read")
					assert.NoError(t, err, "a read of an active identity should not be rejected")
				}
				l.offer(50, 2*time.Second)
				if capacity > 50 {
					l.offer(50, 3*time.Second)
				} else {
					testkit.Advance(3 * time.Second)
				}
				recovered := l.offer(50, time.Second)
				l.wg.Wait()
				t.Logf("onset: %v; steady: %v, with %d answers in that time", onset, steady, answered)
				assert.GreaterOrEqual(t, answered, int64(10*capacity*8/10))
				assert.LessOrEqual(t, steady.other.Load(), int64(2*capacity), "the others should be rejected before they run")
				assert.Less(t, goroutines, 4*5*capacity, "at most five seconds of work should wait, with up to four goroutines each")
				assert.EqualValues(t, 50, recovered.answered.Load())
			}, testkit.WithKinds(kinds...), testkit.WithSharedMessages())
		})
	}
}

func TestOverload_StoreRejectsNothingThatCanSucceed_Slow(t *testing.T) {
	rows := []struct {
		name string
		run  func(l *load, store *limitedStore, o *outcomes)
	}{
		{"a burst that outlasts an attempt", func(l *load, _ *limitedStore, o *outcomes) {
			for range 2300 {
				l.request(o)
			}
		}},
		{"a pause", func(l *load, store *limitedStore, _ *outcomes) { store.occupy(1500 * time.Millisecond) }},
		{"a distant store", func(l *load, store *limitedStore, _ *outcomes) { store.Slow(900 * time.Millisecond) }},
		{"a distant store and short deadlines", func(l *load, store *limitedStore, _ *outcomes) {
			l.timeout = time.Second
			store.distance.Store(int64(400 * time.Millisecond))
		}},
		{"an outage", func(l *load, store *limitedStore, _ *outcomes) {
			store.Down(nil)
			time.AfterFunc(2*time.Second, store.Up)
		}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			store := newLimitedStore(time.Millisecond)
			kind := counter(store, new(atomic.Int64))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				l, o := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{kind}, identities: 2800, timeout: 5 * time.Second}, new(outcomes)
				l.offer(400, 7*time.Second)
				row.run(l, store, o)
				after := l.offer(100, 5*time.Second)
				l.wg.Wait()
				assert.Zero(t, o.rejected.Load()+o.other.Load(), o)
				assert.EqualValues(t, 500, after.answered.Load(), after)
			}, testkit.WithKinds(kind), testkit.WithSharedMessages())
		})
	}
}

func TestOverload_HandlerCallsTwoStoredActors(t *testing.T) {
	stored := counter(newLimitedStore(5*time.Millisecond), new(atomic.Int64))
	front := cluster.NewKind("front", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(int); !ok {
			return
		}
		id, _ := cluster.IdentityOf(ctx)
		for _, account := range []string{"from", "to"} {
			if _, err := cluster.Request[any](ctx, cluster.FromContext(ctx), stored.ID(account+id.Identity), 1); err != nil {
				ctx.Respond(err)
				return
			}
		}
		ctx.Respond("moved")
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		l := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{front}, identities: 500, timeout: 2 * time.Second}
		l.offer(50, 10*time.Second)
		l.offer(200, 10*time.Second)
		steady := l.offer(200, 10*time.Second)
		l.wg.Wait()
		t.Log(steady)
		assert.Greater(t, steady.answered.Load(), int64(750), "the capacity is 100 a second")
	}, testkit.WithKinds(stored, front), testkit.WithSharedMessages())
}

// A stuckStore never finishes the saves of some identities, as if their rows were locked.
type stuckStore struct{ *memory.Store }

func (s stuckStore) Save(ctx context.Context, c *driver.Change) error {
	if c.ID.Kind == "stuck" {
		<-ctx.Done()
	}
	return s.Store.Save(ctx, c)
}

func TestOverload_StuckSavesRejectNoOthers(t *testing.T) {
	store := stuckStore{memory.New()}
	healthy, stuck := counter(store, new(atomic.Int64)), counter(store, new(atomic.Int64))
	stuck.Name = "stuck"
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		l := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{healthy}, identities: 10, timeout: time.Second}
		others, o := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{stuck}, identities: 100, timeout: 5 * time.Second}, new(outcomes)
		for range 100 {
			l.request(o)
			others.offer(50, 100*time.Millisecond)
		}
		others.wg.Wait()
		assert.EqualValues(t, 100, o.answered.Load(), o)
	}, testkit.WithKinds(healthy, stuck), testkit.WithSharedMessages())
}

func TestOverload_IdleStoreRejectsNothing(t *testing.T) {
	store := memory.New()
	store.Slow(25 * time.Millisecond)
	kind := counter(store, new(atomic.Int64))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		l, o := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{kind}, identities: 2000, timeout: 5 * time.Second}, new(outcomes)
		l.offer(50, time.Second)
		testkit.Advance(10 * time.Second)
		for range 1000 {
			l.request(o)
		}
		l.wg.Wait()
		assert.EqualValues(t, 1000, o.answered.Load(), o)
	}, testkit.WithKinds(kind), testkit.WithSharedMessages())
}

// Callers that wait for their replies can't overload the store, so rejections must end after a pause.
func TestOverload_RejectionsEnd(t *testing.T) {
	store := newLimitedStore(10 * time.Millisecond)
	kind := counter(store, new(atomic.Int64))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		began := time.Now()
		var lastFailure atomic.Int64
		var wg sync.WaitGroup
		for i := range 60 {
			wg.Go(func() {
				for time.Since(began) < 24*time.Second {
					ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
					if _, err := cluster.Request[any](ctx, c.Node(0).Cluster, kind.ID(fmt.Sprint(i)), 1); err != nil {
						lastFailure.Store(int64(time.Since(began)))
						_ = statefixture.Work(t.Context(), 100*time.Millisecond)
					}
					cancel()
				}
			})
		}
		time.AfterFunc(10*time.Second, func() { store.occupy(2200 * time.Millisecond) })
		wg.Wait()
		assert.Positive(t, lastFailure.Load())
		assert.Less(t, time.Duration(lastFailure.Load()), 20*time.Second)
	}, testkit.WithKinds(kind), testkit.WithSharedMessages())
}

func TestOverload_OneWayMessagesWait(t *testing.T) {
	store := newLimitedStore(10 * time.Millisecond)
	kind := counter(store, new(atomic.Int64))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		const identities, messages = 600, 2400
		l, o := &load{t: t, from: c.Node(0), kinds: []cluster.Kind{kind}, identities: identities, timeout: 5 * time.Second}, new(outcomes)
		l.offer(50, 13*time.Second)
		l.sent, l.identities = identities, 2*identities
		for i := range messages { // at twice the capacity
			require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID(fmt.Sprint(i%identities)), 1000))
			if testkit.Advance(5 * time.Millisecond); i%40 == 0 {
				l.request(o)
			}
		}
		testkit.Advance(20 * time.Second)
		assert.Greater(t, o.answered.Load(), int64(messages/40/4), "requests should get a share: %v", o)
		saved := 0
		for i := range identities {
			var account statefixture.Account
			require.NoError(t, json.Unmarshal(statefixture.Record(t, store.Store, kind.ID(fmt.Sprint(i))).State.JSON, &account))
			saved += int(account.Cents / 1000)
		}
		assert.Equal(t, messages, saved)
	}, testkit.WithKinds(kind), testkit.WithSharedMessages())
}

func TestOverload_HeldMessageDoesNotRunWithoutALease(t *testing.T) {
	var suspended atomic.Int64
	kind := cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(int); ok {
			if state.Of[statefixture.Account](ctx).Cents++; ctx.Err() != nil {
				suspended.Add(1)
			}
		}
	}), state.Keep(newLimitedStore(20*time.Millisecond), state.Type[statefixture.Account]{}))
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		var ids []cluster.Identity
		for i := 0; len(ids) < 200; i++ {
			if id := kind.ID(fmt.Sprint(i)); c.NodeOf(c.Node(0), id) == 0 {
				ids = append(ids, id)
			}
		}
		for i := range 1000 { // at twice the capacity
			require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, ids[i%len(ids)], 1))
			testkit.Advance(10 * time.Millisecond)
		}
		c.Pause(0)
		testkit.Advance(15 * time.Second)
		assert.Zero(t, suspended.Load())
		c.Resume(0)
		testkit.Advance(time.Minute) // the store's goroutines must finish the backlog before the bubble ends
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
}

func TestDeduplicate_ManyStoredKeysKeepBatching(t *testing.T) {
	for _, stored := range []int{1000, 100_000} {
		t.Run(fmt.Sprint(stored), func(t *testing.T) {
			var runs atomic.Int64
			store := memory.New()
			kind := counter(store, &runs, state.BatchCommits(), state.Deduplicate(time.Hour))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				id := kind.ID("hot")
				request := func(from *testkit.Node, key string) {
					_, err := cluster.Request[any](t.Context(), from.Cluster, id, 1, cluster.WithIdempotencyKey(key))
					assert.NoError(t, err)
				}
				request(c.Node(0), "early")
				c.Leave(0)
				change := &driver.Change{ID: id, From: 1, Version: 2, Keep: true}
				for i := range stored {
					change.Replies = append(change.Replies, driver.Reply{Key: fmt.Sprint(i), Expires: time.Now().Add(time.Hour)})
				}
				require.NoError(t, store.Save(t.Context(), change))
				next := c.Add()
				store.Slow(10 * time.Millisecond)
				const callers, each = 32, 30
				began := time.Now()
				var wg sync.WaitGroup
				for caller := range 2 * callers { // each key is sent twice, at different times
					wg.Go(func() {
						if caller%2 == 1 {
							request(next, "early")
						}
						for i := range each {
							request(next, fmt.Sprint(caller/2, "-", i))
						}
					})
				}
				wg.Wait()
				assert.EqualValues(t, 1+callers*each, runs.Load())
				assert.Less(t, time.Since(began), each*40*time.Millisecond, "each round should take a lookup and a save")

				began = time.Now()
				_, err := cluster.Request[any](t.Context(), next.Cluster, id, 1, cluster.WithIdempotencyKey("k"), cluster.WithHeader(grains.KeyAlias, `"k"`))
				require.NoError(t, err)
				assert.Less(t, time.Since(began), 30*time.Millisecond, "both spellings of a key should share a lookup")
			}, testkit.WithKinds(kind))
		})
	}
}
