package dashboard_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A database outage shows on the dashboard and in the metrics, even without traffic.
func TestPage_ShowsStateStoreOutage(t *testing.T) {
	store := memory.New()
	open(t, 2, func(g *fixture) {
		metrics := monitor.Handler(g.Node(0).Cluster, monitor.Config{})
		testkit.Advance(10 * time.Second)
		store.Down(errors.New("connection refused"))
		testkit.Advance(time.Minute)
		assert.Contains(t, get(g.page, "/").Body.String(), "State store failing for ")
		assert.Regexp(t, `(?m)^protocluster_state_outage_seconds [56]\d`, get(metrics, "/metrics").Body.String())
		text, err := g.command(0, &dashboardpb.AskRequest{Command: "members"}, new(struct{}))
		require.NoError(t, err)
		assert.Contains(t, text, "State store failing for ")

		store.Up()
		testkit.Advance(10 * time.Second)
		assert.Contains(t, get(g.page, "/").Body.String(), "Healthy: ")
		assert.Contains(t, get(metrics, "/metrics").Body.String(), "protocluster_state_outage_seconds 0\n")
		l := g.observe()
		assert.True(t, l.hasEvent("m1 is getting errors from the state store") && l.hasEvent("m1 is no longer getting errors"), "%q", l.events)
	}, func(c *fixtureConfig) { c.kind = state.Reminders(store) })
}

// An operator finds two parked messages, drops one, and retries the other.
func TestAsk_ManagesParkedMessages_Slow(t *testing.T) {
	store := memory.New()
	var repaired atomic.Bool
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		switch received := state.Of[int](ctx); ctx.Message() {
		case "post":
			state.Post(ctx, user(2), secret)
			state.Post(ctx, user(3), secret)
			ctx.Respond("posted")
		case secret:
			if *received++; !repaired.Load() {
				ctx.Respond(errors.New("account is frozen"))
			}
		case "count":
			ctx.Respond(*received)
		}
	}), state.Keep(store, state.Type[int]{}), state.WithRetries(state.RetryPolicy{For: 4 * time.Minute, MaxDelay: time.Minute}))
	open(t, 1, func(g *fixture) {
		summary := func() string {
			text, err := g.command(0, &dashboardpb.AskRequest{Command: "members"}, new(struct{}))
			require.NoError(t, err)
			return text
		}
		g.ask(user(1), "post")
		testkit.Advance(10 * time.Minute)
		assert.Contains(t, summary(), "Posted calls are parked")
		var parked struct {
			Messages []struct{ ID, To, Error string }
		}
		_, err := g.command(0, &dashboardpb.AskRequest{Command: "parked"}, &parked)
		require.NoError(t, err)
		require.Len(t, parked.Messages, 2)

		repaired.Store(true)
		for _, m := range parked.Messages {
			assert.Contains(t, m.Error, "account is frozen")
			command := map[string]string{"user/2": "retry", "user/3": "drop"}[m.To]
			_, err := g.command(0, &dashboardpb.AskRequest{Command: command, Argument: m.ID}, new(struct{}))
			require.NoError(t, err)
		}
		testkit.Advance(3 * time.Minute)
		assert.EqualValues(t, 1, g.ask(user(2), "count"))
		assert.EqualValues(t, 0, g.ask(user(3), "count"))
		assert.Contains(t, summary(), "Healthy: ")
	}, withOperatorToken, func(c *fixtureConfig) {
		c.kind, c.moreKinds, c.page.Interval = kind, []cluster.Kind{state.Reminders(store)}, 10*time.Second
	})
}
