package journal_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// Price is a state type that replaces Account in a later release.
type Price struct{ Amount int64 }

// ledger returns a scripted kind that adds up bookings and takes a snapshot every three.
func ledger(store state.Store) cluster.Kind {
	return statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[statefixture.Account, Booked]{
		Every: 3, Apply: func(a *statefixture.Account, b *Booked) { a.Cents += b.Cents },
	}))
}

func book(cents int64) statefixture.Step {
	return func(ctx actor.Context) { state.Raise(ctx, &Booked{cents}) }
}

func TestKeepJournal_Variants(t *testing.T) {
	store := memory.New()
	events := state.Type[any]{Variants: map[string]any{"booked": Booked{}, "named": &wrapperspb.StringValue{}}}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			var wrapped any = &Booked{200}
			state.Raise(ctx, &wrapped)
			state.Raise(ctx, &Booked{300})
			state.Raise(ctx, wrapperspb.String("Ada"))
		})
		require.ErrorContains(s, s.Try(func(ctx actor.Context) { state.Raise(ctx, &statefixture.Deposit{Cents: 1}) }), "no events of type statefixture.Deposit")
		s.Deactivate()
		s.Do(func(ctx actor.Context) {
			assert.Equal(s, statefixture.Account{Cents: 500, Owner: "Ada"}, *state.Of[statefixture.Account](ctx))
		})

		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		var texts []string
		require.NoError(s, state.Follow(ctx, store, "account", events, 1, func(e state.Event, event *any) error {
			assert.NotNil(s, *event)
			texts = append(texts, string(e.JSON))
			return nil
		}))
		assert.Equal(s, []string{`{"booked":{"Cents":300}}`, `{"named":"Ada"}`}, texts)
	}, statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[statefixture.Account, any]{Event: events, Apply: func(a *statefixture.Account, event *any) {
		switch e := (*event).(type) {
		case Booked:
			a.Cents += e.Cents
		case *wrapperspb.StringValue:
			a.Owner = e.GetValue()
		}
	}})))
}

func TestKeepJournal_RejectsInterfaceWithoutVariants(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		var event any = Booked{500}
		require.ErrorContains(s, s.Try(func(ctx actor.Context) { state.Raise(ctx, &event) }), "set Type.Variants")
	}, statefixture.Scripted(nil, state.KeepJournal(memory.New(), state.Journal[statefixture.Account, any]{Apply: func(*statefixture.Account, *any) {}})))
}

func TestKeepJournal_RejectsChangesInPlace(t *testing.T) {
	modify := func(ctx actor.Context) { state.Of[statefixture.Account](ctx).Cents = 0 }
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(book(5))
		for _, f := range []statefixture.Step{
			modify,
			func(ctx actor.Context) { modify(ctx); book(1)(ctx) },
			func(ctx actor.Context) { book(1)(ctx); modify(ctx) },
		} {
			require.ErrorContains(s, s.Try(f), "Account.Cents does not match the events")
			s.WantCents(5)
		}
	}, ledger(memory.New()))
}

// rebuilds starts a release with the given state type on store, and checks the loaded state.
func rebuilds[T any](t *testing.T, store state.Store, j state.Journal[T, Booked], want T) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { assert.Equal(s, want, *state.Of[T](ctx)) })
	}, statefixture.Scripted(nil, state.KeepJournal(store, j)))
}

func TestKeepJournal_RebuildsWhenStateTypeChanges(t *testing.T) {
	type renamed struct{ Total int64 }
	type extended struct{ Cents, Bookings int64 }
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for _, f := range []statefixture.Step{statefixture.RemindIn(time.Hour), book(1), book(2), statefixture.RemindIn(time.Hour), book(3), book(4), book(5), book(6)} {
			s.Do(f)
		}
	}, ledger(store))
	rebuilds(t, store, state.Journal[renamed, Booked]{Apply: func(r *renamed, b *Booked) { r.Total += b.Cents }}, renamed{21})
	rebuilds(t, store, state.Journal[extended, Booked]{Apply: func(e *extended, b *Booked) { e.Cents += b.Cents; e.Bookings++ }}, extended{21, 6})
	rebuilds(t, store, state.Journal[statefixture.Account, Booked]{State: state.Type[statefixture.Account]{Version: 2},
		Apply: func(a *statefixture.Account, b *Booked) { a.Cents -= b.Cents }}, statefixture.Account{Cents: -21})
}

