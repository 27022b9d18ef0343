package persistence_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// account returns a kind that adds up deposits and replies with the balance.
func account(store state.Store, opts ...cluster.KindOption) cluster.Kind {
	receive := func(ctx actor.Context) {
		a := state.Of[statefixture.Account](ctx)
		switch m := ctx.Message().(type) {
		case *statefixture.Deposit:
			a.Cents += m.Cents
			ctx.Respond(a.Cents)
		case string:
			switch m {
			case "balance":
				ctx.Respond(a.Cents)
			case "close":
				*a = statefixture.Account{}
				ctx.Respond("closed")
			case "panic":
				a.Cents = -1
				ctx.Respond(a.Cents)
				panic("handler bug")
			}
		}
	}
	return cluster.NewKind("account", actor.PropsFromFunc(receive), append(opts, state.SafeToRepeat(), state.Keep(store, state.Type[statefixture.Account]{}))...)
}

// Acknowledged changes survive a member crash, for both strict and eventual kinds.
func TestKeep_SurvivesMemberCrash_Slow(t *testing.T) {
	for name, opts := range map[string][]testkit.ClusterOption{"eventual": nil, "strict": {testkit.WithLookup(partition.New())}} {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				client := c.AddClient()
				for i := range 4 {
					assert.EqualValues(t, 5*(i+1), statefixture.MakeDeposit(t, client, 5))
					if host := c.NodeOf(client, statefixture.Ada()); i < 2 {
						c.Kill(host)
						testkit.Advance(2 * time.Minute)
					}
				}
			}, append(opts, statefixture.Types(), testkit.WithKinds(account(store)))...)
		})
	}
}

func TestKeep_RepliesAfterSave(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		store.Slow(time.Second)
		begin := time.Now()
		statefixture.MakeDeposit(t, c.Node(0), 5)
		assert.GreaterOrEqual(t, time.Since(begin), time.Second, "the reply arrived before the change was saved")
		store.Slow(0)
		r := statefixture.Record(t, store, statefixture.Ada())
		assert.JSONEq(t, `{"Cents": 10}`, string(r.State.JSON))
		assert.EqualValues(t, 2, r.Version)

		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), "balance")
		require.NoError(t, err)
		assert.EqualValues(t, 2, statefixture.Record(t, store, statefixture.Ada()).Version, "a read must not save")
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

