package persistence_test

import (
	"bytes"
	"context"
	"strings"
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
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Changes made by a continuation are saved.
func TestKeep_SavesContinuation(t *testing.T) {
	store := memory.New()
	later := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*statefixture.Deposit); ok {
			a, f := state.Of[statefixture.Account](ctx), ctx.System().NewFuture(0)
			time.AfterFunc(time.Second, func() { f.Complete(true) })
			ctx.ReenterAfter(f, func(any, error) {
				a.Cents += m.Cents
				ctx.Respond(a.Cents)
			})
		}
	}), state.Keep(store, state.Type[statefixture.Account]{}), state.SafeToRepeat())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.EqualValues(t, 5, statefixture.MakeDeposit(t, c.Node(0), 5))
		assert.JSONEq(t, `{"Cents": 5}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
		require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, From: 1, Version: 2,
			State: driver.Value{Type: 1, JSON: []byte(`{"Cents": 100}`)}}))
		assert.EqualValues(t, 105, statefixture.MakeDeposit(t, c.Node(0), 5))
	}, statefixture.Types(), testkit.WithKinds(later))
}

// A continuation's changes and reminders are saved even if no caller is waiting.
func TestKeep_SavesContinuationWithoutCaller(t *testing.T) {
	store := memory.New()
	later := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *statefixture.Deposit:
			runOnce := func(context.Context) (int64, error) { return m.Cents, nil }
			actor.Reenter(ctx, runOnce, func(cents int64, _ error) {
				state.Of[statefixture.Account](ctx).Cents += cents
				state.Remind(ctx, state.Reminder{Name: "it"})
			})
		case *state.Reminder:
			state.Of[statefixture.Account](ctx).Owner = "Ada"
		}
	}), state.Keep(store, state.Type[statefixture.Account]{}), state.SafeToRepeat())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 5}))
		testkit.Advance(5 * time.Second)
		assert.Equal(t, `{"Cents":5,"Owner":"Ada"}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
	}, statefixture.Types(), testkit.WithKinds(later, state.Reminders(store)))
}

// A request is not retried once part of it has been saved, because that part would be
// applied twice.
func TestKeep_FailsHalfway(t *testing.T) {
	for name, between := range map[string]func(ctx actor.Context, then func()){
		"Save": func(ctx actor.Context, then func()) {
			_ = state.Save(ctx) // the caller receives any error
			then()
		},
		"ReenterAfter": func(ctx actor.Context, then func()) {
			f := ctx.System().NewFuture(0)
			time.AfterFunc(time.Second, func() { f.Complete(true) })
			ctx.ReenterAfter(f, func(any, error) { then() })
		},
	} {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			halves := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
				if m, ok := ctx.Message().(*statefixture.Deposit); ok {
					a := state.Of[statefixture.Account](ctx)
					a.Cents += m.Cents
					between(ctx, func() {
						assert.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, From: 1, Version: 2, Keep: true}))
						a.Owner = "Ada"
						ctx.Respond(a.Cents)
					})
				}
			}), state.Keep(store, state.Type[statefixture.Account]{}), state.SafeToRepeat())
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 5})
				require.ErrorIs(t, err, actor.ErrUnknownOutcome)
				require.NotErrorIs(t, err, actor.ErrNotDelivered)
				assert.Equal(t, `{"Cents":5}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
			}, statefixture.Types(), testkit.WithKinds(halves))
		})
	}
}

// A save that fails after the caller has received its reply is logged.
func TestKeep_FailsAfterTheReply(t *testing.T) {
	store, log := memory.New(), new(bytes.Buffer)
	accepts := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*statefixture.Deposit); ok {
			ctx.Respond(int64(0))
			actor.Reenter(ctx, func(context.Context) (int64, error) { return m.Cents, nil }, func(cents int64, _ error) {
				assert.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1, Keep: true}))
				state.Of[statefixture.Account](ctx).Cents += cents
			})
		}
	}), state.Keep(store, state.Type[statefixture.Account]{}), state.SafeToRepeat())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.Zero(t, statefixture.MakeDeposit(t, c.Node(0), 5))
		testkit.Advance(time.Second)
		assert.Equal(t, 1, strings.Count(log.String(), "state: failed to save changes"), "%s", log)
		assert.Contains(t, log.String(), "identity=account/ada")
	}, statefixture.Types(), testkit.WithKinds(accepts), statefixture.Warnings(log))
}

func TestKeep_ManualDoesNotSaveContinuation(t *testing.T) {
	store := memory.New()
	manual := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*statefixture.Deposit); ok {
			actor.Reenter(ctx, func(context.Context) (int64, error) { return m.Cents, nil }, func(cents int64, _ error) {
				a := state.Of[statefixture.Account](ctx)
				a.Cents += cents
				ctx.Respond(a.Cents)
			})
		}
	}), state.Keep(store, state.Type[statefixture.Account]{Manual: true}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.EqualValues(t, 5, statefixture.MakeDeposit(t, c.Node(0), 5))
		assert.Zero(t, statefixture.Record(t, store, statefixture.Ada()).Version)
	}, statefixture.Types(), testkit.WithKinds(manual))
}
