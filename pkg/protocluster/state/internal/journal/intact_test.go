package journal_test

import (
	"encoding/json"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func add(sku string) statefixture.Step {
	return func(ctx actor.Context) { state.Raise(ctx, &added{sku}) }
}

// acrossActivations raises the events "open", "tea" and "tea" in separate activations, and checks the state in another.
func acrossActivations[T any](t *testing.T, apply func(*T, *added), check func(t *testing.T, got *T)) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for _, sku := range []string{"open", "tea", "tea"} {
			s.Do(add(sku))
			s.Deactivate()
		}
		s.Do(func(ctx actor.Context) { check(s.T, state.Of[T](ctx)) })
	}, statefixture.Scripted(nil, state.Durable(memory.New(), state.Journal[T, added]{Apply: apply})))
}

// A cart makes its map when it is opened, and JSON omits that while it is empty.
type cart struct {
	Items map[string]int `json:",omitempty"`
	Notes []string
}

func addToCart(c *cart, e *added) {
	switch _, err := strconv.Atoi(e.SKU); {
	case e.SKU == "open":
		c.Items = map[string]int{}
	case err == nil:
		c.Notes = append(c.Notes, "note "+e.SKU)
	default:
		c.Items[e.SKU]++
	}
}

func TestEarlySnapshot_LosesNothingThatAReplayRestores(t *testing.T) {
	t.Run("an empty map", func(t *testing.T) {
		acrossActivations(t, addToCart, func(t *testing.T, c *cart) { assert.Equal(t, 2, c.Items["tea"]) })
	})
	t.Run("an empty map of protobuf", func(t *testing.T) {
		acrossActivations(t, func(s *structpb.Struct, e *added) {
			if e.SKU == "open" {
				s.Fields = map[string]*structpb.Value{}
			} else {
				s.Fields[e.SKU] = structpb.NewBoolValue(true)
			}
		}, func(t *testing.T, s *structpb.Struct) { assert.Contains(t, s.GetFields(), "tea") })
	})
	t.Run("an unstored field", func(t *testing.T) {
		type counted struct {
			Last   string
			events int `json:"-"`
		}
		acrossActivations(t, func(c *counted, e *added) { c.Last, c.events = e.SKU, c.events+1 },
			func(t *testing.T, c *counted) { assert.Equal(t, 3, c.events) })
	})
	t.Run("a pointer to a constant", func(t *testing.T) {
		type account struct{ Plan *string }
		gold := new("gold")
		acrossActivations(t, func(a *account, _ *added) { a.Plan = gold }, func(t *testing.T, a *account) { assert.Same(t, gold, a.Plan) })
	})
	t.Run("a shared map", func(t *testing.T) {
		type game struct{ First, Current map[string]int }
		acrossActivations(t, func(g *game, e *added) {
			if g.First == nil {
				g.First = map[string]int{}
				g.Current = g.First
			}
			g.Current[e.SKU]++
		}, func(t *testing.T, g *game) { assert.Equal(t, 2, g.First["tea"]) })
	})
	t.Run("shared memory", func(t *testing.T) {
		type shared struct{ Total, Current *int }
		acrossActivations(t, func(s *shared, _ *added) {
			if s.Total == nil {
				s.Total = new(int)
				s.Current = s.Total
			}
			*s.Current++
		}, func(t *testing.T, s *shared) { assert.Equal(t, 3, *s.Total) })
	})
}

func TestSnapshot_KeepsAnEmptyMapForTheReplay(t *testing.T) {
	journal := state.Journal[statepb.Places, added]{Every: 2, Apply: func(p *statepb.Places, e *added) {
		switch e.SKU {
		case "open":
			p.Held = map[string]int64{}
		case "name":
			p.Member = "a"
		default:
			p.Held[e.SKU]++
		}
	}}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(add("open"))
		s.Do(add("name")) // with a snapshot
		s.Do(add("tea"))
		s.Deactivate()
		s.Do(func(ctx actor.Context) {
			assert.Equal(s, map[string]int64{"tea": 1}, state.Of[statepb.Places](ctx).GetHeld())
		})
	}, statefixture.Scripted(nil, state.Durable(memory.New(), journal)))
}

func TestSnapshot_KeepsAnEmptyMapThatLowerWouldOmit(t *testing.T) {
	type plainCart struct {
		Items map[string]int
		Notes []string
	}
	journal := state.Journal[plainCart, added]{
		Apply: func(c *plainCart, e *added) { addToCart((*cart)(c), e) },
		State: state.Type[plainCart]{
			Version: 2,
			Lift:    func(_ int, data []byte, c *plainCart) error { return json.Unmarshal(data, (*cart)(c)) },
			Lower:   func(c *plainCart) any { return (*cart)(c) },
		},
	}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(add("open"))
		s.Deactivate()
		s.Do(addProducts(200)) // with a snapshot
		s.Deactivate()
		assert.NoError(s, s.Try(add("tea")))
	}, statefixture.Scripted(nil, state.Durable(memory.New(), journal)))
}

func TestSetState_KeepsAnEmptyMap(t *testing.T) {
	kinds := func(store state.Store) []cluster.Kind {
		return []cluster.Kind{statefixture.Scripted(nil, state.Durable(store, state.Journal[cart, added]{Apply: addToCart}))}
	}
	testkit.RunGrain(t, kinds, statefixture.Ada(), func(t *testing.T, g *testkit.Grain[cart]) {
		g.SetState(&cart{Items: map[string]int{}, Notes: []string{"gift"}})
		_, err := cluster.Request[any](t.Context(), g.Node, statefixture.Ada(), add("tea"))
		assert.NoError(t, err)
	})
}

func TestLargeState_KeepsAnEmptyMapThroughAFailure(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(add("open"))
		s.Do(addProducts(200)) // with a snapshot
		require.Error(s, s.Try(thenFail(add("1"))))
		s.Do(add("tea"))
	}, statefixture.Scripted(nil, state.Durable(memory.New(), state.Journal[cart, added]{Apply: addToCart})))
}
