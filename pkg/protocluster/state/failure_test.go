package state_test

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
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type Shelf struct {
	Items map[string]*Account
	Total *Tally `json:",omitempty"`
}

// A Tally keeps its stored data where a rollback cannot restore it.
type Tally struct{ n *int }

func (t Tally) MarshalJSON() ([]byte, error)     { return json.Marshal(t.n) }
func (t *Tally) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &t.n) }

// A continuation can keep a pointer into the state while another handler's changes are undone.
func TestRollbackOnError_RestoresInPlace(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) {
			tea := new(Account)
			state.Of[Shelf](ctx).Items = map[string]*Account{"tea": tea}
			actor.Reenter(ctx, func(ctx context.Context) (bool, error) { return true, work(ctx, time.Second) }, func(bool, error) { tea.Cents++ })
		})
		require.ErrorIs(s, s.try(func(ctx actor.Context) {
			items := state.Of[Shelf](ctx).Items
			items["tea"].Cents, items["pen"] = 100, new(Account)
			remindLater(ctx)
			state.Erase(ctx)
			state.Post(ctx, letterbox, "lost")
			ctx.Respond(errOverdrawn)
		}), errOverdrawn)
		testkit.Advance(2 * time.Second)
		assert.JSONEq(s, `{"Items":{"tea":{"Cents":1}}}`, string(stored(s.T, store, ada).State.JSON))
		wantEmptyOutbox(s.T, store)
	}, scripted(nil, state.Keep(store, state.Type[Shelf]{}), state.RollbackOnError()))
}

func TestRollbackOnError_ReloadsWhatItCannotRestore(t *testing.T) {
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) { state.Of[Shelf](ctx).Total = &Tally{new(5)} })
		require.Error(s, s.try(func(ctx actor.Context) {
			*state.Of[Shelf](ctx).Total.n = 6
			ctx.Respond(errOverdrawn)
		}))
		s.do(func(ctx actor.Context) { assert.EqualValues(s, 5, *state.Of[Shelf](ctx).Total.n) })
	}, scripted(nil, state.Keep(memory.New(), state.Type[Shelf]{}), state.RollbackOnError()))
}

func TestFinal(t *testing.T) {
	require.NoError(t, state.Final(nil))
	store, runs := memory.New(), new(atomic.Int32)
	fail := func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case string, *state.Reminder:
			runs.Add(1)
			addCent(ctx)
			ctx.Respond(fmt.Errorf("debit: %w", state.Final(errOverdrawn)))
		}
	}
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) { remindIn(0)(ctx); state.Post(ctx, ada, "debit") })
		_, err := s.ask("debit")
		require.ErrorIs(s, err, errOverdrawn)
		testkit.Advance(time.Minute)
		assert.EqualValues(s, 3, runs.Load())
		s.wantCents(0)
		wantEmptyOutbox(s.T, store)
	}, scripted(fail, state.Keep(store, state.Type[Account]{}), state.RollbackOnError()), state.Reminders(store))
}

func TestKeep_PanicDiscardsChangesWhenTheSupervisorResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)),
			actor.WithGuardian(actor.Strategy{Decide: func(error) actor.Directive { return actor.DirectiveResume }}))
		defer system.Shutdown(t.Context())
		node := cluster.New(system, cluster.Configure("resume", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
			remote.Configure("member", 1, remote.WithNetwork(testkit.NewNetwork().Host("member"))),
			cluster.WithKinds(scripted(nil, state.Keep(memory.New(), state.Type[Account]{})))))
		require.NoError(t, node.Join(t.Context()))
		defer node.Close()
		_, err := node.Request(t.Context(), ada, step(func(ctx actor.Context) { addCent(ctx); panic("handler bug") }))
		require.ErrorContains(t, err, "handler bug")
		_, err = node.Request(t.Context(), ada, step(func(ctx actor.Context) { assert.Zero(t, state.Of[Account](ctx).Cents) }))
		require.NoError(t, err)
	})
}

func TestKeep_RejectsASecondState(t *testing.T) {
	keep := state.Keep(memory.New(), state.Type[Account]{})
	assert.ErrorContains(t, scripted(nil, keep, keep).Validate(), "two state.Keep")
}

func TestMisuse_FailsTheRequest(t *testing.T) {
	log := new(bytes.Buffer)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := script{t, c.Node(0)}
		for name, f := range map[string]step{"Post": post("a"), "Remind": remindLater, "Raise": book(1), "Erase": erase,
			"Forget": func(ctx actor.Context) { state.Forget(ctx, "it") }} {
			err := s.try(f)
			require.ErrorContains(t, err, "cannot use state."+name)
			_, own := errors.AsType[*actor.ReplyError](err)
			assert.True(t, own)
			assert.Contains(t, log.String(), "cannot use state."+name)
		}
	}, testkit.WithKinds(scripted(nil)), warnings(log))
}

// A message posted from Reenter's first function must not join the step of another message.
func TestMisuse_PostFromAGoroutine(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		time.AfterFunc(time.Millisecond, func() {
			_ = s.node.Send(s.Context(), ada, step(func(ctx actor.Context) { _ = work(ctx, 2*time.Second) }))
		})
		_, err := s.ask("pay")
		require.ErrorContains(s, err, "Post had no effect")
		wantEmptyOutbox(s.T, store)
	}, scripted(func(ctx actor.Context) {
		if ctx.Message() == "pay" {
			actor.Reenter(ctx, func(ctx context.Context) (bool, error) {
				err := work(ctx, time.Second)
				state.Post(ctx, letterbox, "lost")
				return true, err
			}, func(bool, error) { ctx.Respond(int64(1)) })
		}
	}, state.Keep(store, state.Type[Account]{})))
}

func TestRollbackOnError_KeepsAJournalRebuildable(t *testing.T) {
	store := memory.New()
	apply := func(s *Shelf, b *Booked) {
		if s.Total == nil {
			s.Total = &Tally{new(0)}
		}
		*s.Total.n += int(b.Cents)
	}
	runScript(t, func(s script) {
		s.do(book(5))
		require.ErrorIs(s, s.try(func(ctx actor.Context) { book(1)(ctx); ctx.Respond(errOverdrawn) }), errOverdrawn)
		s.do(book(2))
	}, scripted(nil, state.KeepJournal(store, state.Journal[Shelf, Booked]{Apply: apply}), state.RollbackOnError(), state.Deduplicate(0)))
	rebuilds(t, store, state.Journal[Price, Booked]{Apply: func(p *Price, b *Booked) { p.Amount += b.Cents }}, Price{7})
}

func TestRollbackOnError_AffectsOnlyTheFailedMessage(t *testing.T) {
	runScript(t, func(s script) {
		var first actor.Context
		require.NoError(s, s.node.Send(s.Context(), ada, step(func(ctx actor.Context) { first = ctx })))
		require.NoError(s, s.node.Send(s.Context(), ada, step(func(ctx actor.Context) { addCent(ctx); first.Respond(errOverdrawn) })))
		s.do(func(ctx actor.Context) { state.ReadOnly(ctx); addCent(ctx) })
		require.Error(s, s.try(func(ctx actor.Context) {
			ctx.Respond(errOverdrawn)
			addCent(ctx)
			assert.ErrorContains(s, state.Save(ctx), "discarded")
		}))
		s.wantCents(2)
	}, scripted(nil, state.Keep(memory.New(), state.Type[Account]{}), state.RollbackOnError()))
}
