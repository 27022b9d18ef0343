package released_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// This file covers scheduled calls and the keys of principals, which releases have stored since v0.4.0.

// clockKind returns a kind that stores the scheduled calls that it receives, and responds with
// them to each command.
func clockKind(store state.Store) cluster.Kind {
	return cluster.NewKind("clock", actor.PropsFromFunc(func(ctx actor.Context) {
		self, ring := grain.NewClient(cluster.FromContext(ctx), "clock", identity), grain.Method{Name: "Ring"}
		var err error
		switch ctx.Message() {
		case "schedule":
			err = errors.Join(
				grain.Schedule(ctx, self, ring, wrapperspb.String("once 名"), stored.Born, 0),
				grain.Schedule(ctx, self, ring, wrapperspb.String("repeated"), stored.Born, century),
				grain.Schedule(ctx, self, ring, wrapperspb.Int64(7), time.Now().Add(century), 0))
		case "cancel":
			err = grain.Unschedule(ctx, self, ring, wrapperspb.Int64(7))
		}
		switch m := ctx.Message().(type) {
		case *wrapperspb.StringValue:
			*state.Of[[]string](ctx) = append(*state.Of[[]string](ctx), ctx.Method()+" "+m.GetValue())
		case string:
			if err != nil {
				ctx.Respond(err)
				return
			}
			ctx.Respond(slices.Clone(*state.Of[[]string](ctx)))
		}
	}), state.Keep(store, state.Type[[]string]{}))
}

func writeSchedules(t *testing.T, store state.Store) {
	t.Helper()
	clock := clockKind(store)
	ask[[]string](t, join(t, clock, state.Reminders(memory.New())), clock, "schedule") // nothing delivers those in store
}

// checkSchedules verifies that the overdue calls arrive, and that an equal request still cancels a call.
func checkSchedules(t *testing.T, store state.Store) {
	t.Helper()
	clock := clockKind(store)
	node := join(t, clock, state.Reminders(store))
	eventually(t, func(c *assert.CollectT) {
		got, err := cluster.Request[[]string](t.Context(), node, clock.ID(identity), "get")
		require.NoError(c, err)
		assert.ElementsMatch(c, []string{"Ring once 名", "Ring repeated"}, got)
	})
	assert.ElementsMatch(t, []time.Duration{century, 0}, intervals(t, store, clock))
	ask[[]string](t, node, clock, "cancel")
	assert.Equal(t, []time.Duration{century}, intervals(t, store, clock))
}

// intervals returns the interval of each stored schedule of kind.
func intervals(t *testing.T, store state.Store, kind cluster.Kind) (all []time.Duration) {
	t.Helper()
	for _, a := range schedules(t, store, kind) {
		all = append(all, a.Every)
	}
	return all
}

// schedules returns the stored schedules of kind.
func schedules(t *testing.T, store state.Store, kind cluster.Kind) (all []driver.Reminder) {
	t.Helper()
	const slots = 256 // at least as many as any release has
	for slot := range slots {
		due, err := store.Due(t.Context(), slot, time.Now().Add(2*century), 10)
		require.NoError(t, err)
		for _, a := range due {
			if a.ID.Kind == kind.Name {
				all = append(all, a)
			}
		}
	}
	return all
}

// greet sends a request with the same key for each principal, and returns the replies.
func greet(t *testing.T, store state.Store, greeting string, principals ...string) (replies []string) {
	t.Helper()
	shop := shopKind(store, func(ctx actor.Context) { ctx.Respond(greeting + " " + cluster.PrincipalOf(ctx)) })
	node := join(t, shop)
	for _, principal := range principals {
		ctx := cluster.ContextWithPrincipal(t.Context(), principal)
		reply, err := cluster.Request[string](ctx, node, shop.ID("door"), "knock", cluster.WithIdempotencyKey("key"))
		require.NoError(t, err)
		replies = append(replies, reply)
	}
	return replies
}

func writePrincipals(t *testing.T, store state.Store) {
	t.Helper()
	greet(t, store, "stored", "ada", "zoë")
}

func checkPrincipals(t *testing.T, store state.Store) {
	t.Helper()
	assert.Equal(t, []string{"stored ada", "stored zoë", "new bob"}, greet(t, store, "new", "ada", "zoë", "bob"))
}
