package dedupe_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestMessageID_OfADirectCall(t *testing.T) {
	kind := commanded("shop", func(ctx actor.Context, command string) {
		if command == "buy" {
			_, err := cluster.Request[any](ctx, cluster.FromContext(ctx), cluster.Identity{Kind: "shop", Identity: "other"}, "pass",
				cluster.Idempotent())
			assert.Error(t, err)
		}
		ctx.Respond(status.Error(codes.Unavailable, state.MessageID(ctx))) // so that a repeat runs the handler
	}, state.Durable(memory.New(), state.Type[seats]{}))
	filter := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			assert.Empty(t, state.MessageID(ctx), "a filter would take the call for a posted one")
			return next(ctx, call)
		}
	}
	filters := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		return c.With(cluster.WithIncomingFilters(filter, filter), cluster.WithOutgoingFilters(filter))
	})

	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		command := "buy"
		id := func(principal, identity string, opts ...cluster.CallOption) string {
			ctx := cluster.ContextWithPrincipal(t.Context(), principal)
			_, err := cluster.Request[any](ctx, c.Node(0).Cluster, kind.ID(identity), command, opts...)
			require.Equal(t, codes.Unavailable, status.Code(err), err)
			return status.Convert(err).Message()
		}
		key := cluster.WithIdempotencyKey
		first := id("ada", "1", key("pay-7"))
		assert.Equal(t, "a89df69f24e0d1fe63c6dd8c7a0ab7fd", first, "a provider may have received the ID from the previous release")
		c.Leave(1)
		assert.Equal(t, first, id("ada", "1", key("pay-7")))
		assert.Equal(t, first, id("ada", "1", key(`"pay-7"`), cluster.WithHeader(grains.KeyAlias, "pay-7")))

		seen := map[string]bool{"": true, first: true}
		for i, other := range []string{id("bob", "1", key("pay-7")), id("ada", "2", key("pay-7")), id("ada", "1", key("pay-8")),
			id("ada", "1"), id("ada", "1")} {
			assert.False(t, seen[other], "call %d has the ID %q", i, other)
			seen[other] = true
		}
		command = "buy more"
		assert.False(t, seen[id("ada", "1", key("pay-7"))], "another request has the same ID")
	}, testkit.WithKinds(kind), filters)
}

func TestMessageID_OfAMessageWithoutAKey(t *testing.T) {
	ids := make(chan string, 100)
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(string); !ok {
			return
		}
		id := state.MessageID(ctx)
		ids <- id
		actor.Reenter(ctx, func(ctx context.Context) (string, error) { return state.MessageID(ctx), nil }, func(inWork string, _ error) {
			assert.Equal(t, id, inWork)
			assert.Equal(t, id, state.MessageID(ctx))
			ctx.Respond("ok")
		})
	})
	kinds := []cluster.Kind{cluster.NewKind("shop", props, state.Durable(memory.New(), state.Type[seats]{})), cluster.NewKind("till", props)}
	filters := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		return c.With(cluster.WithIncomingFilters(func(next cluster.CallFunc) cluster.CallFunc {
			return func(ctx context.Context, call *cluster.Call) (any, error) {
				assert.Empty(t, state.MessageID(ctx), "a filter would take the call for a posted one")
				return next(ctx, call)
			}
		}))
	})

	for range 2 { // the same messages, to new activations
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			for _, kind := range kinds {
				require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID("1"), "buy"))
				_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, kind.ID("1"), "buy", cluster.Idempotent())
				require.NoError(t, err)
			}
		}, testkit.WithKinds(kinds...), filters)
	}
	seen := map[string]bool{}
	for len(ids) > 0 {
		seen[<-ids] = true
	}
	assert.Len(t, seen, 8)
	assert.NotContains(t, seen, "")
	assert.Empty(t, state.MessageID(t.Context()))
}
