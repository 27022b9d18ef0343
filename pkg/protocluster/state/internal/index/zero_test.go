package index_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type (
	Stock struct{ Count int }
	Moved struct{ Count int }
)

// A warehouse is the kind "product" with an index of its counts.
type warehouse struct {
	state.Index[Stock, int]

	store *memory.Store
}

func newWarehouse(format state.Format[Stock]) warehouse {
	return warehouse{store: memory.New(), Kind: "product", Name: "count", Format: format,
		Keys: func(s *Stock) []int { return []int{s.Count} }}
}

func stockFormats() map[string]state.Format[Stock] {
	apply := func(s *Stock, m *Moved) { s.Count += m.Count }
	return map[string]state.Format[Stock]{"state": state.Type[Stock]{}, "journal": state.Journal[Stock, Moved]{Apply: apply}}
}

// run calls f with a function that sends a product a change of its count, or one of the commands "erase" and "remind".
func (w warehouse) run(t *testing.T, f func(t *testing.T, send func(name string, messages ...any))) {
	t.Helper()
	durable := state.Durable(w.store, state.Type[Stock]{})
	journal, hasEvents := w.Format.(state.Journal[Stock, Moved])
	if hasEvents {
		durable = state.Durable(w.store, journal)
	}
	kind := cluster.NewKind("product", actor.PropsFromFunc(func(ctx actor.Context) {
		n, moves := ctx.Message().(int)
		switch {
		case moves && hasEvents:
			state.Raise(ctx, &Moved{n})
		case moves:
			state.Of[Stock](ctx).Count += n
		case ctx.Message() == "erase":
			state.Erase(ctx)
		case ctx.Message() == "remind": // a save that leaves the state alone
			state.Remind(ctx, state.Reminder{At: time.Now().Add(time.Hour)})
		default:
			return
		}
		ctx.Respond("ok")
	}), durable, state.WithIndex(w.Index))

	var log bytes.Buffer
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		f(t, func(name string, messages ...any) {
			for _, m := range messages {
				_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, kind.ID(name), m)
				require.NoError(t, err)
			}
		})
	}, testkit.WithKinds(kind), statefixture.Warnings(&log))
	assert.Empty(t, log.String())
}

func (w warehouse) lowStock(t *testing.T) (names []string) {
	t.Helper()
	page, err := w.Range(t.Context(), w.store, nil, new(5), state.Paging{})
	require.NoError(t, err)
	for _, item := range page.Items {
		names = append(names, item.ID.Identity)
	}
	return names
}

func TestZeroState_HasKeysUnlessErasedOrNeverSaved(t *testing.T) {
	for name, format := range stockFormats() {
		t.Run(name, func(t *testing.T) {
			w := newWarehouse(format)
			want := []string{"tea", "pens"}
			w.run(t, func(t *testing.T, send func(string, ...any)) {
				send("tea", 10, -10)
				send("pens", 10, -9)
				send("ink", 10, -1)
				send("erased", 10, -10, "erase", "remind")
				send("never saved", "remind")
				assert.Equal(t, want, w.lowStock(t))
			})
			w.run(t, func(t *testing.T, send func(string, ...any)) {
				for _, name := range []string{"tea", "erased", "never saved"} {
					send(name, "remind")
				}
				assert.Equal(t, want, w.lowStock(t), "after a reactivation")
				testkit.Advance(20 * time.Second)
				assert.Equal(t, want, w.lowStock(t), "after a scan")
			})

			w.Name = "later"
			w.run(t, func(t *testing.T, _ func(string, ...any)) { assert.Equal(t, want, w.lowStock(t), "in a new index") })
		})
	}
}

func TestZeroState_IsDeletedIfItHasNoKeys(t *testing.T) {
	for name, change := range map[string]func(*warehouse){
		"unique":      func(w *warehouse) { w.Unique = true },
		"Keys panics": func(w *warehouse) { w.Keys = func(s *Stock) []int { return []int{10 / s.Count} } },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWarehouse(state.Type[Stock]{})
			change(&w)
			w.run(t, func(t *testing.T, send func(string, ...any)) {
				send("tea", 10, -10)
				send("pens", 10, -10)
				assert.Empty(t, w.lowStock(t))
				assert.Nil(t, statefixture.Record(t, w.store, cluster.Identity{Kind: "product", Identity: "tea"}).State.JSON)
			})
		})
	}
}

// Release v0.17.0 gave the zero state no keys.
func TestZeroState_AnUpgradeAddsItsKeysWithoutABlock(t *testing.T) {
	w := newWarehouse(stockFormats()["journal"])
	old := w
	old.Keys = func(s *Stock) []int { return map[int][]int{10: {10}}[s.Count] }
	old.run(t, func(_ *testing.T, send func(string, ...any)) { send("tea", 10, -10) })

	w.run(t, func(t *testing.T, _ func(string, ...any)) {
		assert.Empty(t, w.lowStock(t))
		testkit.Advance(20 * time.Second)
		assert.Equal(t, []string{"tea"}, w.lowStock(t))
	})
}

type Shelf struct {
	Counts map[string]int
	Notes  map[string]string `json:",omitempty"`
}

func TestZeroState_MakingItsMapsDoesNotCreateAnIdentity(t *testing.T) {
	bySize := state.Index[Shelf, int]{Kind: "account", Name: "size", Keys: func(s *Shelf) []int { return []int{len(s.Counts)} }}
	allocate := func(ctx actor.Context) {
		if s := state.Of[Shelf](ctx); s.Counts == nil {
			*s = Shelf{Counts: map[string]int{}, Notes: map[string]string{}}
		}
	}
	onStart := func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			allocate(ctx)
		}
	}
	read := func(ctx actor.Context) { state.ReadOnly(ctx); allocate(ctx) }
	add := func(ctx actor.Context) { state.Of[Shelf](ctx).Counts["tea"]++ }
	empty := func(ctx actor.Context) { clear(state.Of[Shelf](ctx).Counts) }

	for name, tt := range map[string]struct {
		onStart statefixture.Step
		calls   []statefixture.Step
		want    int
	}{
		"at a start":            {onStart, []statefixture.Step{func(actor.Context) {}}, 0},
		"in a read":             {nil, []statefixture.Step{read}, 0},
		"at a start, if erased": {onStart, []statefixture.Step{add, func(ctx actor.Context) { state.Erase(ctx) }}, 0},
		"after Erase":           {onStart, []statefixture.Step{add, func(ctx actor.Context) { state.Erase(ctx); allocate(ctx) }}, 0},
		"unlike a change":       {nil, []statefixture.Step{allocate}, 1},
		"unlike selling out":    {onStart, []statefixture.Step{add, empty}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			statefixture.RunScript(t, func(s statefixture.Script) {
				for _, call := range append(tt.calls, read, read) {
					s.Do(call)
					s.Deactivate()
				}
				page, err := bySize.Find(s.Context(), store, 0, state.Paging{})
				require.NoError(s, err)
				assert.Len(s, page.Items, tt.want)
				assert.Equal(s, tt.want > 0, statefixture.Record(s.T, store, statefixture.Ada()).State.JSON != nil, "it has a stored state")
			}, statefixture.Scripted(tt.onStart, state.Durable(store, state.Type[Shelf]{}), state.WithIndex(bySize)))
		})
	}
}
