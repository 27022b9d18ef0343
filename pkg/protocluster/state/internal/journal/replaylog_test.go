package journal_test

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

type (
	stock struct{ Counts map[string]int }
	added struct{ SKU string }
)

func addToStock(s *stock, e *added) {
	if s.Counts == nil {
		s.Counts = map[string]int{}
	}
	s.Counts[e.SKU]++
}

func stocks(store state.Store, opts ...cluster.KindOption) cluster.Kind {
	return statefixture.Scripted(nil, append([]cluster.KindOption{state.Durable(store, state.Journal[stock, added]{Apply: addToStock})}, opts...)...)
}

// addProducts adds one of each of the products "0" to n-1. Two hundred make the state large.
func addProducts(n int) statefixture.Step {
	return func(ctx actor.Context) {
		for i := range n {
			state.Raise(ctx, &added{strconv.Itoa(i)})
		}
	}
}

// thenFail runs f and responds with an error.
func thenFail(f statefixture.Step) statefixture.Step {
	return func(ctx actor.Context) {
		f(ctx)
		ctx.Respond(errors.New("declined"))
	}
}

func TestEvent_CostsTheSameInALargerState(t *testing.T) {
	if testing.Short() {
		t.Skip("takes several seconds")
	}
	bytesPerEvent := func(entries int) uint64 {
		return statefixture.BytesPerCall(t, stocks(memory.New()), addProducts(entries), addProducts(1))
	}
	assert.Less(t, bytesPerEvent(5000), 2*bytesPerEvent(500))
}

func TestLargeState_SnapshotsCostTheSamePerEvent(t *testing.T) {
	bytesPerEvent := func(entries int) int {
		const events = 3000
		store, written := memory.New(), 0
		statefixture.RunScript(t, func(s statefixture.Script) {
			s.Do(addProducts(entries))
			for range events / 50 {
				s.Do(addProducts(50))
				if r := statefixture.Record(s.T, store, statefixture.Ada()); r.Taken == r.Version {
					written += len(r.State.JSON)
				}
			}
		}, stocks(store))
		return written / events
	}
	small, large := bytesPerEvent(1000), bytesPerEvent(10_000)
	assert.Positive(t, large)
	assert.Less(t, large, 2*small)
}

// A readCountingStore counts the reads of journals.
type readCountingStore struct {
	*memory.Store

	reads atomic.Int64
}

func (s *readCountingStore) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]state.Event, error) {
	s.reads.Add(1)
	return s.Store.Journal(ctx, id, after, limit)
}

func TestSmallState_IsQueriedWithoutReadingEvents(t *testing.T) {
	store := &readCountingStore{Store: memory.New()}
	byCount := state.Index[stock, int]{Kind: "account", Name: "count", Format: state.Journal[stock, added]{Apply: addToStock},
		Keys: func(s *stock) []int { return []int{s.Counts["0"]} }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Deactivate() // lets the index be built
		for count := 1; count <= 50; count++ {
			s.Do(addProducts(1))
			if count%2 == 0 {
				s.Do(statefixture.RemindIn(time.Hour)) // a save without an event
			}
			page, err := byCount.Find(s.Context(), store, count, state.Paging{})
			require.NoError(s, err)
			require.Len(s, page.Items, 1)
		}
		assert.Zero(s, store.reads.Load())
	}, stocks(store, state.WithIndex(byCount)))
}

func TestLargeState_RollsBack(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(addProducts(200))
		for i := range 8 {
			s.Do(addProducts(40)) // every third one takes a snapshot
			if i == 4 {
				s.Deactivate()
			}

			var before *stock
			require.Error(s, s.Try(thenFail(func(ctx actor.Context) {
				before = state.Of[stock](ctx)
				before.Counts["without an event"] = 1
				if i%2 == 0 {
					state.Erase(ctx)
				}
				addProducts(300)(ctx)
			})))
			s.Do(func(ctx actor.Context) {
				assert.Same(s, before, state.Of[stock](ctx), "the activation was replaced")
				assert.Len(s, before.Counts, 200)
				assert.Equal(s, i+2, before.Counts["0"])
			})
		}
	}, stocks(memory.New()))
}

func TestLargeState_RollsBackToTheLatestSave(t *testing.T) {
	for name, erases := range map[string]bool{"events": false, "an erasure": true} {
		t.Run(name, func(t *testing.T) {
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(addProducts(200))
				require.Error(s, s.Try(thenFail(func(ctx actor.Context) {
					if erases {
						state.Erase(ctx)
					}
					addProducts(1)(ctx)
					assert.NoError(s, state.Save(ctx))
					addProducts(1)(ctx)
				})))
				want := 2
				if erases {
					want = 1
				}
				s.Do(func(ctx actor.Context) { assert.Equal(s, want, state.Of[stock](ctx).Counts["0"]) })
			}, stocks(memory.New()))
		})
	}
}

// An incoming filter may hide the failure of one run of the handler, and what the step did before that run must remain.
func TestLargeState_RollsBackOneRunOfAHandler(t *testing.T) {
	failedRun := func(ctx actor.Context) {
		ctx.Value(grains.StateKey{}).(grains.Persistence).RunHandler(ctx, "message", func() bool {
			addProducts(300)(ctx)
			return false
		})
	}
	for _, tt := range []struct {
		name                string
		erases              bool
		wantLen, wantOfZero int
	}{{"after an event", false, 200, 2}, {"after an erasure", true, 1, 1}} {
		t.Run(tt.name, func(t *testing.T) {
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(addProducts(200))
				s.Do(func(ctx actor.Context) {
					if tt.erases {
						state.Erase(ctx)
					}
					addProducts(1)(ctx)
					failedRun(ctx)
				})
				for range 2 {
					s.Do(func(ctx actor.Context) {
						assert.Len(s, state.Of[stock](ctx).Counts, tt.wantLen)
						assert.Equal(s, tt.wantOfZero, state.Of[stock](ctx).Counts["0"])
					})
					s.Deactivate()
				}
			}, stocks(memory.New()))
		})
	}
}

