package state_test

import (
	"encoding/json"
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A countedText counts how often it is decoded.
type countedText string

var decodedTexts atomic.Int64 // an unmarshaler has no other place

func (c *countedText) UnmarshalText(text []byte) error {
	decodedTexts.Add(1)
	*c = countedText(text)
	return nil
}

func TestMap_DecodesOnlyTheEntriesThatACallUses(t *testing.T) {
	type notes struct{ ByID state.Map[int, countedText] }
	bySize := state.Index[notes, int]{Kind: "account", Name: "size", Keys: func(n *notes) []int { return []int{n.ByID.Len()} }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			for id := range 100 {
				state.Of[notes](ctx).ByID.Set(id, new(countedText("note")))
			}
		})
		testkit.Advance(time.Minute) // for the deactivation, and for the scan of the index

		decodedTexts.Store(0)
		s.Do(func(ctx actor.Context) {
			for id := range state.Of[notes](ctx).ByID.From(50) {
				if id == 52 {
					break
				}
			}
		})
		assert.Equal(s, int64(3), decodedTexts.Load())
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[notes]{}), state.WithIndex(bySize)))
}

func TestMap_ReadingAnEntryInAnotherFormSavesNothing(t *testing.T) {
	store := memory.New()
	overwrite(t, store, `{"Products":`+storetest.MapMarker+`,"Retired":{}}`,
		driver.MapEntry{Field: "Products", Key: "a", JSON: []byte(`{ }`)},
		driver.MapEntry{Field: "Products", Key: "b", JSON: []byte(`null`)})
	require.NoError(t, release(t, store, state.Type[stock]{}, func(s *stock) {
		assert.Equal(t, []*product{{}, {}}, []*product{s.Products.Get("a"), s.Products.Get("b")})
	}))
	assert.Equal(t, uint64(1), statefixture.Record(t, store, statefixture.Ada()).Version)
}

// withUnreadable runs f against a grain whose product b has the given JSON, between the readable products a and c.
func withUnreadable(t *testing.T, unreadable string, f func(s statefixture.Script, store *memory.Store)) {
	t.Helper()
	store := memory.New()
	row := func(key, value string) driver.MapEntry {
		return driver.MapEntry{Field: "Products", Key: key, JSON: []byte(value)}
	}
	overwrite(t, store, `{"Products":`+storetest.MapMarker+`,"Retired":{}}`,
		row("a", `{"Count":1}`), row("b", unreadable), row("c", `{"Count":3}`))
	statefixture.RunScript(t, func(s statefixture.Script) { f(s, store) },
		statefixture.Scripted(nil, state.Keep(store, state.Type[stock]{})))
}

func TestMap_UnreadableEntryFailsOnlyTheCallsThatUseIt(t *testing.T) {
	get := func(ctx actor.Context) {
		stockOf(ctx).Products.Get("b")
		t.Error("Get has returned")
	}
	recovered := func(ctx actor.Context) {
		defer func() { _ = recover() }()
		get(ctx)
	}
	for name, use := range map[string]statefixture.Step{
		"Get":       get,
		"recovered": recovered,
		"in a read": func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Count--; state.ReadOnly(ctx); get(ctx) },
		"before Save": func(ctx actor.Context) {
			recovered(ctx)
			assert.Error(t, state.Save(ctx))
		},
		"All": func(ctx actor.Context) {
			for key := range stockOf(ctx).Products.All() {
				assert.Equal(t, "a", key)
			}
		},
		"in a goroutine": func(ctx actor.Context) {
			var wg sync.WaitGroup
			wg.Go(func() { assert.NotNil(t, stockOf(ctx).Products.Get("b")) })
			wg.Wait()
		},
		"in a reply": func(ctx actor.Context) { ctx.Respond(stockOf(ctx)) },
	} {
		for _, unreadable := range []string{`{"Count":2,"Wear":30}`, `"two"`} {
			t.Run(name, func(t *testing.T) {
				withUnreadable(t, unreadable, func(s statefixture.Script, store *memory.Store) {
					s.Do(func(ctx actor.Context) {
						p := stockOf(ctx).Products.Get("c")
						later(ctx, func() { p.Count++ })
					})
					err := s.Try(func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Count++; use(ctx) })
					require.ErrorIs(s, err, state.ErrRefused)
					require.ErrorContains(s, err, "stock.Products[b] can't be decoded")
					testkit.Advance(time.Second)

					s.Do(func(ctx actor.Context) {
						assert.Equal(s, 3, stockOf(ctx).Products.Len())
						stockOf(ctx).Products.Get("a").Count += 10
					})
					wantStored(s.T, store, `{"Products":{"a":{"Count":11},"b":`+unreadable+`,"c":{"Count":4}},"Retired":{}}`, "Products")
				})
			})
		}
	}
}

