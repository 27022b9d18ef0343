package state_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

func TestHistory(t *testing.T) {
	store, random := memory.New(), soak.Rand(t)
	written := state.Journal[visits, int]{Apply: func(s *visits, e *int) { s.N += *e }}
	lifted := state.Journal[visits, visits]{Event: state.Type[visits]{Version: 2,
		Lift: func(_ int, data []byte, e *visits) error { return json.Unmarshal(data, &e.N) }}}
	runScript(t, func(s script) {
		all := func(p state.Paging) (events []int) {
			for {
				page, err := state.History(s.Context(), store, ada, lifted, p)
				require.NoError(s, err)
				for _, item := range page.Items {
					events = append(events, item.Event.N)
				}
				if p.After = page.Next; p.After == "" {
					return events
				}
				require.Len(s, page.Items, p.Limit)
			}
		}
		var want []int
		for i := range 30 {
			for _, limit := range []int{1, 3, 10} {
				assert.Equal(s, want, all(state.Paging{Limit: limit}))
				newest := all(state.Paging{Limit: limit, Descending: true})
				slices.Reverse(newest)
				assert.Equal(s, want, newest)
			}
			if i == 5 {
				s.do(func(ctx actor.Context) { state.Erase(ctx) })
				want = nil
			}
			s.do(func(ctx actor.Context) { state.Raise(ctx, &i) })
			want = append(want, i)
			for range random.IntN(2) * random.IntN(20) {
				s.do(func(actor.Context) {}) // a version without an event
			}
		}
		for _, p := range []state.Paging{{Limit: -1}, {After: "d3"}, {After: "a-1"}, {After: "a18446744073709551615"}} {
			_, err := state.History(s.Context(), store, ada, lifted, p)
			assert.ErrorIs(s, err, state.ErrInvalidPaging)
		}
	}, scripted(nil, state.Durable(store, written)))
}

func TestHistory_NamesVariants(t *testing.T) {
	store := memory.New()
	j := state.Journal[int, any]{Event: state.Type[any]{Variants: map[string]any{"visited": visits{}}}, Apply: func(n *int, _ *any) { *n++ }}
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) { state.Raise(ctx, &visits{1}) })
		page, err := state.History(s.Context(), store, ada, j, state.Paging{})
		require.NoError(s, err)
		assert.Equal(s, "visited", page.Items[0].Variant)
	}, scripted(nil, state.Durable(store, j)))
}
