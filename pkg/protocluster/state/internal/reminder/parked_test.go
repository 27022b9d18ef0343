package reminder_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestReminder_IsParkedIfItFailsAfterASave(t *testing.T) {
	respond := func(ctx actor.Context, err error) {
		if err != nil {
			ctx.Respond(err)
		}
	}
	forwardTo := func(ctx actor.Context, worker func(actor.Context)) {
		ctx.Forward(ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*state.Reminder); ok {
				worker(ctx)
			}
		})))
	}
	for name, notify := range map[string]func(ctx actor.Context, mailErr error){
		"Save": func(ctx actor.Context, mailErr error) { respond(ctx, errors.Join(state.Save(ctx), mailErr)) },
		"continuation": func(ctx actor.Context, mailErr error) {
			actor.Reenter(ctx, func(context.Context) (bool, error) { return true, mailErr }, func(_ bool, err error) { respond(ctx, err) })
		},
		"panic": func(ctx actor.Context, mailErr error) {
			if err := errors.Join(state.Save(ctx), mailErr); err != nil {
				panic(err)
			}
		},
		"forwarded": func(ctx actor.Context, mailErr error) {
			forwardTo(ctx, func(ctx actor.Context) { respond(ctx, mailErr); ctx.Respond("sent") })
		},
		"forwarded without an answer": func(ctx actor.Context, mailErr error) {
			forwardTo(ctx, func(ctx actor.Context) {
				if mailErr == nil {
					ctx.Respond("sent")
				}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			store, mailErr := memory.New(), errors.New("the mail server is down")
			var seen []state.Reminder
			kind := onReminder(store, new(atomic.Int32), func(ctx actor.Context) {
				r := ctx.Message().(*state.Reminder)
				assert.Equal(t, r.ID, state.MessageID(ctx))
				seen = append(seen, *r)
				statefixture.AddCent(ctx)
				notify(ctx, mailErr)
			})
			kind.IdleTimeout = 0
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(statefixture.RemindIn(0))
				testkit.Advance(70 * time.Second)
				s.WantCents(1)
				parked, err := store.Parked(s.Context(), 10)
				require.NoError(s, err)
				require.Len(s, parked, 1)

				s.Do(func(actor.Context) { mailErr = nil })
				_, err = store.RetryParked(s.Context(), parked[0].ID)
				require.NoError(s, err)
				testkit.Advance(5 * time.Second)
				s.WantCents(2)
				assert.Equal(s, []state.Reminder{seen[0], seen[0]}, seen, "an operator's retry delivers the same reminder")

				s.Do(statefixture.RemindIn(0))
				testkit.Advance(5 * time.Second)
				s.WantCents(3)
				wantNothingLeft(s, store)
			}, kind, state.Reminders(store))
		})
	}
}

func wantNothingLeft(s statefixture.Script, store *memory.Store) {
	s.Helper()
	parked, err := store.Parked(s.Context(), 10)
	require.NoError(s, err)
	assert.Empty(s, parked)
	waiting, err := store.Backlog(s.Context(), time.Now().Add(time.Hour), cluster.Identity{}, 10)
	require.NoError(s, err)
	assert.Empty(s, waiting)
}

func everySecond(ctx actor.Context) {
	state.Remind(ctx, state.Reminder{Name: "it", Every: time.Second})
}

func TestReminder_OccurrencesThatSaveEarlyDoNotOverlap(t *testing.T) {
	store, runs, running := memory.New(), new(atomic.Int32), false
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(everySecond)
		testkit.Advance(30 * time.Second)
		s.Do(func(ctx actor.Context) { state.Forget(ctx, "it") })
		testkit.Advance(5 * time.Second)
		assert.Greater(s, runs.Load(), int32(3))
		s.WantCents(2 * int64(runs.Load()))
		wantNothingLeft(s, store)
	}, state.Reminders(store), onReminder(store, runs, func(ctx actor.Context) {
		assert.False(t, running)
		running = true
		statefixture.AddCent(ctx)
		ctx.ReenterAfter(ctx.System().NewFuture(3*time.Second), func(any, error) {
			running = false
			statefixture.AddCent(ctx)
		})
	}))
}

func TestReminder_ContinuesAfterAParkedOccurrence(t *testing.T) {
	store, runs := memory.New(), new(atomic.Int32)
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(everySecond)
		testkit.Advance(10 * time.Second)
		assert.Greater(s, runs.Load(), int32(3))

		s.Do(func(ctx actor.Context) { state.Erase(ctx) })
		wantNothingLeft(s, store)
	}, state.Reminders(store), onReminder(store, runs, func(ctx actor.Context) {
		statefixture.AddCent(ctx)
		if assert.NoError(t, state.Save(ctx)) && runs.Load() == 1 {
			ctx.Respond(errors.New("the mail server is down"))
		}
	}))
}