// A lossyStore hides the events with one version.
type lossyStore struct {
	*memory.Store

	lost uint64
}

func (s lossyStore) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]state.Event, error) {
	events, err := s.Store.Journal(ctx, id, after, limit)
	return slices.DeleteFunc(events, func(e state.Event) bool { return e.Version == s.lost }), err
}

func TestKeepJournal_GapIsAnError(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for range 5 {
			s.Do(book(1))
		}
	}, ledger(store))
	for _, kind := range []cluster.Kind{
		ledger(lossyStore{store, 4}),
		ledger(lossyStore{store, 5}),
		statefixture.Scripted(nil, state.KeepJournal(lossyStore{store, 2}, state.Journal[Price, Booked]{Apply: func(*Price, *Booked) {}})),
	} {
		statefixture.RunScript(t, func(s statefixture.Script) { require.ErrorContains(s, s.Try(book(1)), "gap in the journal") }, kind)
	}
}

func TestKeepJournal_ChangeWithoutEventKeepsTheSnapshot(t *testing.T) {
	store := memory.New()
	kind := func(store state.Store) cluster.Kind {
		return statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[statefixture.Account, Booked]{
			Every: 100, Apply: func(a *statefixture.Account, b *Booked) { a.Cents += b.Cents },
		}))
	}
	snapshots := make(map[uint64]bool)
	statefixture.RunScript(t, func(s statefixture.Script) {
		for i := range 350 {
			if i%7 == 0 {
				s.Do(book(1))
			} else {
				s.Do(statefixture.RemindIn(time.Hour))
			}
			if snapshots[statefixture.Record(s.T, store, statefixture.Ada()).Taken] = true; i%60 == 0 {
				s.Deactivate()
				s.WantCents(int64(i/7 + 1))
			}
		}
	}, kind(store))
	assert.Len(t, snapshots, 4, "one snapshot per hundred versions, and none at first")

	events, err := store.Journal(t.Context(), statefixture.Ada(), 0, 100)
	require.NoError(t, err)
	last := events[len(events)-1].Version
	statefixture.RunScript(t, func(s statefixture.Script) { require.ErrorContains(s, s.Try(book(1)), "gap in the journal") }, kind(lossyStore{store, last}))
	rebuilds(t, store, state.Journal[Price, Booked]{Apply: func(p *Price, b *Booked) { p.Amount += b.Cents }}, Price{50})
}

// Earlier releases leave a version without an event when they save only a reminder. They
// can do so at any time during a rolling update.
func TestKeepJournal_AcceptsGapsOfEarlierReleases(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for i := range int64(5) {
			s.Do(book(1))
			s.Deactivate()
			version := statefixture.Record(s.T, store, statefixture.Ada()).Version
			require.NoError(s, store.Save(s.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, From: version, Version: version + 1, Keep: true}))
			s.WantCents(i + 1)
		}
	}, ledger(store))
}

func TestKeepJournal_SkipsUnstorableSnapshot(t *testing.T) {
	type latest struct{ Event any }
	store := memory.New()
	j := state.Journal[latest, Booked]{Every: 1, Apply: func(l *latest, b *Booked) { l.Event = *b }}
	statefixture.RunScript(t, func(s statefixture.Script) { s.Do(book(5)) }, statefixture.Scripted(nil, state.KeepJournal(store, j)))
	rebuilds(t, store, j, latest{Booked{5}})
}

// A prunedStore hides the events up to a version.
type prunedStore struct {
	*memory.Store

	upTo uint64
}

func (s prunedStore) Journal(ctx context.Context, id cluster.Identity, after uint64, limit int) ([]state.Event, error) {
	return s.Store.Journal(ctx, id, max(after, s.upTo), limit)
}

func TestKeepJournal_NeverRebuildsFromPrunedEvents(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for range 300 {
			s.Do(book(1))
		}
	}, ledger(store))
	lift := func(_ int, data []byte, a *statefixture.Account) error { return json.Unmarshal(data, a) }
	j := state.Journal[statefixture.Account, Booked]{State: state.Type[statefixture.Account]{Version: 2, Lift: lift}, Apply: func(a *statefixture.Account, b *Booked) { a.Cents += b.Cents }}
	for _, pruned := range []uint64{250, 251} {
		t.Run(fmt.Sprint(pruned), func(t *testing.T) { rebuilds(t, prunedStore{store, pruned}, j, statefixture.Account{Cents: 300}) })
	}
}

