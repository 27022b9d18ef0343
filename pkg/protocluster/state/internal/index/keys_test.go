package index_test

import (
	"context"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// A Badge is a key with a field of each sort.
type Badge struct {
	Name   string
	Level  int8
	Score  float64
	Won    time.Time
	Hidden bool
	Hash   [2]byte
	Serial uint64
}

type Player struct{ Badges []Badge }

// A stateCounter counts the states that a store returns.
type stateCounter struct {
	state.Store

	states atomic.Int64
}

func (c *stateCounter) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	c.states.Add(1)
	return c.Store.Load(ctx, id, token)
}

func (c *stateCounter) Entries(ctx context.Context, q driver.IndexQuery) ([]driver.IndexEntry, error) {
	entries, err := c.Store.Entries(ctx, q)
	if !q.WithoutStates {
		c.states.Add(int64(len(entries)))
	}
	return entries, err
}

func TestKeysQueries_ReturnKeysWithoutReadingStates(t *testing.T) {
	badges := []Badge{
		{},
		{Name: "a\x00\x01", Level: math.MinInt8, Score: -1.5, Won: time.Date(1950, 1, 2, 3, 4, 5, 6, time.UTC), Hash: [2]byte{0, 255}},
		{Name: "b", Level: -1, Score: 2.5, Hidden: true, Serial: math.MaxUint64},
		{Name: "b", Level: 1},
		{Name: strings.Repeat("c", 2000), Level: 7},
	}
	var all []state.KeyItem[Badge]
	for _, b := range badges {
		all = append(all, state.KeyItem[Badge]{ID: statefixture.Ada(), Key: b})
	}

	byBadge := state.Index[Player, Badge]{Kind: "account", Name: "badge", Keys: func(p *Player) []Badge { return p.Badges }}
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[Player](ctx).Badges = badges })
		counter := &stateCounter{Store: store}

		first, err := byBadge.RangeKeys(s.Context(), counter, nil, nil, state.Paging{Limit: 4})
		require.NoError(s, err)
		assert.Equal(s, all[:4], first.Items)
		page, err := byBadge.FindKeys(s.Context(), counter, badges[1], state.Paging{})
		require.NoError(s, err)
		assert.Equal(s, state.KeyPage[Badge]{Items: all[1:2]}, page)
		page, err = byBadge.PrefixKeys(s.Context(), counter, Badge{Name: "b"}, 1, state.Paging{})
		require.NoError(s, err)
		assert.Equal(s, all[2:4], page.Items)
		assert.Zero(s, counter.states.Load())

		page, err = byBadge.RangeKeys(s.Context(), counter, nil, nil, state.Paging{After: first.Next})
		require.NoError(s, err)
		assert.Equal(s, all[4:], page.Items, "a long key, which only the state has")

		otherType := state.Index[Player, int]{Kind: "account", Name: "badge", Keys: func(*Player) []int { return nil }}
		_, err = otherType.RangeKeys(s.Context(), store, nil, nil, state.Paging{Limit: 1})
		require.ErrorIs(s, err, state.ErrIndexNotReady)
	}, statefixture.Scripted(nil, state.Durable(store, state.Type[Player]{}), state.WithIndex(byBadge)))
}