// An incoming filter sees the handler's reply, and the filter's own reply waits for the
// save.
func TestKeep_FiltersSeeTheReply(t *testing.T) {
	store := memory.New()
	filter := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			reply, err := next(ctx, call)
			cents, ok := reply.(int64)
			switch {
			case err != nil || !ok:
				return reply, err
			case cents > 10:
				return nil, errors.New("balance too high")
			}
			return 2 * cents, nil
		}
	}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		store.Slow(time.Second)
		begin := time.Now()
		assert.EqualValues(t, 10, statefixture.MakeDeposit(t, c.Node(0), 5))
		assert.GreaterOrEqual(t, time.Since(begin), time.Second, "the reply arrived before the change was saved")
		store.Slow(0)
		assert.JSONEq(t, `{"Cents": 5}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))

		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 6})
		require.ErrorContains(t, err, "balance too high")
	}, statefixture.Types(), testkit.WithKinds(account(store)), testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		return c.With(cluster.WithIncomingFilters(filter))
	}))
}

func TestKeep_RetriedSaveAppliesOnce(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		store.LoseAnswers(3)
		assert.EqualValues(t, 10, statefixture.MakeDeposit(t, c.Node(0), 5))
		assert.EqualValues(t, 2, statefixture.Record(t, store, statefixture.Ada()).Version)
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

func TestKeep_StoreDown(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		statefixture.MakeDeposit(t, node, 5)

		store.Down(errors.New("no such host"))
		time.AfterFunc(3*time.Second, store.Up)
		assert.EqualValues(t, 10, statefixture.MakeDeposit(t, node, 5), "the request should have waited for the store")

		store.Down(errors.New("no such host"))
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		_, err := cluster.Request[any](ctx, node.Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 5})
		require.ErrorIs(t, err, actor.ErrNotDelivered)
		require.ErrorContains(t, err, "no such host")
		_, err = cluster.Request[any](ctx, node.Cluster, cluster.Identity{Kind: "account", Identity: "bob"}, "balance")
		require.ErrorContains(t, err, "load account/bob: "+actor.ErrNotDelivered.Error()+": no such host")

		store.Up()
		assert.EqualValues(t, 15, statefixture.MakeDeposit(t, node, 5))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

// If the store never confirms a write, the caller gets an unknown outcome and the write
// stands.
func TestKeep_UnknownOutcome(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		store.LoseAnswers(1_000_000)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := cluster.Request[any](ctx, c.Node(0).Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 5})
		require.ErrorIs(t, err, actor.ErrUnknownOutcome)
		require.NotErrorIs(t, err, actor.ErrNotDelivered)
		store.LoseAnswers(0)
		assert.EqualValues(t, 11, statefixture.MakeDeposit(t, c.Node(0), 1))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

// A write based on an old version is rejected. Because the kind has no side effects, the
// next activation serves the caller.
func TestKeep_StaleActivation(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, From: 1, Version: 2,
			State: driver.Value{Type: 1, JSON: []byte(`{"Cents": 100}`)}}))
		assert.EqualValues(t, 105, statefixture.MakeDeposit(t, c.Node(0), 5))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

// A strict activation fences its predecessor as soon as it loads, before it has written
// anything.
func TestKeep_LoadFencesEarlierActivation(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), "balance")
		require.NoError(t, err)
		late := &driver.Change{ID: statefixture.Ada(), Token: actor.Token{Epoch: 1}, Writer: 1, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`{"Cents": 100}`)}}
		require.ErrorIs(t, store.Save(t.Context(), late), state.ErrStale)
		assert.EqualValues(t, 5, statefixture.MakeDeposit(t, c.Node(0), 5))
	}, statefixture.Types(), testkit.WithLookup(partition.New()), testkit.WithKinds(account(store)))
}

func TestKeep_PanicDiscardsChanges(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), "panic")
		_, panicked := errors.AsType[*actor.PanicError](err)
		require.True(t, panicked, "%v", err)
		assert.EqualValues(t, 10, statefixture.MakeDeposit(t, c.Node(0), 5))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

// Nothing is saved when an actor is stopped for panicking too often.
func TestKeep_PanicsAtTheRestartLimit(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		for range 11 {
			_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), "panic")
			require.Error(t, err)
		}
		testkit.Advance(time.Second)
		assert.EqualValues(t, 10, statefixture.MakeDeposit(t, c.Node(0), 5))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

// Nothing is saved when an actor is stopped while it waits for its children during a
// restart.
func TestKeep_StoppedWhileRestarting(t *testing.T) {
	store := memory.New()
	child := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Stopping); ok {
			<-time.After(5 * time.Second)
		}
	})
	var account *actor.PID
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *statefixture.Deposit:
			a := state.Of[statefixture.Account](ctx)
			a.Cents += m.Cents
			ctx.Respond(a.Cents)
		case string:
			account = ctx.Self()
			ctx.Spawn(child)
			state.Of[statefixture.Account](ctx).Cents = -1
			panic("handler bug")
		}
	}), state.Keep(store, state.Type[statefixture.Account]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, statefixture.Ada(), "panic"))
		testkit.Advance(time.Second)
		c.Node(0).System().Stop(account)
		testkit.Advance(10 * time.Second)
		assert.Equal(t, `{"Cents":5}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
	}, statefixture.Types(), testkit.WithKinds(kind))
}

