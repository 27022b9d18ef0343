package state_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Booked is an account's event type.
type Booked struct{ Cents int64 }

func journaled(store state.Store, every int) cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *Deposit:
			state.Raise(ctx, &Booked{m.Cents})
			ctx.Respond(state.Of[Account](ctx).Cents)
		case string:
			state.Raise(ctx, &Deposit{5}) // not an event type of this journal
			ctx.Respond("done")
		}
	}), state.KeepJournal(store, state.Journal[Account, Booked]{Every: every, Apply: func(a *Account, b *Booked) { a.Cents += b.Cents }}))
}

func TestKeepJournal(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		var want int64
		for i := range int64(10) {
			want += i
			if i%4 == 3 {
				store.LoseAnswers(2)
			}
			assert.Equal(t, want, deposit(t, client, i))
			if i == 4 { // between two snapshots
				c.Kill(c.NodeOf(client, ada))
				testkit.Advance(time.Minute)
			}
		}
		r := stored(t, store, ada)
		assert.EqualValues(t, 10, r.Version)
		assert.EqualValues(t, 9, r.Taken, "want a snapshot every three events")
		assert.JSONEq(t, `{"Cents": 36}`, string(r.State.JSON))
		events, err := store.Journal(t.Context(), ada, 0, 100)
		require.NoError(t, err)
		assert.Len(t, events, 10)

		_, err = client.Request(t.Context(), ada, "wrong")
		require.ErrorContains(t, err, "has no events of type state_test.Deposit")
		assert.Equal(t, want+1, deposit(t, client, 1))
	}, types(), testkit.WithKinds(journaled(store, 3)))
}

// Follow delivers each event once, even when it is restarted or the store goes down.
func TestFollow(t *testing.T) {
	store := memory.New()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		var position uint64
		var total int64
		follow := func(until int64) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			require.NoError(t, state.Follow(ctx, store, "account", state.Type[Booked]{}, position, func(e state.Event, b *Booked) error {
				total, position = total+b.Cents, e.Position
				if total == until {
					cancel()
				}
				return nil
			}))
			assert.Equal(t, until, total)
		}
		book := func(name string, cents int64) {
			_, err := c.Node(0).Request(t.Context(), cluster.Identity{Kind: "account", Identity: name}, &Deposit{cents})
			require.NoError(t, err)
		}
		book("ada", 1)
		book("bob", 20)
		follow(21)
		book("ada", 300)
		time.AfterFunc(time.Second, func() { book("bob", 4000) })
		time.AfterFunc(2*time.Second, func() { store.Down(errors.New("no such host")) })
		time.AfterFunc(10*time.Second, store.Up)
		follow(4321)

		enough := errors.New("enough")
		err := state.Follow(t.Context(), store, "account", state.Type[Booked]{}, 0, func(state.Event, *Booked) error { return enough })
		require.ErrorIs(t, err, enough)
		err = state.Follow(t.Context(), store, "account", state.Type[Account]{Version: 2}, 0, func(state.Event, *Account) error { return nil })
		require.ErrorContains(t, err, "event 1 of account/ada, at position 1: stored state_test.Account has version 1, and there is no Lift function")
	}, types(), testkit.WithKinds(journaled(store, 0)))
}
