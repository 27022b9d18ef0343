package state_test

import (
	"encoding/json"
	"maps"
	"math"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// keysFrom returns the first keys of m.From(key), up to limit.
func keysFrom[K comparable, V any](m state.Map[K, V], key K, limit int) (keys []K) {
	for key := range m.From(key) {
		if keys = append(keys, key); len(keys) == limit {
			break
		}
	}
	return keys
}

// wantOrder checks that a map sorts the keys as they are given.
func wantOrder[K comparable](t *testing.T, keys ...K) (m state.Map[K, int]) {
	t.Helper()
	for _, key := range slices.Backward(keys) {
		m.Set(key, new(int))
	}
	assert.Equal(t, keys, slices.Collect(m.Keys()))
	for i, key := range keys {
		assert.Equal(t, keys[i:], keysFrom(m, key, len(keys)))
	}
	return m
}

func TestMap_OrdersItsKeys(t *testing.T) {
	texts := wantOrder(t, "", "10", "9", "Z", "a", "a b", "é")
	assert.Equal(t, []string{"a b"}, keysFrom(texts, "a\x00", 1), "the page after the key a, as in the guide")
	wantOrder(t, math.MinInt64, -10, -9, 0, 9, 10, int64(math.MaxInt64))
	wantOrder(t, 0, 9, 10, uint64(math.MaxUint64))
	wantOrder(t, netip.MustParseAddr("127.0.0.10"), netip.MustParseAddr("127.0.0.9"))
	noon := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	instants := wantOrder(t, noon, noon.Add(100*time.Millisecond), noon.Add(150*time.Millisecond), noon.Add(time.Second))
	assert.Equal(t, []time.Time{noon}, keysFrom(instants, noon.In(time.FixedZone("", 7200)), 1))

	data, err := json.Marshal(wantOrder(t, 9, 10))
	require.NoError(t, err)
	assert.Equal(t, `{"10":0,"9":0}`, string(data)) //nolint:testifylint // the order is that of an ordinary map
}

func TestMap_PagesFollowChanges(t *testing.T) {
	random, twin := soak.Rand(t), make(map[int]bool)
	change := func(m *state.Map[int, int]) {
		key := random.IntN(400) - 200
		if random.IntN(3) == 0 {
			m.Delete(key)
			delete(twin, key)
		} else {
			m.Set(key, new(int))
			twin[key] = true
		}
	}
	statefixture.RunScript(t, func(s statefixture.Script) {
		for range 100 {
			s.Do(func(ctx actor.Context) {
				m := &state.Of[scores](ctx).Scores
				for range random.IntN(20) {
					change(m)
				}

				first := random.IntN(400) - 200
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(twin)), func(key int) bool { return key < first })
				assert.True(s, slices.Equal(want[:min(len(want), 5)], keysFrom(*m, first, 5)), "from %d", first)
			})
		}
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[scores]{})))
}

func TestMap_LoopMayAddAndDeleteEntries(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		s.Do(func(ctx actor.Context) {
			products := &stockOf(ctx).Products
			products.Set("c", &product{Count: 3})
			for key, p := range products.All() {
				products.Delete("b")
				products.Delete(key)
				products.Set(key+"+", p)
			}
		})
		wantStock(s, store, `{"Products":{"a+":{"Count":1},"c+":{"Count":3}},"Retired":{}}`)
	})
}

func TestMap_LoopSkipsAKeyThatItAddsAgain(t *testing.T) {
	deleteB := func(ctx actor.Context) {
		products := stockOf(ctx).Products
		assert.NotEmpty(t, slices.Collect(products.Keys())) // the map now has its keys sorted
		products.Delete("b")
	}
	loop := func(ctx actor.Context) {
		products := &stockOf(ctx).Products
		for key := range products.Keys() {
			assert.Equal(t, "a", key)
			products.Set("b", new(product))
		}
		assert.Equal(t, []string{"a", "b"}, slices.Collect(products.Keys()))
	}

	withStock(t, func(s statefixture.Script, _ *memory.Store) {
		s.Do(deleteB)
		s.Do(loop)
		s.Do(func(ctx actor.Context) {
			deleteB(ctx)
			loop(ctx)
		})
	})
}

func TestMap_PageCostsTheSameInALargerMap(t *testing.T) {
	if testing.Short() {
		t.Skip("takes several seconds")
	}
	bytesPerPage := func(entries int) uint64 {
		fill := func(ctx actor.Context) {
			for key := range entries {
				state.Of[scores](ctx).Scores.Set(key, new(int))
			}
		}
		next := 0
		page := func(ctx actor.Context) {
			next--
			state.Of[scores](ctx).Scores.Set(next, new(int))
			assert.Len(t, keysFrom(state.Of[scores](ctx).Scores, 100, 10), 10)
		}
		return statefixture.BytesPerCall(t, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[scores]{})), fill, page)
	}
	assert.Less(t, bytesPerPage(5000), 2*bytesPerPage(500))
}
