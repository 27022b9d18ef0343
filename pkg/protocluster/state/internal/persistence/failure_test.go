package persistence_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// letterbox is the receiver of messages that must never be posted.
var letterbox = cluster.Identity{Kind: "letterbox", Identity: "bob"}

type Shelf struct {
	Items map[string]*statefixture.Account
	Total *Tally `json:",omitempty"`
}

// A Tally keeps its stored data where a rollback cannot restore it.
type Tally struct{ n *int }

func (t Tally) MarshalJSON() ([]byte, error)     { return json.Marshal(t.n) }
func (t *Tally) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &t.n) }

// A continuation can keep a pointer into the state while another handler's changes are undone.
func TestRollback_RestoresInPlace(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			tea := new(statefixture.Account)
			state.Of[Shelf](ctx).Items = map[string]*statefixture.Account{"tea": tea}
			actor.Reenter(ctx, func(ctx context.Context) (bool, error) { return true, statefixture.Work(ctx, time.Second) }, func(bool, error) { tea.Cents++ })
		})
		require.ErrorIs(s, s.Try(func(ctx actor.Context) {
			items := state.Of[Shelf](ctx).Items
			items["tea"].Cents, items["pen"] = 100, new(statefixture.Account)
			statefixture.RemindIn(time.Hour)(ctx)
			state.Erase(ctx)
			state.Post(ctx, letterbox, "lost")
			ctx.Respond(statefixture.ErrOverdrawn)
		}), statefixture.ErrOverdrawn)
		testkit.Advance(2 * time.Second)
		assert.JSONEq(s, `{"Items":{"tea":{"Cents":1}}}`, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
		wantEmptyOutbox(s.T, store)
	}, statefixture.Scripted(nil, state.Keep(store, state.Type[Shelf]{})))
}

func TestRollback_ReloadsWhatItCannotRestore(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[Shelf](ctx).Total = &Tally{new(5)} })
		require.Error(s, s.Try(func(ctx actor.Context) {
			*state.Of[Shelf](ctx).Total.n = 6
			ctx.Respond(statefixture.ErrOverdrawn)
		}))
		s.Do(func(ctx actor.Context) { assert.EqualValues(s, 5, *state.Of[Shelf](ctx).Total.n) })
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[Shelf]{})))
}

func TestFinal(t *testing.T) {
	require.NoError(t, state.Final(nil))
	store, runs := memory.New(), new(atomic.Int32)
	fail := func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case string, *state.Reminder:
			runs.Add(1)
			statefixture.AddCent(ctx)
			ctx.Respond(fmt.Errorf("debit: %w", state.Final(statefixture.ErrOverdrawn)))
		}
	}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { statefixture.RemindIn(0)(ctx); state.Post(ctx, statefixture.Ada(), "debit") })
		_, err := s.Ask("debit")
		require.ErrorIs(s, err, statefixture.ErrOverdrawn)
		testkit.Advance(time.Minute)
		assert.EqualValues(s, 3, runs.Load())
		s.WantCents(0)
		wantEmptyOutbox(s.T, store)
	}, statefixture.Scripted(fail, state.Keep(store, state.Type[statefixture.Account]{})), state.Reminders(store))
}

func TestKeep_PanicDiscardsChangesWhenTheSupervisorResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)),
			actor.WithGuardian(actor.Strategy{Decide: func(error) actor.Directive { return actor.DirectiveResume }}))
		defer system.Shutdown(t.Context())
		node := cluster.New(system, cluster.Configure("resume", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
			remote.Configure("member", 1, remote.WithNetwork(testkit.NewNetwork().Host("member"))),
			cluster.WithKinds(statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[statefixture.Account]{}), cluster.Eventual()))))
		require.NoError(t, node.Join(t.Context()))
		defer node.Close()
		_, err := cluster.Request[any](t.Context(), node, statefixture.Ada(), statefixture.Step(func(ctx actor.Context) { statefixture.AddCent(ctx); panic("handler bug") }))
		require.ErrorContains(t, err, "handler bug")
		_, err = cluster.Request[any](t.Context(), node, statefixture.Ada(), statefixture.Step(func(ctx actor.Context) { assert.Zero(t, state.Of[statefixture.Account](ctx).Cents) }))
		require.NoError(t, err)
	})
}

func TestKeep_RejectsASecondState(t *testing.T) {
	keep := state.Keep(memory.New(), state.Type[statefixture.Account]{})
	assert.ErrorContains(t, statefixture.Scripted(nil, keep, keep).Validate(), "two state.Keep")
}