func TestLargeState_RollsBackWithinABatch(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(addProducts(200))
		s.Do(func(ctx actor.Context) {
			for range 50 {
				ctx.Send(ctx.Self(), addProducts(3))
				ctx.Send(ctx.Self(), thenFail(addProducts(3)))
			}
		})
		for range 2 {
			s.Do(func(ctx actor.Context) { assert.Equal(s, 51, state.Of[stock](ctx).Counts["0"]) })
			s.Deactivate()
		}
		assert.Greater(s, statefixture.Record(s.T, store, statefixture.Ada()).Taken, uint64(300), "the version of the snapshot")
	}, stocks(store, state.BatchCommits()))
}

func TestLargeState_RollsBackInPlaceForAContinuation(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(addProducts(200))
		resume, seen := s.Node.Cluster.System().NewFuture(0), make(chan int, 1)
		s.Do(func(ctx actor.Context) {
			counts := state.Of[stock](ctx).Counts
			ctx.ReenterAfter(resume, func(any, error) { seen <- counts["0"] })
		})
		require.Error(s, s.Try(thenFail(addProducts(1))))
		s.Do(addProducts(1))
		s.Do(addProducts(1))
		resume.Complete(true)
		assert.Equal(s, 3, <-seen)
	}, stocks(memory.New()))
}

func TestLargeState_RollbackKeepsUnstoredFields(t *testing.T) {
	type counted struct {
		Stock  stock
		events int `json:"-"`
	}
	j := state.Journal[counted, added]{Apply: func(c *counted, e *added) { addToStock(&c.Stock, e); c.events++ }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(addProducts(200))
		require.Error(s, s.Try(thenFail(addProducts(1))))
		s.Do(func(ctx actor.Context) { assert.Equal(s, 200, state.Of[counted](ctx).events) })
	}, statefixture.Scripted(nil, state.Durable(memory.New(), j)))
}

// A slowText takes 10 ms of virtual time to encode, and so to compare, once slowTexts is set.
type slowText struct{ Text string }

var slowTexts atomic.Bool

func (t slowText) MarshalJSON() ([]byte, error) {
	if slowTexts.Load() {
		<-time.After(10 * time.Millisecond)
	}
	type fields slowText
	return json.Marshal(fields(t))
}

type slowAccount struct {
	Cents int64
	Notes slowText
}

func slowJournal() state.Journal[slowAccount, Booked] {
	return state.Journal[slowAccount, Booked]{Every: 2, Apply: func(a *slowAccount, b *Booked) {
		a.Cents += b.Cents
		a.Notes.Text = strings.Repeat("x", 2000)
	}}
}

// runBusy runs f on a large slowAccount with 4 cents, whose next check is not due yet.
func runBusy(t *testing.T, store state.Store, f func(s statefixture.Script), opts ...cluster.KindOption) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(book(1))
		s.Do(book(1))
		slowTexts.Store(true)
		defer slowTexts.Store(false)
		s.Do(book(1))
		s.Do(book(1))
		f(s)
	}, statefixture.Scripted(nil, append([]cluster.KindOption{state.Durable(store, slowJournal())}, opts...)...))
}

func forge(ctx actor.Context) { state.Of[slowAccount](ctx).Cents = 1000 }

func wantCents(s statefixture.Script, want int64) {
	s.Helper()
	s.Do(func(ctx actor.Context) { assert.Equal(s, want, state.Of[slowAccount](ctx).Cents) })
}

func TestLargeState_IsCheckedSometimesUntilAChangeIsFound(t *testing.T) {
	store := memory.New()
	runBusy(t, store, func(s statefixture.Script) {
		require.NoError(s, s.Try(forge), "it is not checked")
		s.Do(book(1))
		s.Do(book(1))
		assert.Contains(s, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON), `"Cents":6,`)

		<-time.After(time.Second)
		require.ErrorContains(s, s.Try(book(1)), "slowAccount.Cents does not match the events")
		wantCents(s, 6)
		require.ErrorContains(s, s.Try(forge), "does not match the events")
		wantCents(s, 6)
	})
}

func TestLargeState_IsCheckedAfterAFailure(t *testing.T) {
	for name, fail := range map[string]statefixture.Step{
		"an error":            thenFail(forge),
		"an unstorable reply": func(ctx actor.Context) { forge(ctx); ctx.Respond(func() {}) },
	} {
		t.Run(name, func(t *testing.T) {
			runBusy(t, memory.New(), func(s statefixture.Script) {
				require.Error(s, s.Try(fail, cluster.WithIdempotencyKey("k")))
				wantCents(s, 4)
			})
		})
	}
}

func TestLargeState_IsAlwaysCheckedWithAnIndex(t *testing.T) {
	byCents := state.Index[slowAccount, int64]{Kind: "account", Name: "cents", Format: slowJournal(),
		Keys: func(a *slowAccount) []int64 { return []int64{a.Cents} }}
	runBusy(t, memory.New(), func(s statefixture.Script) {
		require.ErrorContains(s, s.Try(func(ctx actor.Context) { book(1)(ctx); forge(ctx) }), "does not match the events")
		wantCents(s, 4)
	}, state.WithIndex(byCents))
}