// Replying to a waiting caller from the *actor.Restarting handler doesn't save the state.
func TestKeep_ReplyDuringRestart(t *testing.T) {
	store := memory.New()
	var waiting actor.Context
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *statefixture.Deposit:
			waiting = ctx
		case string:
			state.Of[statefixture.Account](ctx).Cents = -1
			panic("handler bug")
		case *actor.Restarting:
			waiting.Respond(int64(7))
		}
	}), state.Keep(store, state.Type[statefixture.Account]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		time.AfterFunc(time.Second, func() { _ = cluster.Send(t.Context(), c.Node(0).Cluster, statefixture.Ada(), "panic") })
		assert.EqualValues(t, 7, statefixture.MakeDeposit(t, c.Node(0), 5))
		assert.Zero(t, statefixture.Record(t, store, statefixture.Ada()).Version)
	}, statefixture.Types(), testkit.WithKinds(kind))
}

func TestKeep_ZeroValueIsDeleted(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), "close")
		require.NoError(t, err)
		assert.Nil(t, statefixture.Record(t, store, statefixture.Ada()).State.JSON)
		assert.EqualValues(t, 7, statefixture.MakeDeposit(t, c.Node(0), 7))
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

func TestKeep_Manual(t *testing.T) {
	store := memory.New()
	manual := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*statefixture.Deposit); ok {
			a := state.Of[statefixture.Account](ctx)
			if a.Cents += m.Cents; a.Cents%10 == 0 {
				_ = state.Save(ctx) // the caller receives any error
			}
			ctx.Respond(a.Cents)
		}
	}), state.Keep(store, state.Type[statefixture.Account]{Manual: true}), state.SafeToRepeat())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		assert.Zero(t, statefixture.Record(t, store, statefixture.Ada()).Version)
		statefixture.MakeDeposit(t, c.Node(0), 5)
		assert.EqualValues(t, 1, statefixture.Record(t, store, statefixture.Ada()).Version)
		store.Down(errors.New("no such host"))
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		_, err := cluster.Request[any](ctx, c.Node(0).Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 10})
		require.ErrorIs(t, err, actor.ErrNotDelivered)
		store.Up()
		assert.EqualValues(t, 11, statefixture.MakeDeposit(t, c.Node(0), 1))
	}, statefixture.Types(), testkit.WithKinds(manual))
}

// Any number of actors can wait for the store without blocking other actors.
func TestKeep_SlowStoreDoesNotBlockOtherActors(t *testing.T) {
	store := memory.New()
	echo := cluster.NewKind("echo", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(string); ok {
			ctx.Respond(m)
		}
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		store.Slow(time.Second)
		const many = 500
		done := make(chan error, many)
		for i := range many {
			go func() {
				_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, cluster.Identity{Kind: "account", Identity: fmt.Sprint(i)}, &statefixture.Deposit{Cents: 1})
				done <- err
			}()
		}
		testkit.Advance(500 * time.Millisecond)
		begin := time.Now()
		_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, cluster.Identity{Kind: "echo", Identity: "1"}, "hello")
		require.NoError(t, err)
		assert.Less(t, time.Since(begin), 10*time.Millisecond)
		for range many {
			require.NoError(t, <-done)
		}
		assert.Less(t, time.Since(begin), 2*time.Second, "the store calls ran one after another")
	}, statefixture.Types(), testkit.WithKinds(account(store), echo))
}

