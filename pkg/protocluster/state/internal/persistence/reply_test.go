package persistence_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// After a failed save, a handler runs again only if the request is idempotent.
func TestKeep_FailedSaveDoesNotRerunHandler(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		runs := 0
		failOnce := func(fault func()) statefixture.Step {
			runs = 0
			return func(ctx actor.Context) {
				state.Of[statefixture.Account](ctx).Cents++
				if runs++; runs == 1 {
					fault()
				}
			}
		}
		takeOver := func() { assert.NoError(s, state.EraseStored(s.Context(), store, statefixture.Ada())) }
		for _, fault := range []func(){takeOver, func() { store.Down(errors.New("no such host")) }} {
			err := s.Try(failOnce(fault))
			store.Up()
			require.ErrorIs(s, err, actor.ErrUnknownOutcome)
			require.NotErrorIs(s, err, actor.ErrNotDelivered)
			assert.NotContains(s, err.Error(), actor.ErrNotDelivered.Error())
			assert.Equal(s, 1, runs)
		}
		require.NoError(s, s.Try(failOnce(takeOver), cluster.Idempotent()))
		assert.Equal(s, 2, runs)
		s.WantCents(1)
	}, statefixture.Scripted(nil, state.Keep(store, state.Type[statefixture.Account]{})))
}

// onStart returns a scripted kind that runs f for *actor.Started.
func onStart(store state.Store, f statefixture.Step) cluster.Kind {
	return statefixture.Scripted(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			state.Of[statefixture.Account](ctx).Cents++
			f(ctx)
		}
	}, state.Keep(store, state.Type[statefixture.Account]{}))
}

func TestKeep_SavesChangesMadeInStarted(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		_, err := s.Node.Locate(s.Context(), statefixture.Ada())
		require.NoError(s, err)
		assert.JSONEq(s, `{"Cents":1}`, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
		reminder, err := store.FindReminder(s.Context(), statefixture.Ada(), "it")
		require.NoError(s, err)
		assert.NotZero(s, reminder)
	}, onStart(store, statefixture.RemindIn(time.Hour)))
}

func TestKeep_FailedStartSavesNothing(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		require.ErrorContains(s, s.Try(statefixture.RemindIn(time.Hour)), "cannot start")
		assert.Zero(s, statefixture.Record(s.T, store, statefixture.Ada()).Version)
	}, onStart(store, func(ctx actor.Context) {
		ctx.Respond(errors.New("cannot start"))
		ctx.Stop(ctx.Self())
	}))
}

func TestKeep_RetriesStartAfterTakeover(t *testing.T) {
	store, starts := memory.New(), 0
	statefixture.RunScript(t, func(s statefixture.Script) { s.WantCents(1) }, onStart(store, func(ctx actor.Context) {
		if starts++; starts == 1 {
			assert.NoError(t, state.EraseStored(ctx, store, statefixture.Ada()))
		}
	}))
}
