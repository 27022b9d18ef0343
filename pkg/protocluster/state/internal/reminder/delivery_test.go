package reminder_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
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

// onReminder returns a scripted kind that counts reminders in runs and then calls f, if set.
func onReminder(store state.Store, runs *atomic.Int32, f statefixture.Step) cluster.Kind {
	return statefixture.Scripted(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*state.Reminder); ok {
			if runs.Add(1); f != nil {
				f(ctx)
			}
		}
	}, state.Keep(store, state.Type[statefixture.Account]{}))
}

func TestRemind_WaitsForContinuations(t *testing.T) {
	for name, fail := range map[string]statefixture.Step{
		"error": func(ctx actor.Context) { ctx.Respond(errors.New("service is down")) },
		"panic": func(actor.Context) { panic("handler bug") },
		"stopped": func(ctx actor.Context) {
			ctx.ReenterAfter(ctx.System().NewFuture(0), func(any, error) {})
			ctx.Stop(ctx.Self())
		},
	} {
		t.Run(name, func(t *testing.T) {
			store, runs := memory.New(), new(atomic.Int32)
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(statefixture.RemindIn(0))
				testkit.Advance(30 * time.Second)
				s.WantCents(1)
				assert.EqualValues(s, 2, runs.Load())
			}, state.Reminders(store), onReminder(store, runs, func(ctx actor.Context) {
				ctx.Respond("an early reply does not complete the reminder")
				actor.Reenter(ctx, func(ctx context.Context) (bool, error) { return true, statefixture.Work(ctx, time.Second) }, func(bool, error) {
					if runs.Load() == 1 {
						fail(ctx)
						return
					}
					state.Of[statefixture.Account](ctx).Cents++
				})
			}))
		})
	}
}

func TestRemind_LongWorkRunsOnce(t *testing.T) {
	const long = 45 * time.Second
	finish := func(ctx actor.Context, err error) {
		if assert.NoError(t, err) {
			state.Of[statefixture.Account](ctx).Cents++
		}
	}
	for name, handle := range map[string]statefixture.Step{
		"handler": func(ctx actor.Context) { finish(ctx, statefixture.Work(ctx, long)) },
		"continuation": func(ctx actor.Context) {
			actor.Reenter(ctx, func(ctx context.Context) (bool, error) { return true, statefixture.Work(ctx, long) }, func(_ bool, err error) { finish(ctx, err) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			store, runs := memory.New(), new(atomic.Int32)
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(statefixture.RemindIn(0))
				testkit.Advance(2 * long)
				s.WantCents(1)
				assert.EqualValues(s, 1, runs.Load())
			}, state.Reminders(store), onReminder(store, runs, handle))
		})
	}
}

// The scheduler has already read the reminder when it is changed, and the activation that
// made the change is gone by the time it is due.
func TestRemind_CancellationSurvivesReactivation(t *testing.T) {
	store, runs := memory.New(), new(atomic.Int32)
	statefixture.RunScript(t, func(s statefixture.Script) {
		for _, change := range []statefixture.Step{func(ctx actor.Context) { state.Forget(ctx, "it") }, statefixture.RemindIn(time.Hour), func(actor.Context) {}} {
			assert.Zero(s, runs.Load())
			s.Do(statefixture.RemindIn(5 * time.Second))
			testkit.Advance(4990 * time.Millisecond)
			s.Do(func(ctx actor.Context) { change(ctx); ctx.Stop(ctx.Self()) })
			testkit.Advance(5500 * time.Millisecond)
		}
		assert.EqualValues(s, 1, runs.Load(), "only the unchanged reminder should fire")
	}, state.Reminders(store), onReminder(store, runs, nil))
}

// A reminder that is set on every activation must not postpone itself forever.
func TestRemind_SetInStarted(t *testing.T) {
	store, runs := memory.New(), new(atomic.Int32)
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.WantCents(0)
		testkit.Advance(35 * time.Second)
		assert.EqualValues(s, 3, runs.Load())
	}, state.Reminders(store), statefixture.Scripted(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			statefixture.RemindIn(10 * time.Second)(ctx)
		case *state.Reminder:
			runs.Add(1)
		}
	}, state.Keep(store, state.Type[statefixture.Account]{})))
}