// A new activation would read every row again, and interrupt the grain's streams.
func TestMap_UnreadableEntryKeepsTheActivation(t *testing.T) {
	get := func(ctx actor.Context) { stockOf(ctx).Products.Get("b") }
	for name, use := range map[string]statefixture.Step{
		"Get":            get,
		"after a change": func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Count++; get(ctx) },
		"in a read":      func(ctx actor.Context) { state.ReadOnly(ctx); get(ctx) },
	} {
		t.Run(name, func(t *testing.T) {
			withUnreadable(t, `{"Wear":30}`, func(s statefixture.Script, _ *memory.Store) {
				var loaded *stock
				s.Do(func(ctx actor.Context) { loaded = stockOf(ctx) })
				require.ErrorIs(s, s.Try(use), state.ErrRefused)

				s.Do(func(ctx actor.Context) {
					assert.Same(s, loaded, stockOf(ctx), "the state was loaded again")
					assert.Equal(s, &product{Count: 1}, stockOf(ctx).Products.Get("a"))
				})
			})
		})
	}
}

func TestMap_UnreadableEntryCanBeMovedAndDeleted(t *testing.T) {
	withUnreadable(t, `{"Wear":30}`, func(s statefixture.Script, store *memory.Store) {
		_, err := state.List(s.Context(), store, "account", state.Type[stock]{}, state.Paging{})
		require.ErrorContains(s, err, "Wear")
		s.Do(func(ctx actor.Context) {
			st := stockOf(ctx)
			_, err := json.Marshal(st)
			assert.ErrorContains(s, err, "Products[b]")
			st.Products, st.Retired = st.Retired, st.Products
		})
		wantStored(s.T, store, `{"Products":{},"Retired":{"a":{"Count":1},"b":{"Wear":30},"c":{"Count":3}}}`, "Retired")

		s.Do(func(ctx actor.Context) { stockOf(ctx).Retired.Delete("b") })
		wantStock(s, store, `{"Products":{},"Retired":{"a":{"Count":1},"c":{"Count":3}}}`)
	})
}

func TestMap_UnreadableKeyFailsOnlyALoop(t *testing.T) {
	store := memory.New()
	overwrite(t, store, scoresInRows, driver.MapEntry{Field: "Scores", Key: "one", JSON: []byte(`1`)})
	require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { s.Scores.Set(2, new(2)) }))
	wantStored(t, store, `{"Name":"","Scores":{"one":1,"2":2}}`, "Scores")
	require.ErrorContains(t, release(t, store, state.Type[scores]{}, func(s *scores) {
		for key := range s.Scores.Keys() {
			assert.Equal(t, 2, key)
		}
	}), "Scores[one] can't be decoded")
}

func TestMap_EntrySharesNothingOnceItsHandlerHasEnded(t *testing.T) {
	for name, tt := range map[string]struct {
		manual bool
		before statefixture.Step
	}{
		"automatic":             {false, func(actor.Context) {}},
		"manual":                {true, func(actor.Context) {}},
		"beside a continuation": {false, func(ctx actor.Context) { later(ctx, func() {}) }},
	} {
		t.Run(name, func(t *testing.T) {
			statefixture.RunScript(t, func(s statefixture.Script) {
				sword, tags := &product{Count: 1, Tags: []string{"sharp"}}, []string{"rare"}
				var shown *product
				s.Do(tt.before)
				s.Do(func(ctx actor.Context) {
					stockOf(ctx).Products.Set("sword", sword)
					stockOf(ctx).Products.Set("ring", &product{Tags: tags})
				})
				s.Do(func(ctx actor.Context) { shown = stockOf(ctx).Products.Get("ring") })
				s.Do(func(ctx actor.Context) {
					for _, p := range stockOf(ctx).Products.All() {
						p.Count++
						p.Tags[0] = "worn"
					}
				})

				assert.Equal(s, []any{&product{Count: 1, Tags: []string{"sharp"}}, []string{"rare"}, 0}, []any{sword, tags, shown.Count})
				s.Do(func(ctx actor.Context) {
					assert.Equal(s, &product{Count: 2, Tags: []string{"worn"}}, stockOf(ctx).Products.Get("sword"))
				})
				testkit.Advance(time.Second)
			}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[stock]{Manual: tt.manual})))
		})
	}
}