func TestKeepJournal_OpensEarlierJournalWhoseApplyReadsAClock(t *testing.T) {
	type touched struct{ Cents, At int64 }
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) { s.Do(book(1)) }, ledger(store))
	var clock int64 // stands for time.Now, which is frozen in a bubble
	j := state.Journal[touched, Booked]{Apply: func(a *touched, b *Booked) { clock++; a.Cents += b.Cents; a.At = clock }}
	statefixture.RunScript(t, func(s statefixture.Script) { s.Do(func(actor.Context) {}) }, statefixture.Scripted(nil, state.KeepJournal(store, j)))
}

func TestKeepJournal_RebuildsAfterManyVersionsWithoutEvents(t *testing.T) {
	const many = 4100
	bookMany := func(ctx actor.Context) {
		for range many {
			book(1)(ctx)
		}
	}
	for name, prepare := range map[string]func(s statefixture.Script, store state.Store){
		"saves without events": func(s statefixture.Script, _ state.Store) {
			for range many {
				s.Do(statefixture.RemindIn(time.Hour))
			}
		},
		"Erase": func(s statefixture.Script, _ state.Store) {
			s.Do(bookMany)
			s.Do(func(ctx actor.Context) { state.Erase(ctx) })
		},
		"EraseStored": func(s statefixture.Script, store state.Store) {
			s.Do(bookMany)
			require.NoError(s, state.EraseStored(s.Context(), store, statefixture.Ada()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			statefixture.RunScript(t, func(s statefixture.Script) {
				prepare(s, store)
				for range 5 {
					s.Deactivate()
					s.Do(book(1))
				}
			}, ledger(store))
			negated := state.Journal[statefixture.Account, Booked]{State: state.Type[statefixture.Account]{Version: 2}, Apply: func(a *statefixture.Account, b *Booked) { a.Cents -= b.Cents }}
			rebuilds(t, store, negated, statefixture.Account{Cents: -5})
			lossy := lossyStore{store, statefixture.Record(t, store, statefixture.Ada()).Version - 4}
			statefixture.RunScript(t, func(s statefixture.Script) {
				require.ErrorContains(s, s.Try(book(1)), "gap in the journal")
			}, statefixture.Scripted(nil, state.KeepJournal(lossy, negated)))
		})
	}
}

// A readOnlyStore fails every save.
type readOnlyStore struct{ *memory.Store }

func (readOnlyStore) Save(context.Context, *driver.Change) error {
	return errors.New("the disk is full")
}

func TestKeepJournal_SavesASnapshotAfterALongReplay(t *testing.T) {
	var applied int
	release := func(version, every int) state.Journal[Price, Booked] { return prices(version, every, &applied) }
	for name, before := range map[string]state.Journal[Price, Booked]{"a new version": release(1, 3), "a shorter interval": release(2, 100)} {
		t.Run(name, func(t *testing.T) {
			store, after := memory.New(), release(2, 3)
			bookTen(t, store, before)
			rebuilds(t, readOnlyStore{store}, after, Price{10})
			rebuilds(t, store, after, Price{10})
			applied = 0
			rebuilds(t, store, after, Price{10})
			assert.Zero(t, applied)
			assert.EqualValues(t, 11, statefixture.Record(t, store, statefixture.Ada()).Version, "only one activation has saved")
			rebuilds(t, store, before, Price{10}) // a rollback
		})
	}
}

// prices returns a journal that counts the events that it applies.
func prices(version, every int, applied *int) state.Journal[Price, Booked] {
	return state.Journal[Price, Booked]{Every: every, State: state.Type[Price]{Version: version},
		Apply: func(p *Price, b *Booked) { p.Amount += b.Cents; *applied++ }}
}

func bookTen(t *testing.T, store state.Store, j state.Journal[Price, Booked]) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for range 10 {
			s.Do(book(1))
		}
	}, statefixture.Scripted(nil, state.KeepJournal(store, j)))
}

// A silentStore doesn't answer its first save.
type silentStore struct {
	*memory.Store

	applies bool // that save takes effect
	saves   atomic.Int64
}

func (s *silentStore) Save(ctx context.Context, c *driver.Change) error {
	if s.saves.Add(1) > 1 {
		return s.Store.Save(ctx, c)
	}
	if s.applies {
		_ = s.Store.Save(ctx, c)
	}
	<-ctx.Done()
	return ctx.Err()
}

