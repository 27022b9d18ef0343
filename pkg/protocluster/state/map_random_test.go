package state_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A twinStock has each collection twice. Whatever happens to the state, a Map must keep the entries of its ordinary twin.
type twinStock struct {
	First, Second state.Map[int, product]
	Twins         [2]map[int]*product
}

func (s *twinStock) pair(i int) (*state.Map[int, product], map[int]*product) {
	if s.Twins[i] == nil {
		s.Twins[i] = map[int]*product{}
	}
	return [...]*state.Map[int, product]{&s.First, &s.Second}[i], s.Twins[i]
}

// check compares each Map with its twin. It encodes them, because Get and All would affect what the Map records.
func (s *twinStock) check(t *testing.T, where string) {
	t.Helper()
	for i, m := range []state.Map[int, product]{s.First, s.Second} {
		twin := map[int]*product{}
		maps.Copy(twin, s.Twins[i])
		got, gotErr := json.Marshal(m)
		want, wantErr := json.Marshal(twin)
		assert.NoError(t, errors.Join(gotErr, wantErr))
		assert.JSONEq(t, string(want), string(got), where)
		assert.Equal(t, len(twin), m.Len(), where)
		assert.Equal(t, slices.Sorted(maps.Keys(twin)), slices.Collect(m.Keys()), where)
	}
}

// randomHandler makes up to five random changes to a twinStock. It may then fail, and may leave a change to a continuation.
func randomHandler(t *testing.T, random *rand.Rand) statefixture.Step {
	return func(ctx actor.Context) {
		s := state.Of[twinStock](ctx)
		s.check(t, "before a handler")
		var held [][2]*product // a value of a Map and its twin
		changeHeld := func() {
			if len(held) > 0 {
				tag := strconv.Itoa(random.IntN(100))
				for _, p := range held[random.IntN(len(held))] {
					p.Count++
					p.Tags = append(p.Tags[:min(len(p.Tags), 1)], tag)
				}
			}
		}

		for range random.IntN(6) {
			i, key := random.IntN(2), random.IntN(5)
			m, twin := s.pair(i)
			switch random.IntN(20) {
			case 0:
				state.Erase(ctx)
			case 1:
				*m, s.Twins[i] = state.Map[int, product]{}, nil
			case 2:
				s.First, s.Second, s.Twins[0], s.Twins[1] = s.Second, s.First, s.Twins[1], s.Twins[0]
			case 3, 4:
				assert.NoError(t, state.Save(ctx))
			case 5, 6:
				m.Delete(key)
				delete(twin, key)
			case 7, 8, 9, 10, 11:
				twin[key] = &product{Count: key}
				m.Set(key, &product{Count: key})
			case 13: // moves a value, which a continuation may hold
				if p := m.Get(key); p != nil {
					other, otherTwin := s.pair(1 - i)
					other.Set(key, p)
					otherTwin[key] = twin[key]
					m.Delete(key)
					delete(twin, key)
				}
			case 12:
				all := maps.Collect(m.All())
				for _, key := range slices.Sorted(maps.Keys(all)) {
					held = append(held, [2]*product{all[key], twin[key]})
				}
			default:
				if p := m.Get(key); p != nil {
					held = append(held, [2]*product{p, twin[key]})
				}
			}
			changeHeld()
		}

		switch random.IntN(6) {
		case 0:
			ctx.Respond(errors.New("failed"))
		case 1:
			later(ctx, changeHeld)
		}
	}
}

func TestMap_BehavesLikeAnOrdinaryMap(t *testing.T) {
	for name, options := range map[string]func(state.Store) []cluster.KindOption{
		"automatic": func(s state.Store) []cluster.KindOption {
			return []cluster.KindOption{state.Keep(s, state.Type[twinStock]{})}
		},
		"batched": func(s state.Store) []cluster.KindOption {
			return []cluster.KindOption{state.Keep(s, state.Type[twinStock]{}), state.BatchCommits()}
		},
		"manual": func(s state.Store) []cluster.KindOption {
			return []cluster.KindOption{state.Keep(s, state.Type[twinStock]{Manual: true})}
		},
	} {
		t.Run(name, func(t *testing.T) {
			store, random := memory.New(), soak.Rand(t)
			statefixture.RunScript(t, func(s statefixture.Script) {
				for round := 0; round < 150 && !s.Failed(); round++ {
					var calls sync.WaitGroup
					for range 1 + round%4 {
						calls.Go(func() {
							if err := s.Try(randomHandler(s.T, random)); err != nil {
								assert.ErrorContains(s, err, "failed")
							}
						})
					}
					calls.Wait()
					testkit.Advance([...]time.Duration{0, 400 * time.Millisecond, time.Second, 9 * time.Second}[round%7%4])

					var stored twinStock
					if data := statefixture.Record(s.T, store, statefixture.Ada()).State.JSON; data != nil {
						require.NoError(s, json.Unmarshal(data, &stored))
					}
					stored.check(s.T, fmt.Sprint("in the store after round ", round))
				}
			}, statefixture.Scripted(nil, options(store)...))
		})
	}
}
