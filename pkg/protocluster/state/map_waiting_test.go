package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A showroom has every sort of place for a product. Its type parameter is that of a cache, which may be an index into the state.
type showroom[Cache any] struct {
	First, Second state.Map[int, product]
	Current, Last *product
	List          [2]*product
	ByID          map[int]*product

	cache Cache `json:"-"`
}

type showroomPlace[Cache any] struct {
	get func(*showroom[Cache]) *product
	set func(*showroom[Cache], *product)
}

func showroomPlaces[C any]() map[string]showroomPlace[C] {
	type room = showroom[C]
	return map[string]showroomPlace[C]{
		"First[0]":  {func(s *room) *product { return s.First.Get(0) }, func(s *room, p *product) { s.First.Set(0, p) }},
		"First[1]":  {func(s *room) *product { return s.First.Get(1) }, func(s *room, p *product) { s.First.Set(1, p) }},
		"Second[0]": {func(s *room) *product { return s.Second.Get(0) }, func(s *room, p *product) { s.Second.Set(0, p) }},
		"Current":   {func(s *room) *product { return s.Current }, func(s *room, p *product) { s.Current = p }},
		"Last":      {func(s *room) *product { return s.Last }, func(s *room, p *product) { s.Last = p }},
		"List[0]":   {func(s *room) *product { return s.List[0] }, func(s *room, p *product) { s.List[0] = p }},
		"List[1]":   {func(s *room) *product { return s.List[1] }, func(s *room, p *product) { s.List[1] = p }},
		"ByID[0]":   {func(s *room) *product { return s.ByID[0] }, func(s *room, p *product) { s.ByID[0] = p }},
		"ByID[1]":   {func(s *room) *product { return s.ByID[1] }, func(s *room, p *product) { s.ByID[1] = p }},
	}
}

func TestMap_CopyLeavesAWaitingCallItsOriginal(t *testing.T) {
	t.Run("without an index", func(t *testing.T) { copyWhileACallWaits[int](t) })
	t.Run("with an index", func(t *testing.T) { copyWhileACallWaits[map[int]*product](t) })
}

// copyWhileACallWaits copies a product from each place to every other, while a call waits to change the original.
// The two stay shared until that call has ended.
func copyWhileACallWaits[C any](t *testing.T) {
	t.Helper()
	room := func(ctx actor.Context) *showroom[C] { return state.Of[showroom[C]](ctx) }
	changed := &product{Count: 7, Tags: []string{"new"}}

	statefixture.RunScript(t, func(s statefixture.Script) {
		check := func(name string, from, to showroomPlace[C], copyOf func(*product) *product, wantCopy *product) {
			s.Do(func(ctx actor.Context) {
				*room(ctx) = showroom[C]{ByID: map[int]*product{}}
				from.set(room(ctx), &product{Tags: []string{"old"}})
				to.set(room(ctx), new(product))
			})
			s.Do(func(ctx actor.Context) { to.get(room(ctx)); later(ctx, func() {}) })
			s.Do(func(ctx actor.Context) {
				p := from.get(room(ctx))
				tags := p.Tags
				later(ctx, func() { p.Count, tags[0] = 7, "new" })
			})
			s.Do(func(ctx actor.Context) { to.set(room(ctx), copyOf(from.get(room(ctx)))) })
			testkit.Advance(time.Second)

			s.Do(func(ctx actor.Context) {
				assert.Equal(s, changed, from.get(room(ctx)), name)
				assert.Equal(s, wantCopy, to.get(room(ctx)), name)
				assert.NotSame(s, from.get(room(ctx)), to.get(room(ctx)), name)
			})
		}

		places := showroomPlaces[C]()
		for fromName, from := range places {
			for toName, to := range places {
				if fromName == toName {
					continue
				}
				check(toName+" = "+fromName, from, to, func(p *product) *product { return p }, changed)
				check(toName+" = a shallow copy of "+fromName, from, to, func(p *product) *product { return new(*p) }, &product{Tags: changed.Tags})
			}
		}
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[showroom[C]]{})))
}

func TestState_IndexKeepsAnElementThatIsAddedWhileACallWaits(t *testing.T) {
	type indexed = showroom[map[int]*product]
	room := func(ctx actor.Context) *indexed { return state.Of[indexed](ctx) }

	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { room(ctx).Current = new(product) })
		s.Do(func(ctx actor.Context) { later(ctx, func() {}) })
		s.Do(func(ctx actor.Context) {
			r := room(ctx)
			r.List[0] = r.Current
			r.cache = map[int]*product{0: r.List[0]}
		})
		s.Do(func(ctx actor.Context) { room(ctx).cache[0].Count++ })
		testkit.Advance(time.Second)
		s.Do(func(ctx actor.Context) { room(ctx).cache[0].Count++ })

		s.Do(func(ctx actor.Context) { assert.Equal(s, 2, room(ctx).List[0].Count) })
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[indexed]{})))
}
