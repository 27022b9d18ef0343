package reminder_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// charges are the minutes after the first occurrence for which a reminder has charged interest.
type charges struct{ Minutes []int }

// A lender sets a reminder, which calls charge.
type lender struct {
	every  time.Duration
	charge func(ctx actor.Context, add func())
	fired  chan struct{}
}

// run calls f once the reminder has first fired, and returns the charges of the next two and a half minutes.
func (l *lender) run(t *testing.T, f func(c *testkit.Cluster, ask func(string) []int)) (minutes []int) {
	t.Helper()
	var first time.Time
	store := memory.New()
	kind := cluster.NewKind("loan", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case string:
			switch m {
			case "borrow":
				state.Remind(ctx, state.Reminder{Name: "interest", At: first, Every: l.every})
			case "repay":
				state.Forget(ctx, "interest")
			case "postpone":
				state.Remind(ctx, state.Reminder{Name: "interest", At: first.Add(2 * time.Minute)})
			}
			ctx.Respond(slices.Clone(state.Of[charges](ctx).Minutes))
		case *state.Reminder:
			l.charge(ctx, func() {
				s := state.Of[charges](ctx)
				s.Minutes = append(s.Minutes, int(m.At.Sub(first)/time.Minute))
			})
			l.fired <- struct{}{}
		}
	}), state.Durable(store, state.Type[charges]{}))

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		ask := func(command string) []int {
			reply, err := cluster.Request[[]int](t.Context(), c.Node(0).Cluster, kind.ID("ada"), command, cluster.Idempotent())
			require.NoError(t, err)
			return reply
		}
		first, l.fired = time.Now().Add(10*time.Second).Truncate(time.Second), make(chan struct{}, 100)
		store.Slow(10 * time.Millisecond)
		ask("borrow")
		<-l.fired
		f(c, ask)
		testkit.Advance(time.Until(first.Add(150 * time.Second)))
		minutes = ask("read")
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
	return minutes
}

func chargeNow(_ actor.Context, add func()) { add() }

func chargeAfter(d time.Duration) func(actor.Context, func()) {
	return func(ctx actor.Context, add func()) {
		ctx.ReenterAfter(ctx.System().NewFuture(d), func(any, error) { add() })
	}
}

func TestReminder_TakesEffectOnceThroughACrash(t *testing.T) {
	for name, charge := range map[string]func(actor.Context, func()){"handler": chargeNow, "continuation": chargeAfter(time.Millisecond)} {
		for _, every := range []time.Duration{0, time.Minute} {
			for delay := 5 * time.Millisecond; delay < 40*time.Millisecond; delay += 10 * time.Millisecond {
				t.Run(fmt.Sprint(name, " every ", every, ", crash after ", delay), func(t *testing.T) {
					l := &lender{every: every, charge: charge}
					minutes := l.run(t, func(c *testkit.Cluster, _ func(string) []int) {
						testkit.Advance(delay)
						c.Kill(0)
						c.Restart(0)
					})
					assert.Equal(t, slices.Compact(slices.Clone(minutes)), minutes, "an occurrence has charged twice")
					assert.Contains(t, minutes, 0)
					assert.Equal(t, every > 0, slices.Contains(minutes, 2))
				})
			}
		}
	}
}

// Completing a reminder must not overwrite what its handler, or another message before its continuation, has done to it.
func TestReminder_CompletionKeepsAReplacement(t *testing.T) {
	forgets := func(ctx actor.Context, add func()) {
		add()
		state.Forget(ctx, "interest")
	}
	for _, row := range []struct {
		name, meanwhile string
		charge          func(actor.Context, func())
		want            []int
	}{
		{name: "unchanged", meanwhile: "read", charge: chargeAfter(time.Second), want: []int{0, 1, 2}},
		{name: "forgotten by itself", meanwhile: "read", charge: forgets, want: []int{0}},
		{name: "forgotten meanwhile", meanwhile: "repay", charge: chargeAfter(time.Second), want: []int{0}},
		{name: "replaced meanwhile", meanwhile: "postpone", charge: chargeAfter(time.Second), want: []int{0, 2}},
		{name: "erased", meanwhile: "read", want: []int{0}, charge: func(ctx actor.Context, add func()) {
			state.Erase(ctx)
			add()
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			l := &lender{every: time.Minute, charge: row.charge}
			assert.Equal(t, row.want, l.run(t, func(_ *testkit.Cluster, ask func(string) []int) { ask(row.meanwhile) }))
		})
	}
}
