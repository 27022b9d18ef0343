package persistence_test

import (
	"encoding/json"
	"testing"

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

// Price is in euros in version 1 and in cents in version 2.
type Price struct{ Amount int64 }

func euros(version int, data []byte, p *Price) error {
	err := json.Unmarshal(data, p)
	p.Amount *= 100
	return err
}

// price returns a kind that sets the amount to any int64 it receives, and replies to any
// string with the amount.
func price(store state.Store, t state.Type[Price]) cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case int64:
			state.Of[Price](ctx).Amount = m
			ctx.Respond(m)
		case string:
			ctx.Respond(state.Of[Price](ctx).Amount)
		}
	}), state.Keep(store, t))
}

// runOnce starts a new cluster on store, sends one request and returns the reply.
func runOnce(t *testing.T, store state.Store, stateType state.Type[Price], message any) (int64, error) {
	t.Helper()
	var amount int64
	var err error
	t.Run("", func(t *testing.T) {
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			amount, err = cluster.Request[int64](t.Context(), c.Node(0).Cluster, statefixture.Ada(), message)
		}, testkit.WithKinds(price(store, stateType)))
	})
	return amount, err
}

// A change is saved even if its JSON equals the stored JSON of an older version.
func TestKeep_SameJSONInAnotherVersion(t *testing.T) {
	store := memory.New()
	_, err := runOnce(t, store, state.Type[Price]{}, int64(5))
	require.NoError(t, err)
	now := state.Type[Price]{Version: 2, Lift: euros}
	_, err = runOnce(t, store, now, int64(5))
	require.NoError(t, err)
	amount, err := runOnce(t, store, now, "how much?")
	require.NoError(t, err)
	assert.EqualValues(t, 5, amount)
}

// Reading doesn't upgrade the stored value, so older releases can still load it.
func TestKeep_ReadDoesNotUpgrade(t *testing.T) {
	store := memory.New()
	_, err := runOnce(t, store, state.Type[Price]{}, int64(5))
	require.NoError(t, err)
	amount, err := runOnce(t, store, state.Type[Price]{Version: 2, Lift: euros}, "how much?")
	require.NoError(t, err)
	assert.EqualValues(t, 500, amount)
	amount, err = runOnce(t, store, state.Type[Price]{}, "how much?")
	require.NoError(t, err)
	assert.EqualValues(t, 5, amount)
}

// Reading doesn't rewrite a value that lacks a new field or was edited by hand.
func TestKeep_ReadDoesNotRewrite(t *testing.T) {
	for _, text := range []string{`{}`, `{ "Amount": 5 }`} {
		store := memory.New()
		before := driver.Value{Type: 1, JSON: []byte(text)}
		require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1, State: before}))
		_, err := runOnce(t, store, state.Type[Price]{}, "how much?")
		require.NoError(t, err)
		assert.Equal(t, before, statefixture.Record(t, store, statefixture.Ada()).State)
		_, err = runOnce(t, store, state.Type[Price]{}, int64(7))
		require.NoError(t, err)
		assert.Equal(t, `{"Amount":7}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
	}
}

// Two releases can share a store while the newer one has a Lower function. Once Lower is
// removed, values are stored in the new version.
func TestKeep_Lower(t *testing.T) {
	store, old := memory.New(), state.Type[Price]{}
	both := state.Type[Price]{Version: 2, Lift: euros, Lower: func(p *Price) any { return &Price{p.Amount / 100} }}
	now := state.Type[Price]{Version: 2, Lift: euros}
	for _, step := range []struct {
		of      state.Type[Price]
		message any
		want    int64
		version int
	}{
		{old, int64(5), 5, 1},
		{both, "how much?", 500, 1},
		{both, int64(700), 700, 1},
		{old, "how much?", 7, 1},
		{now, "how much?", 700, 1},
		{now, int64(800), 800, 2},
		{both, "how much?", 800, 2},
		{both, int64(900), 900, 1},
		{old, "how much?", 9, 1},
		{both, int64(0), 0, 0}, // the zero value is deleted
	} {
		amount, err := runOnce(t, store, step.of, step.message)
		require.NoError(t, err, "%v", step)
		assert.Equal(t, step.want, amount, "%v", step)
		assert.Equal(t, step.version, statefixture.Record(t, store, statefixture.Ada()).State.Type, "%v", step)
	}
}

// If Lower returns nothing that can be stored, the save fails and the stored value is
// unchanged.
func TestKeep_LowerReturnsNothing(t *testing.T) {
	store := memory.New()
	_, err := runOnce(t, store, state.Type[Price]{}, int64(5))
	require.NoError(t, err)
	for want, lower := range map[string]func(p *Price) any{
		"no exported field": func(p *Price) any { return &struct{ amount int64 }{p.Amount / 100} },
		"nothing":           func(*Price) any { return nil },
		"nothing, typed":    func(*Price) any { return (*Price)(nil) },
	} {
		_, err = runOnce(t, store, state.Type[Price]{Version: 2, Lift: euros, Lower: lower}, int64(700))
		require.ErrorContains(t, err, "the result of Lower for persistence_test.Price", want)
		amount, err := runOnce(t, store, state.Type[Price]{}, "how much?")
		require.NoError(t, err)
		assert.EqualValues(t, 5, amount, want)
	}
}

// Lower also applies to events, including zero-valued ones.
func TestKeepJournal_Lower(t *testing.T) {
	store := memory.New()
	journal := func(event state.Type[Price]) cluster.Kind {
		return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(int64); ok {
				state.Raise(ctx, &Price{m})
				ctx.Respond(state.Of[Price](ctx).Amount)
			}
		}), state.KeepJournal(store, state.Journal[Price, Price]{Event: event, Apply: func(all, one *Price) { all.Amount += one.Amount }}))
	}
	both := journal(state.Type[Price]{Version: 2, Lift: euros, Lower: func(p *Price) any { return &Price{p.Amount / 100} }})
	for i, kind := range []cluster.Kind{both, journal(state.Type[Price]{}), both} {
		t.Run("", func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				for _, amount := range []int64{0, 100} {
					_, err := cluster.Request[int64](t.Context(), c.Node(0).Cluster, statefixture.Ada(), amount)
					require.NoError(t, err, "program %d", i)
				}
			}, testkit.WithKinds(kind))
		})
	}
	events, err := store.Journal(t.Context(), statefixture.Ada(), 0, 10)
	require.NoError(t, err)
	var texts []string
	for _, e := range events {
		assert.Equal(t, 1, e.Type)
		texts = append(texts, string(e.JSON))
	}
	assert.Equal(t, []string{`{"Amount":0}`, `{"Amount":1}`, `{"Amount":0}`, `{"Amount":100}`, `{"Amount":0}`, `{"Amount":1}`}, texts)
}

// A kind that switched from Keep to KeepJournal has a snapshot that its events cannot
// reproduce, so the snapshot must be upgraded instead.
func TestKeepJournal_LiftsSnapshotIfEventsAreIncomplete(t *testing.T) {
	store := memory.New()
	_, err := runOnce(t, store, state.Type[Price]{}, int64(5))
	require.NoError(t, err)
	j := state.Journal[Price, statefixture.Deposit]{State: state.Type[Price]{Version: 2, Lift: euros}, Apply: func(*Price, *statefixture.Deposit) {}}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { assert.Equal(s, Price{500}, *state.Of[Price](ctx)) })
	}, statefixture.Scripted(nil, state.KeepJournal(store, j)))
}
