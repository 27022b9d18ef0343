package persistence_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

type (
	lobby struct {
		Guests map[string]int64 `json:",omitempty"`
	}
	hotel struct {
		Main  *lobby
		Wings state.Map[string, lobby]
	}
)

// testEmptyMap checks the map that mapOf finds in a state, for which it may create the structs.
func testEmptyMap[T any](t *testing.T, typ state.Type[T], mapOf func(*T) *map[string]int64) {
	t.Helper()
	create := func(ctx actor.Context) { mapOf(state.Of[T](ctx)) }
	allocate := func(ctx actor.Context) { *mapOf(state.Of[T](ctx)) = map[string]int64{} }

	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(create)
		s.Deactivate()
		s.Do(func(ctx actor.Context) { assert.Nil(s, *mapOf(state.Of[T](ctx))) })
		s.Do(allocate)
		s.Deactivate()
		s.Do(func(ctx actor.Context) { assert.NotNil(s, *mapOf(state.Of[T](ctx))) })

		s.Do(func(ctx actor.Context) { *mapOf(state.Of[T](ctx)) = nil })
		s.Do(func(ctx actor.Context) { // a read may make it too
			state.ReadOnly(ctx)
			allocate(ctx)
		})
		assert.ErrorContains(s, s.Try(func(ctx actor.Context) {
			state.ReadOnly(ctx)
			(*mapOf(state.Of[T](ctx)))["ada"]++
		}), "state.ReadOnly")
	}, statefixture.Scripted(nil, state.Durable(memory.New(), typ)))
}

func TestState_KeepsAnEmptyMap(t *testing.T) {
	guests := func(l *lobby) *map[string]int64 { return &l.Guests }
	t.Run("omitempty", func(t *testing.T) { testEmptyMap(t, state.Type[lobby]{}, guests) })
	t.Run("Lower", func(t *testing.T) {
		lift := func(_ int, data []byte, l *lobby) error { return json.Unmarshal(data, l) }
		testEmptyMap(t, state.Type[lobby]{Version: 2, Lift: lift, Lower: func(l *lobby) any { return l }}, guests)
	})
	t.Run("protobuf", func(t *testing.T) {
		testEmptyMap(t, state.Type[statepb.Places]{}, func(p *statepb.Places) *map[string]int64 { return &p.Held })
	})
	t.Run("behind a pointer", func(t *testing.T) {
		testEmptyMap(t, state.Type[hotel]{}, func(h *hotel) *map[string]int64 {
			if h.Main == nil {
				h.Main = new(lobby)
			}
			return &h.Main.Guests
		})
	})
	t.Run("in a state.Map", func(t *testing.T) {
		testEmptyMap(t, state.Type[hotel]{}, func(h *hotel) *map[string]int64 {
			if h.Wings.Get("east") == nil {
				h.Wings.Set("east", new(lobby))
			}
			return &h.Wings.Get("east").Guests
		})
	})
}

func TestJournal_KeepsAnEmptyMapOfAnEvent(t *testing.T) {
	journal := state.Journal[lobby, lobby]{Every: 100, Apply: func(l, opened *lobby) { *l = *opened }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Raise(ctx, &lobby{Guests: map[string]int64{}}) })
		s.Deactivate()
		s.Do(func(ctx actor.Context) { assert.NotNil(s, state.Of[lobby](ctx).Guests) })
	}, statefixture.Scripted(nil, state.Durable(memory.New(), journal)))
}
