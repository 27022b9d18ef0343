package journal_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

func TestHistory(t *testing.T) {
	store, random := memory.New(), soak.Rand(t)
	written := state.Journal[statefixture.Visits, int]{Apply: func(s *statefixture.Visits, e *int) { s.N += *e }}
	lifted := state.Journal[statefixture.Visits, statefixture.Visits]{Event: state.Type[statefixture.Visits]{Version: 2,
		Lift: func(_ int, data []byte, e *statefixture.Visits) error { return json.Unmarshal(data, &e.N) }}}
	statefixture.RunScript(t, func(s statefixture.Script) {
		all := func(p state.Paging) (events []int) {
			for {
				page, err := state.History(s.Context(), store, statefixture.Ada(), lifted, p)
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
				s.Do(func(ctx actor.Context) { state.Erase(ctx) })
				want = nil
			}
			s.Do(func(ctx actor.Context) { state.Raise(ctx, &i) })
			want = append(want, i)
			for range random.IntN(2) * random.IntN(20) {
				s.Do(func(actor.Context) {}) // a version without an event
			}
		}
		for _, p := range []state.Paging{{Limit: -1}, {After: "d3"}, {After: "a-1"}, {After: "a18446744073709551615"}} {
			_, err := state.History(s.Context(), store, statefixture.Ada(), lifted, p)
			assert.ErrorIs(s, err, state.ErrInvalidPaging)
		}
	}, statefixture.Scripted(nil, state.Durable(store, written)))
}

func TestHistory_NamesVariants(t *testing.T) {
	store := memory.New()
	j := state.Journal[int, any]{Event: state.Type[any]{Variants: map[string]any{"visited": statefixture.Visits{}}}, Apply: func(n *int, _ *any) { *n++ }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Raise(ctx, &statefixture.Visits{N: 1}) })
		page, err := state.History(s.Context(), store, statefixture.Ada(), j, state.Paging{})
		require.NoError(s, err)
		assert.Equal(s, "visited", page.Items[0].Variant)
	}, statefixture.Scripted(nil, state.Durable(store, j)))
}
