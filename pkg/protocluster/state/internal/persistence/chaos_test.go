package persistence_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A Book records every number that an identity receives, including duplicates.
type Book struct{ Entries []int64 }

// Members are killed and paused while the store is slow, down or losing responses. Every
// acknowledged change must be stored exactly once, and no change reported as not executed
// may be stored.
func TestKeep_Chaos(t *testing.T) {
	for _, seed := range soak.Seeds(t, scaled(2, 20)) {
		for name, opts := range map[string][]testkit.ClusterOption{"eventual": nil, "strict": {testkit.WithLookup(partition.New())}} {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) { chaos(t, uint64(seed), opts) })
		}
	}
}

func chaos(t *testing.T, seed uint64, opts []testkit.ClusterOption) {
	t.Helper()
	store := memory.New()
	kind := cluster.NewKind("book", actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int64); ok {
			b := state.Of[Book](ctx)
			b.Entries = append(b.Entries, n)
			ctx.Respond(n)
		}
	}), state.Keep(store, state.Type[Book]{}), state.SafeToRepeat())
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		const callers, identities, each = 6, 3, 40
		client := c.AddClient()
		outcomes := make([]error, callers*each)
		var all sync.WaitGroup
		for caller := range callers {
			all.Go(func() {
				for i := range each {
					n := caller*each + i
					id := cluster.Identity{Kind: "book", Identity: fmt.Sprint(n % identities)}
					_, outcomes[n] = cluster.Request[any](t.Context(), client.Cluster, id, int64(n))
					<-time.After(time.Duration(n%7) * 100 * time.Millisecond)
				}
			})
		}
		done := make(chan struct{})
		go func() {
			all.Wait()
			close(done)
		}()
		injectFaults(c, store, rand.New(rand.NewPCG(seed, 1)), done)
		checkOutcomes(t, store, outcomes, identities)
	}, append(opts, testkit.WithKinds(kind))...)
}

// injectFaults injects one random fault after another until done is closed.
func injectFaults(c *testkit.Cluster, store *memory.Store, random *rand.Rand, done <-chan struct{}) {
	for {
		length := time.Duration(random.IntN(8000)) * time.Millisecond
		victim, undo := random.IntN(3), func() {}
		switch random.IntN(5) {
		case 0:
			store.Down(errors.New("no such host"))
			undo = store.Up
		case 1:
			store.Slow(time.Duration(random.IntN(3000)) * time.Millisecond)
			undo = func() { store.Slow(0) }
		case 2:
			store.LoseAnswers(random.IntN(8))
		case 3:
			c.Kill(victim)
			undo = func() { c.Restart(victim) }
		case 4:
			c.Pause(victim)
			undo = func() { c.Resume(victim) }
		}
		testkit.Advance(length)
		undo()
		select {
		case <-done:
			store.LoseAnswers(0)
			return
		case <-time.After(time.Duration(random.IntN(3000)) * time.Millisecond):
		}
	}
}

func checkOutcomes(t *testing.T, store *memory.Store, outcomes []error, identities int) {
	t.Helper()
	times := make(map[int64]int)
	for i := range identities {
		var b Book
		r := statefixture.Record(t, store, cluster.Identity{Kind: "book", Identity: fmt.Sprint(i)})
		if r.State.JSON != nil {
			require.NoError(t, json.Unmarshal(r.State.JSON, &b))
		}
		for _, n := range b.Entries {
			times[n]++
		}
	}
	acknowledged := 0
	for n, err := range outcomes {
		switch got := times[int64(n)]; {
		case err == nil:
			acknowledged++
			require.Equal(t, 1, got, "%d was acknowledged", n)
		case errors.Is(err, actor.ErrNotDelivered):
			require.Zero(t, got, "%d was reported as not executed: %v", n, err)
		default:
			require.LessOrEqual(t, got, 1, "%d: %v", n, err)
		}
	}
	require.Greater(t, acknowledged, len(outcomes)/4, "too few of %d requests were acknowledged", len(outcomes))
	t.Logf("%d of %d were acknowledged", acknowledged, len(outcomes))
}
