package state_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// After a failed save, a handler runs again only if the request is idempotent.
func TestKeep_FailedSaveDoesNotRerunHandler(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		runs := 0
		failOnce := func(fault func()) step {
			runs = 0
			return func(ctx actor.Context) {
				state.Of[Account](ctx).Cents++
				if runs++; runs == 1 {
					fault()
				}
			}
		}
		takeOver := func() { assert.NoError(s, state.EraseStored(s.Context(), store, ada)) }
		for _, fault := range []func(){takeOver, func() { store.Down(errors.New("no such host")) }} {
			err := s.try(failOnce(fault))
			store.Up()
			require.ErrorIs(s, err, actor.ErrUnknownOutcome)
			require.NotErrorIs(s, err, actor.ErrNotDelivered)
			assert.NotContains(s, err.Error(), actor.ErrNotDelivered.Error())
			assert.Equal(s, 1, runs)
		}
		require.NoError(s, s.try(failOnce(takeOver), cluster.Idempotent()))
		assert.Equal(s, 2, runs)
		s.wantCents(1)
	}, scripted(nil, state.Keep(store, state.Type[Account]{})))
}

// onStart returns a scripted kind that runs f for *actor.Started.
func onStart(store state.Store, f step) cluster.Kind {
	return scripted(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			state.Of[Account](ctx).Cents++
			f(ctx)
		}
	}, state.Keep(store, state.Type[Account]{}))
}

func TestKeep_SavesChangesMadeInStarted(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		_, err := s.node.Locate(s.Context(), ada)
		require.NoError(s, err)
		assert.JSONEq(s, `{"Cents":1}`, string(stored(s.T, store, ada).State.JSON))
		reminder, err := store.FindReminder(s.Context(), ada, "it")
		require.NoError(s, err)
		assert.NotZero(s, reminder)
	}, onStart(store, remindLater))
}

func TestKeep_FailedStartSavesNothing(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		require.ErrorContains(s, s.try(remindLater), "cannot start")
		assert.Zero(s, stored(s.T, store, ada).Version)
	}, onStart(store, func(ctx actor.Context) {
		ctx.Respond(errors.New("cannot start"))
		ctx.Stop(ctx.Self())
	}))
}

func TestKeep_RetriesStartAfterTakeover(t *testing.T) {
	store, starts := memory.New(), 0
	runScript(t, func(s script) { s.wantCents(1) }, onStart(store, func(ctx actor.Context) {
		if starts++; starts == 1 {
			assert.NoError(t, state.EraseStored(ctx, store, ada))
		}
	}))
}