func TestMisuse_FailsTheRequest(t *testing.T) {
	log := new(bytes.Buffer)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := statefixture.Script{T: t, Node: c.Node(0)}
		for name, f := range map[string]statefixture.Step{
			"Post":   func(ctx actor.Context) { state.Post(ctx, letterbox, "a") },
			"Remind": statefixture.RemindIn(time.Hour),
			"Raise":  func(ctx actor.Context) { state.Raise(ctx, &statefixture.Deposit{Cents: 1}) },
			"Erase":  func(ctx actor.Context) { state.Erase(ctx) },
			"Forget": func(ctx actor.Context) { state.Forget(ctx, "it") },
		} {
			err := s.Try(f)
			require.ErrorContains(t, err, "cannot use state."+name)
			_, own := errors.AsType[*actor.ReplyError](err)
			assert.True(t, own)
			assert.Contains(t, log.String(), "cannot use state."+name)
		}
	}, testkit.WithKinds(statefixture.Scripted(nil)), statefixture.Warnings(log))
}

func TestMisuse_AForeignContextFailsTheStep(t *testing.T) {
	foreign := t.Context()
	statefixture.RunScript(t, func(s statefixture.Script) {
		for name, f := range map[string]func(){
			"Post":   func() { state.Post(foreign, letterbox, "a") },
			"Remind": func() { state.Remind(foreign, state.Reminder{}) },
			"Raise":  func() { state.Raise(foreign, &statefixture.Deposit{Cents: 1}) },
			"Erase":  func() { state.Erase(foreign) },
			"Forget": func() { state.Forget(foreign, "it") },
		} {
			err := s.Try(func(ctx actor.Context) { statefixture.AddCent(ctx); f() })
			require.ErrorContains(s, err, name+" had no effect")
			s.WantCents(0)
		}
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[statefixture.Account]{})))
}

// A message posted from Reenter's first function must not join the step of another message.
func TestMisuse_PostFromAGoroutine(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		time.AfterFunc(time.Millisecond, func() {
			_ = cluster.Send(s.Context(), s.Node.Cluster, statefixture.Ada(), statefixture.Step(func(ctx actor.Context) { _ = statefixture.Work(ctx, 2*time.Second) }))
		})
		_, err := s.Ask("pay")
		require.ErrorContains(s, err, "Post had no effect")
		wantEmptyOutbox(s.T, store)
	}, statefixture.Scripted(func(ctx actor.Context) {
		if ctx.Message() == "pay" {
			actor.Reenter(ctx, func(ctx context.Context) (bool, error) {
				err := statefixture.Work(ctx, time.Second)
				state.Post(ctx, letterbox, "lost")
				return true, err
			}, func(bool, error) { ctx.Respond(int64(1)) })
		}
	}, state.Keep(store, state.Type[statefixture.Account]{})))
}

func TestRollback_KeepsAJournalRebuildable(t *testing.T) {
	type Booked struct{ Cents int64 }
	book := func(cents int64) statefixture.Step {
		return func(ctx actor.Context) { state.Raise(ctx, &Booked{cents}) }
	}
	store := memory.New()
	apply := func(s *Shelf, b *Booked) {
		if s.Total == nil {
			s.Total = &Tally{new(0)}
		}
		*s.Total.n += int(b.Cents)
	}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(book(5))
		require.ErrorIs(s, s.Try(func(ctx actor.Context) { book(1)(ctx); ctx.Respond(statefixture.ErrOverdrawn) }), statefixture.ErrOverdrawn)
		s.Do(book(2))
	}, statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[Shelf, Booked]{Apply: apply}), state.Deduplicate(0)))
	rebuilt := state.Journal[Price, Booked]{Apply: func(p *Price, b *Booked) { p.Amount += b.Cents }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { assert.Equal(s, Price{7}, *state.Of[Price](ctx)) })
	}, statefixture.Scripted(nil, state.KeepJournal(store, rebuilt)))
}

func TestRollback_AffectsOnlyTheFailedMessage(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		var first actor.Context
		require.NoError(s, cluster.Send(s.Context(), s.Node.Cluster, statefixture.Ada(), statefixture.Step(func(ctx actor.Context) { first = ctx })))
		require.NoError(s, cluster.Send(s.Context(), s.Node.Cluster, statefixture.Ada(), statefixture.Step(func(ctx actor.Context) { statefixture.AddCent(ctx); first.Respond(statefixture.ErrOverdrawn) })))
		s.Do(statefixture.AddCent)
		require.Error(s, s.Try(func(ctx actor.Context) {
			ctx.Respond(statefixture.ErrOverdrawn)
			statefixture.AddCent(ctx)
			assert.ErrorContains(s, state.Save(ctx), "discarded")
		}))
		s.WantCents(2)
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[statefixture.Account]{})))
}
