package activation

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A deferral's own timer and the drain's can end a deferral at the same instant. Whichever gets there first, a request that is
// waiting is interrupted on time.
func TestAwaitStays_InterruptsAStayThatItsTimerIsEnding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewSystem()
		defer system.Shutdown(t.Context())
		tasks := background.NewTasks(t.Context())
		defer func() { _ = tasks.Stop(t.Context()) }()
		other := roster.Member{ID: "other", Status: roster.Up, Kinds: []string{"user"}}
		members := roster.New(false, watchable.New(&roster.View{Members: []roster.Member{other}}), nil, nil)
		members.Become(roster.Leaving)
		waits := actor.PropsFromFunc(func(ctx actor.Context) {
			if ctx.Message() == "wait" {
				ctx.ReenterAfter(system.NewFuture(0), func(any, error) {})
				system.Internal(hooks.Key{}).AllowInterrupt(ctx, nil)
			}
		})
		kind := &Kind{Name: "user", Props: waits, Strict: true}
		table := NewTable(Config{System: system, Roster: members, Tasks: tasks, Counters: new(inspect.Counters),
			Forwarder: new(forwarded), Forget: func(Identity, *actor.PID) {}}, []*Kind{kind})

		claim, err := table.Begin(Identity{"user", "ada"}, table.Failures.Seq(), nil, actor.Token{})
		require.NoError(t, err)
		pid, err := claim.Await(t.Context())
		require.NoError(t, err)
		request := system.RequestFuture(pid, "wait", time.Minute)
		synctest.Wait()
		list := []*Activation{claim.Activation}

		// The timer's call of EndDeferrals is held between its two halves, while the drain runs out of time.
		table.mu.Lock()
		claim.Activation.life.advance(deferralOver)
		table.mu.Unlock()
		began := time.Now()
		drain, cancel := context.WithDeadline(t.Context(), began)
		defer cancel()
		table.awaitDeferrals(drain, list)
		table.beginHandoff(list)

		_, err = request.Result()
		assert.ErrorIs(t, err, actor.ErrUnknownOutcome)
		assert.Equal(t, grains.InterruptAfter, time.Since(began))
	})
}