func TestMap_EntryWithACacheSharesNothingElse(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		sword := &cachingProduct{Count: 1, cache: 7}
		s.Do(func(ctx actor.Context) { state.Of[cachingStock](ctx).Products.Set("a", sword) })
		s.Do(func(ctx actor.Context) { state.Of[cachingStock](ctx).Products.Get("a").Count++ })
		s.Do(func(ctx actor.Context) {
			assert.Equal(s, &cachingProduct{Count: 2, cache: 7}, state.Of[cachingStock](ctx).Products.Get("a"))
		})
		assert.Equal(s, 1, sword.Count)
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[cachingStock]{})))
}

func TestMap_TestkitChecksEveryOldPointer(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		var kept *product
		s.Do(func(ctx actor.Context) { kept = stockOf(ctx).Products.Get("a") })
		for range 50 {
			s.Do(func(ctx actor.Context) { stockOf(ctx).Products.Get("a") })
		}

		for range 2 {
			err := s.Try(func(ctx actor.Context) { stockOf(ctx).Products.Get("a"); kept.Count++ })
			require.ErrorContains(s, err, "stock.Products[a] was changed through a pointer from an earlier call")
			wantStock(s, store, initialStock)
			s.Do(func(ctx actor.Context) { kept = stockOf(ctx).Products.Get("a") })
		}
	})
}

func TestMap_OldPointerMayBeSetAgain(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		kept := new(product)
		for range 3 {
			s.Do(func(ctx actor.Context) { kept.Count++; stockOf(ctx).Products.Set("a", kept) })
		}
		wantStock(s, store, `{"Products":{"a":{"Count":3},"b":{"Count":2}},"Retired":{}}`)
	})
}

// Encoding a slowText takes virtual time, so most calls are spared the check of all pointers, as they are outside a test.
func TestMap_ChangeThroughARecentPointerFailsItsOwnCall(t *testing.T) {
	type notes struct{ ByID state.Map[int, slowText] }
	kind := statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[notes]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := statefixture.Script{T: t, Node: c.Node(0)}
		s.Do(func(ctx actor.Context) {
			for id := range 200 {
				state.Of[notes](ctx).ByID.Set(id, new(slowText("note "+strconv.Itoa(id))))
			}
		})
		s.Do(func(actor.Context) {})

		var kept *slowText
		s.Do(func(ctx actor.Context) { kept = state.Of[notes](ctx).ByID.Get(7) })
		began := time.Now()
		require.ErrorContains(t, s.Try(func(actor.Context) { *kept = "changed" }), "ByID[7] was changed through a pointer")
		assert.Less(t, time.Since(began), 200*time.Millisecond, "it has checked all of them")
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func TestMap_FailureRestoresAnEntryThatWasNeverDecoded(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		s.Deactivate()
		require.Error(s, s.Try(func(ctx actor.Context) {
			stockOf(ctx).Products.Set("a", new(product))
			stockOf(ctx).Products.Delete("b")
			ctx.Respond(errors.New("failed"))
		}))
		wantStock(s, store, initialStock)
	})
}

func TestMap_ContinuationKeepsAPointerIntoAReplacedValue(t *testing.T) {
	for name, tt := range map[string]struct {
		from, to int
		want     string
	}{
		"the start of its list":  {0, 2, `["x","changed"]`},
		"the middle of its list": {1, 2, `["changed"]`},
		"the end of its list":    {1, 3, `["changed","z"]`},
	} {
		t.Run(name, func(t *testing.T) {
			withStock(t, func(s statefixture.Script, store *memory.Store) {
				s.Do(func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Tags = []string{"x", "y", "z"} })
				s.Do(func(ctx actor.Context) {
					tag := &stockOf(ctx).Products.Get("a").Tags[1]
					later(ctx, func() { *tag = "changed" })
				})
				s.Do(func(ctx actor.Context) {
					products := &stockOf(ctx).Products
					products.Set("a", &product{Tags: products.Get("a").Tags[tt.from:tt.to]})
				})

				testkit.Advance(time.Second)
				wantStock(s, store, `{"Products":{"a":{"Count":0,"Tags":`+tt.want+`},"b":{"Count":2}},"Retired":{}}`)
			})
		})
	}
}