func TestKeepJournal_SavesAfterASnapshotWithAnUnknownOutcome(t *testing.T) {
	for _, applies := range []bool{false, true} {
		store, applied := &silentStore{Store: memory.New(), applies: applies}, 0
		bookTen(t, store.Store, prices(1, 3, &applied))
		statefixture.RunScript(t, func(s statefixture.Script) {
			s.Do(func(actor.Context) {})
			assert.EqualValues(s, 1, store.saves.Load(), "attempts that have delayed the start")
			s.Do(book(1))
		}, statefixture.Scripted(nil, state.KeepJournal(store, prices(2, 3, &applied))))
		rebuilds(t, store, prices(3, 3, &applied), Price{11})
	}
}

func TestKeepJournal_ReadingKeepsAnUnstampedJournalRebuildable(t *testing.T) {
	store, applied := memory.New(), 0
	event := driver.Value{Type: 1, JSON: []byte(`{"Cents":1}`)}
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1,
		Events: []driver.Value{event}, State: driver.Value{Type: 1, JSON: []byte(`{"Amount":1}`)}}))
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 2, From: 1, Version: 10,
		Events: slices.Repeat([]driver.Value{event}, 9), Keep: true}))
	rebuilds(t, store, prices(1, 3, &applied), Price{10})
	rebuilds(t, store, prices(2, 3, &applied), Price{10})
}

func TestKeepJournal_LiftsWithoutAFutileReplay(t *testing.T) {
	store, applied := memory.New(), 0
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1,
		State: driver.Value{Type: 1, JSON: []byte(`{"Amount":7}`)}})) // as state.Keep would
	bookTen(t, store, prices(1, 1, &applied))
	lifting := prices(2, 1, &applied)
	lifting.State.Lift = func(_ int, data []byte, p *Price) error { return json.Unmarshal(data, p) }
	applied = 0
	rebuilds(t, store, lifting, Price{17})
	assert.Zero(t, applied)
}

// A decodeCounter is an event that counts in decodes how often it is decoded.
type decodeCounter struct{}

var decodes atomic.Int64

func (decodeCounter) MarshalJSON() ([]byte, error) { return []byte("1"), nil }

func (*decodeCounter) UnmarshalJSON([]byte) error {
	decodes.Add(1)
	return nil
}

func TestReplay_DecodesEachEventOnce(t *testing.T) {
	j := state.Journal[statefixture.Account, decodeCounter]{Every: 1000, Apply: func(a *statefixture.Account, _ *decodeCounter) { a.Cents++ }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		for _, total := range []int64{20, 40} {
			for range 20 {
				s.Do(func(ctx actor.Context) { state.Raise(ctx, &decodeCounter{}) })
			}
			s.Deactivate()
			decodes.Store(0)
			s.WantCents(total)
			assert.Equal(s, total, decodes.Load())
		}
	}, statefixture.Scripted(nil, state.KeepJournal(memory.New(), j)))
}

// replaysApart checks that the state and its replica don't share an event that Apply keeps and changes. The function cents returns
// a number in the event, which must start at 0.
func replaysApart[E any](t *testing.T, newEvent func() *E, cents func(*E) *int64) {
	t.Helper()
	type holder struct{ First *E }
	j := state.Journal[holder, E]{Every: 1000, Apply: func(h *holder, e *E) {
		h.First = cmp.Or(h.First, e)
		*cents(h.First)++
	}}
	statefixture.RunScript(t, func(s statefixture.Script) {
		for i := range int64(3) {
			s.Do(func(ctx actor.Context) {
				state.Raise(ctx, newEvent())
				assert.Equal(s, i+1, *cents(state.Of[holder](ctx).First))
			})
			s.Deactivate()
		}
	}, statefixture.Scripted(nil, state.KeepJournal(memory.New(), j)))
}

func TestReplay_GivesTheReplicaItsOwnEvents(t *testing.T) {
	type list struct{ Cents []int64 }
	replaysApart(t, func() *Booked { return new(Booked) }, func(b *Booked) *int64 { return &b.Cents })
	replaysApart(t, func() *list { return &list{[]int64{0}} }, func(l *list) *int64 { return &l.Cents[0] })
	replaysApart(t, func() *wrapperspb.Int64Value { return wrapperspb.Int64(0) }, func(v *wrapperspb.Int64Value) *int64 { return &v.Value })
}