func TestRemind_IgnoresKindsOfOtherServices(t *testing.T) {
	runReminderTest(t, 1, func(t *testing.T, _ *testkit.Cluster, store *memory.Store, d *reminderLog, _ func(string, any)) {
		at := time.Now()
		storeReminders(t, store, "parcel", 2500, at)
		storeReminders(t, store, "account", 1, at.Add(time.Second))
		testkit.Advance(3 * time.Second)
		assert.Len(t, d.take(), 1)
		untouched, err := store.Due(t.Context(), testPartition, at, 5000)
		require.NoError(t, err)
		assert.Len(t, untouched, 2500)
	})
}

func TestRemind_SecondStore(t *testing.T) {
	for _, covered := range []bool{false, true} {
		second, runs, log := memory.New(), new(atomic.Int32), new(bytes.Buffer)
		kinds := []cluster.Kind{onReminder(second, runs, nil), state.Reminders(memory.New())}
		if covered {
			kinds = append(kinds, state.NamedReminders("second", second))
		}
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			statefixture.Script{T: t, Node: c.Node(0)}.Do(statefixture.RemindIn(0))
			testkit.Advance(3 * time.Second)
		}, statefixture.Warnings(log), testkit.WithKinds(kinds...))
		assert.Equal(t, covered, runs.Load() == 1)
		assert.Equal(t, !covered, bytes.Contains(log.Bytes(), []byte("add state.NamedReminders")), "%s", log)
	}
}

func TestRemind_BusyIdentityDoesNotDelayOthers(t *testing.T) {
	runReminderTest(t, 1, func(t *testing.T, _ *testkit.Cluster, store *memory.Store, d *reminderLog, _ func(string, any)) {
		const backlog, others = 3000, 20
		at := time.Now().Add(3 * time.Second)
		busy := &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1, Keep: true}
		for i := range backlog {
			busy.Appointments = append(busy.Appointments, driver.Reminder{ID: statefixture.Ada(), Name: fmt.Sprint("hold/", i), Serial: uint64(i), Slot: testPartition, At: at, Wake: at})
		}
		require.NoError(t, store.Save(t.Context(), busy))
		storeReminders(t, store, "account", others, at.Add(time.Second))
		store.Slow(10 * time.Millisecond)
		testkit.Advance(5 * time.Second)
		fired := 0
		for _, line := range d.take() {
			if line[:4] != "ada " {
				fired++
			}
		}
		assert.Equal(t, others, fired)

		store.Slow(0)
		testkit.Advance(3 * time.Second)
		assert.Len(t, d.delays(), backlog+others)
	})
}

func TestRemind_FiltersSeeNoPrivateMessages(t *testing.T) {
	onlyPublic := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			switch call.Message.(type) {
			case *plan, *state.Reminder:
				return next(ctx, call)
			}
			t.Errorf("filter received a %T", call.Message)
			return nil, errors.New("unauthenticated")
		}
	}
	runReminderTest(t, 1, func(t *testing.T, _ *testkit.Cluster, _ *memory.Store, d *reminderLog, ask func(string, any)) {
		ask("ada", &plan{state.Reminder{Name: "it"}, 3 * time.Second})
		testkit.Advance(5 * time.Second)
		assert.Equal(t, []string{"ada it 3"}, d.take())
	}, testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		return c.With(cluster.WithIncomingFilters(onlyPublic), cluster.WithOutgoingFilters(onlyPublic))
	}))
}

func TestRemind_Stash(t *testing.T) {
	for _, between := range []statefixture.Step{func(actor.Context) {}, func(actor.Context) { panic("handler bug") }} {
		store := memory.New()
		kind := onReminder(store, new(atomic.Int32), func(ctx actor.Context) {
			if state.Of[statefixture.Account](ctx).Owner == "" {
				ctx.Stash()
			} else {
				statefixture.AddCent(ctx)
			}
		})
		kind.IdleTimeout = 0
		statefixture.RunScript(t, func(s statefixture.Script) {
			s.Do(statefixture.RemindIn(0))
			testkit.Advance(30 * time.Second)
			_ = s.Try(between)
			testkit.Advance(30 * time.Second)
			waiting, err := store.FindReminder(s.Context(), statefixture.Ada(), "it")
			require.NoError(s, err)
			assert.NotZero(s, waiting)
			s.Do(func(ctx actor.Context) { state.Of[statefixture.Account](ctx).Owner = "Ada"; ctx.UnstashAll() })
			testkit.Advance(time.Minute)
			s.WantCents(1)
			waiting, err = store.FindReminder(s.Context(), statefixture.Ada(), "it")
			require.NoError(s, err)
			assert.Zero(s, waiting)
		}, kind, state.Reminders(store))
	}
}
