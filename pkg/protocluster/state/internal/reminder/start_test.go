package reminder_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestRemind_OnStartContinuesWithTheSameInterval(t *testing.T) {
	hourly := func(at time.Time) state.Reminder { return state.Reminder{Name: "it", At: at, Every: time.Hour} }
	inAnHour := func() state.Reminder { return hourly(time.Now().Add(time.Hour)) }
	for _, row := range []struct {
		name      string
		again     func(ctx actor.Context)
		continues bool
		each      bool
	}{
		{name: "from the clock", continues: true, again: func(ctx actor.Context) { state.Remind(ctx, inAnHour()) }},
		{name: "the zero time", continues: true, again: func(ctx actor.Context) { state.Remind(ctx, hourly(time.Time{})) }},
		{name: "with EachMissed", continues: true, each: true, again: func(ctx actor.Context) {
			state.Remind(ctx, state.Reminder{Name: "it", Every: time.Hour, EachMissed: true})
		}},
		{name: "another interval", again: func(ctx actor.Context) {
			state.Remind(ctx, state.Reminder{Name: "it", At: inAnHour().At, Every: time.Minute})
		}},
		{name: "canceled first", again: func(ctx actor.Context) { state.Forget(ctx, "it"); state.Remind(ctx, inAnHour()) }},
	} {
		for _, manual := range []bool{false, true} {
			t.Run(fmt.Sprint(row.name, ", manual=", manual), func(t *testing.T) {
				store, onStart := memory.New(), func(ctx actor.Context) { state.Remind(ctx, inAnHour()) }
				statefixture.RunScript(t, func(s statefixture.Script) {
					s.Do(func(ctx actor.Context) { onStart = row.again; ctx.Poison(ctx.Self()) })
					before, err := store.FindReminder(s.Context(), statefixture.Ada(), "it")
					require.NoError(s, err)
					testkit.Advance(time.Second)

					s.WantCents(0)
					after, err := store.FindReminder(s.Context(), statefixture.Ada(), "it")
					require.NoError(s, err)
					require.NotZero(s, after.At)
					assert.Equal(s, row.continues, after.At.Equal(before.At))
					assert.Equal(s, row.each, after.Each)
				}, statefixture.Scripted(func(ctx actor.Context) {
					if _, ok := ctx.Message().(*actor.Started); ok {
						onStart(ctx)
						if manual {
							assert.NoError(t, state.Save(ctx))
						}
					}
				}, state.Keep(store, state.Type[statefixture.Account]{Manual: manual})))
			})
		}
	}
}