// waitFor makes the call wait, and then runs f as its continuation.
func waitFor(ctx actor.Context, d time.Duration, f func()) {
	ctx.ReenterAfter(ctx.System().NewFuture(d), func(any, error) { f() })
}

func TestMap_EntrySharesNothingWithAnEndedCallWhileOthersWait(t *testing.T) {
	for name, steps := range map[string]func(sword *product) []statefixture.Step{
		"Set before a wait": func(sword *product) []statefixture.Step {
			return []statefixture.Step{
				func(ctx actor.Context) { stockOf(ctx).Products.Set("a", sword); later(ctx, func() {}) },
				func(ctx actor.Context) { waitFor(ctx, time.Minute, func() {}) },
			}
		},
		"Set between two waits": func(sword *product) []statefixture.Step {
			return []statefixture.Step{
				func(ctx actor.Context) { waitFor(ctx, time.Minute, func() {}) },
				func(ctx actor.Context) {
					later(ctx, func() { stockOf(ctx).Products.Set("a", sword); later(ctx, func() {}) })
				},
			}
		},
		"a slice in an entry that a waiting call has": func(sword *product) []statefixture.Step {
			return []statefixture.Step{
				func(ctx actor.Context) { stockOf(ctx).Products.Get("a"); waitFor(ctx, time.Minute, func() {}) },
				func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Tags = sword.Tags },
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withStock(t, func(s statefixture.Script, store *memory.Store) {
				sword := &product{Count: 1, Tags: []string{"sharp"}}
				for _, step := range steps(sword) {
					s.Do(step)
				}
				testkit.Advance(3 * time.Second)

				s.Do(func(ctx actor.Context) {
					p := stockOf(ctx).Products.Get("a")
					p.Count++
					p.Tags[0] = "worn"
				})
				assert.Equal(s, &product{Count: 1, Tags: []string{"sharp"}}, sword)
				testkit.Advance(time.Minute)
				wantStock(s, store, `{"Products":{"a":{"Count":2,"Tags":["worn"]},"b":{"Count":2}},"Retired":{}}`)
			})
		})
	}
}

func TestMap_WaitingCallsShareAnEntryUntilTheLastHasEnded(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		for _, wait := range []time.Duration{2 * time.Second, time.Second, 3 * time.Second} {
			s.Do(func(ctx actor.Context) {
				p := stockOf(ctx).Products.Get("c")
				if p == nil {
					p = new(product)
					stockOf(ctx).Products.Set("c", p)
				}
				waitFor(ctx, wait, func() { p.Count++ })
			})
		}
		testkit.Advance(4 * time.Second)
		wantStock(s, store, `{"Products":{"a":{"Count":1},"b":{"Count":2},"c":{"Count":3}},"Retired":{}}`)
	})
}

func TestMap_ContinuationKeepsWhatItReachesBeforeItWaitsAgain(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		s.Do(func(ctx actor.Context) {
			p := stockOf(ctx).Products.Get("a")
			later(ctx, func() {
				tags := p.Tags
				later(ctx, func() { tags[0] = "changed" })
			})
		})
		s.Do(func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Tags = []string{"new"} })
		testkit.Advance(1500 * time.Millisecond)
		s.Do(func(ctx actor.Context) { stockOf(ctx).Products.Get("a").Count++ })

		testkit.Advance(time.Second)
		wantStock(s, store, `{"Products":{"a":{"Count":2,"Tags":["changed"]},"b":{"Count":2}},"Retired":{}}`)
	})
}

func TestMap_ContinuationKeepsAFieldThatHasMovedIntoTheMap(t *testing.T) {
	withStock(t, func(s statefixture.Script, store *memory.Store) {
		s.Do(func(ctx actor.Context) { stockOf(ctx).Featured = new(product) })
		s.Do(func(ctx actor.Context) {
			p := stockOf(ctx).Featured
			waitFor(ctx, 2*time.Second, func() { p.Count = 7 })
		})
		s.Do(func(ctx actor.Context) {
			st := stockOf(ctx)
			st.Products.Set("a", st.Featured)
			st.Featured = nil
		})
		s.Do(func(ctx actor.Context) { later(ctx, func() {}) })

		testkit.Advance(3 * time.Second)
		wantStock(s, store, `{"Products":{"a":{"Count":7},"b":{"Count":2}},"Retired":{}}`)
	})
}