func TestKeep_UnreadableRow(t *testing.T) {
	store := memory.New()
	put := func(name string, v driver.Value) {
		require.NoError(t, store.Save(t.Context(), &driver.Change{ID: cluster.Identity{Kind: "account", Identity: name}, Writer: 1, Version: 1, State: v}))
	}
	put("renamed", driver.Value{Type: 1, JSON: []byte(`{"Holder": "Ada"}`)})
	put("broken", driver.Value{Type: 1, JSON: []byte(`{"Cents": `)})
	put("newer", driver.Value{Type: 2, JSON: []byte(`{}`)})
	put("unversioned", driver.Value{JSON: []byte(`{}`)})
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for name, want := range map[string]string{
			"renamed":                 `unknown field "Holder"; if a newer release added it, run that release again or declare it in this one (a Go field with omitzero); if this release renamed or removed it, raise the type's Version and add a Lift`,
			"broken":                  "unexpected end of JSON input",
			"newer":                   "stored statefixture.Account has version 2, but this program supports up to 1; run a newer release",
			"unversioned":             "stored statefixture.Account has no version",
			"a\x00b":                  "must be valid UTF-8 without NUL bytes",
			strings.Repeat("x", 2000): "has 2008 bytes",
		} {
			_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, cluster.Identity{Kind: "account", Identity: name}, &statefixture.Deposit{Cents: 1})
			require.ErrorContains(t, err, want)
			_, failed := errors.AsType[*cluster.ActivationError](err)
			assert.True(t, failed, "%v", err)
		}
		assert.EqualValues(t, 1, statefixture.Record(t, store, cluster.Identity{Kind: "account", Identity: "renamed"}).Version)
		statefixture.MakeDeposit(t, c.Node(0), 5) // other identities are unaffected
	}, statefixture.Types(), testkit.WithKinds(account(store)))
}

func TestKeep_LiftsOldVersions(t *testing.T) {
	store := memory.New()
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`{"Euros": 3}`)}}))
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*statefixture.Deposit); ok {
			a := state.Of[statefixture.Account](ctx)
			a.Cents += m.Cents
			ctx.Respond(a.Cents)
		}
	}), state.Keep(store, state.Type[statefixture.Account]{Version: 2, Lift: func(version int, data []byte, a *statefixture.Account) error {
		var euros int64
		_, err := fmt.Sscanf(string(data), `{"Euros": %d}`, &euros)
		a.Cents = 100 * euros
		return err
	}}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.EqualValues(t, 301, statefixture.MakeDeposit(t, c.Node(0), 1))
		assert.Equal(t, driver.Value{Type: 2, JSON: []byte(`{"Cents":301}`)}, statefixture.Record(t, store, statefixture.Ada()).State)
	}, statefixture.Types(), testkit.WithKinds(kind))
}

// An invalid configuration is reported before any actor starts.
func TestKeep_InvalidConfig(t *testing.T) {
	props := actor.PropsFromFunc(func(actor.Context) {})
	var none *memory.Store
	for want, option := range map[string]cluster.KindOption{
		"no exported field":   state.Keep(memory.New(), state.Type[struct{ cents int64 }]{}),
		"unsupported type":    state.Keep(memory.New(), state.Type[struct{ C chan int }]{}),
		"versions start at 1": state.Keep(memory.New(), state.Type[statefixture.Account]{Version: -1}),
		"has a Lower":         state.Keep(memory.New(), state.Type[statefixture.Account]{Version: 2, Lower: func(a *statefixture.Account) any { return a }}),
		"the store is nil":    state.Keep[statefixture.Account](nil, state.Type[statefixture.Account]{}),
		"the store is nil;":   state.Keep(none, state.Type[statefixture.Account]{}),
	} {
		require.ErrorContains(t, cluster.NewKind("account", props, option).Validate(), want)
	}
}

// A failing store is logged, with a rate limit.
func TestKeep_LogsStoreFailure(t *testing.T) {
	store := memory.New()
	var log bytes.Buffer
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		statefixture.MakeDeposit(t, c.Node(0), 5)
		store.Down(errors.New("no such host"))
		for range 3 {
			_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, statefixture.Ada(), &statefixture.Deposit{Cents: 5})
			require.ErrorContains(t, err, "no such host")
		}
		testkit.Advance(time.Second)
		times := strings.Count(log.String(), "store call failed")
		assert.Positive(t, times)
		assert.LessOrEqual(t, times, 3)
		assert.Contains(t, log.String(), "no such host")
	}, statefixture.Types(), statefixture.Warnings(&log), testkit.WithKinds(account(store)))
}
