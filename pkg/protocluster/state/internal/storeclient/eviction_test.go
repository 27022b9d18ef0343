package storeclient_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A lockedStore fails all saves until it is released.
type lockedStore struct {
	*memory.Store

	released atomic.Bool
	loads    atomic.Int64
}

func (s *lockedStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	s.loads.Add(1)
	return s.Store.Load(ctx, id, token)
}

func (s *lockedStore) Save(ctx context.Context, c *driver.Change) error {
	if !s.released.Load() {
		return errLocked
	}
	return s.Store.Save(ctx, c)
}

// counter returns an actor that adds each number to its state.
func counter() *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
		}
	})
}

// withEvictedSaver runs f once counter/ada is being evicted while it tries to save a one-way message, for a strict and an eventual kind.
func withEvictedSaver(t *testing.T, f func(t *testing.T, node *cluster.Cluster, store *lockedStore)) {
	t.Helper()
	for name, options := range map[string][]cluster.KindOption{"strict": nil, "eventual": {cluster.Eventual()}} {
		t.Run(name, func(t *testing.T) {
			store := &lockedStore{Store: memory.New()}
			durable := []cluster.KindOption{state.Durable(store, state.Type[int]{}), cluster.WithMaxActive(1)}
			kind := cluster.NewKind("counter", counter(), append(durable, options...)...)

			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node := c.Node(0).Cluster
				require.NoError(t, cluster.Send(t.Context(), node, kind.ID("ada"), 1))
				testkit.Advance(time.Second)
				_, err := node.Locate(t.Context(), kind.ID("bob"))
				require.NoError(t, err)

				f(t, node, store)
			}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
		})
	}
}

func TestEviction_DoesNotShortenTheWaitForALock(t *testing.T) {
	withEvictedSaver(t, func(t *testing.T, _ *cluster.Cluster, store *lockedStore) {
		testkit.Advance(time.Minute)
		store.released.Store(true)
		testkit.Advance(time.Second)

		record, err := store.Load(t.Context(), cluster.Identity{Kind: "counter", Identity: "ada"}, actor.Token{})
		require.NoError(t, err)
		assert.Equal(t, "1", string(record.State.JSON))
	})
}

func TestEviction_DoesNotHideTheLossOfALeave(t *testing.T) {
	withEvictedSaver(t, func(t *testing.T, node *cluster.Cluster, _ *lockedStore) {
		began := time.Now()
		require.ErrorContains(t, node.Leave(t.Context()), "lost 1 one-way messages")
		assert.InDelta(t, 30, time.Since(began).Seconds(), 5, "a leave without a deadline must end too")
	})
}

func TestLock_LosesNothingPastTheLimitOnActivations(t *testing.T) {
	const grains = 100
	store := &lockedStore{Store: memory.New()}
	kind := cluster.NewKind("counter", counter(), state.Keep(store, state.Type[int]{}), cluster.WithMaxActive(1))

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i := range grains {
			require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID(fmt.Sprint(i)), 1))
		}
		testkit.Advance(5 * storeclient.Timeout)
		_, err := c.Node(0).Locate(t.Context(), kind.ID("other"))
		require.NoError(t, err, "other grains must still start")
		store.released.Store(true)
		testkit.Advance(2 * time.Second)

		for i := range grains {
			record, err := store.Load(t.Context(), kind.ID(fmt.Sprint(i)), actor.Token{})
			require.NoError(t, err)
			require.Equal(t, "1", string(record.State.JSON), "grain %d", i)
		}
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

// Otherwise no member would count as healthy during a lock, and one that has lost the store would not step aside.
func TestLock_IsNoFailureOfTheStore(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		require.ErrorIs(t, client.WriteOnce(t.Context(), func(context.Context) error { return errLocked }), errLocked)
		answered, lastFailure := client.Calls()
		assert.EqualValues(t, 1, answered)
		assert.Zero(t, lastFailure)
	})
}

// An actor that is already stopping cannot take back its eviction, but its last save waits like any other.
func TestEviction_LetsTheLastSaveOutlastALock(t *testing.T) {
	store := &lockedStore{Store: memory.New()}
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Stopping); ok {
			*state.Of[int](ctx)++
		}
	})
	kind := cluster.NewKind("counter", props, state.Durable(store, state.Type[int]{}), cluster.WithMaxActive(1))

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, name := range []string{"ada", "bob"} {
			_, err := c.Node(0).Locate(t.Context(), kind.ID(name))
			require.NoError(t, err)
		}
		testkit.Advance(time.Minute)
		store.released.Store(true)
		testkit.Advance(time.Second)

		record, err := store.Load(t.Context(), kind.ID("ada"), actor.Token{})
		require.NoError(t, err)
		assert.Equal(t, "1", string(record.State.JSON))
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestEviction_IsTakenBackDuringALock(t *testing.T) {
	withEvictedSaver(t, func(t *testing.T, node *cluster.Cluster, store *lockedStore) {
		ada := cluster.Identity{Kind: "counter", Identity: "ada"}
		for i := range 20 {
			require.NoError(t, cluster.Send(t.Context(), node, ada, 1))
			_, err := node.Locate(t.Context(), cluster.Identity{Kind: "counter", Identity: fmt.Sprint(i)})
			require.NoError(t, err)
			testkit.Advance(time.Second)
		}
		loads := store.loads.Load()
		store.released.Store(true)
		testkit.Advance(time.Second)
		assert.Equal(t, loads, store.loads.Load(), "the same activation should handle the messages that have waited")

		record, err := store.Load(t.Context(), ada, actor.Token{})
		require.NoError(t, err)
		assert.Equal(t, "21", string(record.State.JSON))

		// It counts toward the limit again, so another activation evicts it.
		_, err = node.Locate(t.Context(), cluster.Identity{Kind: "counter", Identity: "eve"})
		require.NoError(t, err)
		testkit.Advance(time.Second)
		loads = store.loads.Load()
		_, err = node.Locate(t.Context(), ada)
		require.NoError(t, err)
		assert.Equal(t, loads+1, store.loads.Load())
	})
}
