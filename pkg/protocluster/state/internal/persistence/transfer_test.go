package persistence_test

import (
	"context"
	"encoding/json"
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
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A Purse records every transfer that it handles, including duplicates.
type Purse struct {
	Cents    int64
	Debited  []Transfer
	Credited []Transfer
}

type Transfer struct {
	ID       int
	From, To string
	Cents    int64
}

type Credit struct{ Transfer }

func purse(ctx actor.Context) {
	p := state.Of[Purse](ctx)
	switch m := ctx.Message().(type) {
	case *Transfer:
		p.Cents, p.Debited = p.Cents-m.Cents, append(p.Debited, *m)
		state.Post(ctx, cluster.Identity{Kind: "purse", Identity: m.To}, &Credit{*m})
		ctx.Respond(len(p.Debited) - 1)
	case *Credit:
		p.Cents, p.Credited = p.Cents+m.Cents, append(p.Credited, m.Transfer)
	}
}

// Callers retry transfers while members are killed and paused, and the store is slow, down or
// losing responses. Money is conserved, each transfer is applied once and in order on both
// sides, every repeat gets the original reply, and the outbox ends up empty.
func TestTransfers_Chaos(t *testing.T) {
	for _, seed := range soak.Seeds(t, scaled(1, 12)) {
		for name, opts := range map[string][]testkit.ClusterOption{"eventual": nil, "strict": {testkit.WithLookup(partition.New())}} {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) { transferChaos(t, uint64(seed), opts) })
		}
	}
}

const purses = 4

func transferChaos(t *testing.T, seed uint64, opts []testkit.ClusterOption) {
	t.Helper()
	store := memory.New()
	options := []cluster.KindOption{state.Keep(store, state.Type[Purse]{}), state.Deduplicate(0)}
	if seed%2 == 0 {
		options = append(options, state.BatchCommits())
	}
	kind := cluster.NewKind("purse", actor.PropsFromFunc(purse), options...)
	registered := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		d := *c
		d.Remote = c.Remote.With(remote.WithTypes(&Transfer{}, &Credit{}))
		return &d
	})
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		const callers, each = 8, 25
		client := c.AddClient()
		replies := make([][]int, callers*each)
		var all sync.WaitGroup
		for caller := range callers {
			random := rand.New(rand.NewPCG(seed, uint64(2+caller)))
			all.Go(func() {
				for id := caller * each; id < (caller+1)*each; id++ {
					m := &Transfer{id, fmt.Sprint(random.IntN(purses)), fmt.Sprint(random.IntN(purses)), random.Int64N(100)}
					for try := 0; try < 100 && len(replies[id]) < 2; try++ {
						ctx, cancel := context.WithTimeout(t.Context(), time.Duration(1+random.IntN(6000))*time.Millisecond)
						if n, err := cluster.Request[int](ctx, client.Cluster, kind.ID(m.From), m, cluster.WithIdempotencyKey(fmt.Sprint(id))); err == nil {
							replies[id] = append(replies[id], n)
						}
						cancel()
						<-time.After(time.Duration(random.IntN(4)) * 100 * time.Millisecond)
					}
				}
			})
		}
		done := make(chan struct{})
		go func() {
			all.Wait()
			close(done)
		}()
		injectFaults(c, store, rand.New(rand.NewPCG(seed, 1)), done)
		testkit.Advance(30 * time.Second)
		wantEmptyOutbox(t, store)
		checkTransfers(t, store, kind, replies)
	}, append(opts, registered, testkit.WithKinds(kind, state.Reminders(store)))...)
}

func checkTransfers(t *testing.T, store state.Store, kind cluster.Kind, replies [][]int) {
	t.Helper()
	var total int64
	debited, credited, count := make(map[[2]string][]int), make(map[[2]string][]int), 0
	for i := range purses {
		var p Purse
		require.NoError(t, json.Unmarshal(statefixture.Record(t, store, kind.ID(fmt.Sprint(i))).State.JSON, &p))
		total, count = total+p.Cents, count+len(p.Debited)
		for n, m := range p.Debited {
			require.Equal(t, []int{n, n}, replies[m.ID], "replies to transfer %d", m.ID)
			debited[[2]string{m.From, m.To}] = append(debited[[2]string{m.From, m.To}], m.ID)
		}
		for _, m := range p.Credited {
			credited[[2]string{m.From, m.To}] = append(credited[[2]string{m.From, m.To}], m.ID)
		}
	}
	require.Zero(t, total, "total money")
	require.Len(t, replies, count, "number of debits")
	require.Equal(t, debited, credited)
}
