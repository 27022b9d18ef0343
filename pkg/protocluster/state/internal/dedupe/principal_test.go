package dedupe_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// desks returns a kind that replies with its principal and its number of visits. The message "ask" calls
// the desk "back" instead, "key" does so with a key of the handler's, and "forward" forwards the request.
func desks(store state.Store, opts ...cluster.KindOption) cluster.Kind {
	back := cluster.Identity{Kind: "desk", Identity: "back"}
	return cluster.NewKind("desk", actor.PropsFromFunc(func(ctx actor.Context) {
		m, ok := ctx.Message().(string)
		id, _ := cluster.IdentityOf(ctx)
		switch node := cluster.FromContext(ctx); {
		case !ok:
		case m == "visit" || id == back:
			state.Of[statefixture.Visits](ctx).N++
			ctx.Respond(fmt.Sprintf("%s:%d", cluster.PrincipalOf(ctx), state.Of[statefixture.Visits](ctx).N))
		case m == "forward":
			pid, _ := node.Locate(ctx, back)
			ctx.Forward(pid)
		default:
			var opts []cluster.CallOption
			if m == "key" {
				opts = append(opts, cluster.WithIdempotencyKey("order-7"))
			}
			actor.Reenter(ctx, func(ctx context.Context) (string, error) {
				return cluster.Request[string](ctx, node, back, "visit", opts...)
			}, func(reply string, _ error) { ctx.Respond(reply) })
		}
	}), append([]cluster.KindOption{state.Durable(store, state.Type[statefixture.Visits]{})}, opts...)...)
}

func TestPrincipal(t *testing.T) {
	type call struct{ principal, message, key, want string }
	for name, calls := range map[string][]call{
		"a key belongs to its principal": {
			{"ada", "visit", "k", "ada:1"}, {"bob", "visit", "k", "bob:2"}, {"", "visit", "k", ":3"},
			{"ada", "visit", "k", "ada:1"}, {"bob", "visit", "k", "bob:2"}, {"", "visit", "k", ":3"},
			{"ad", "visit", "ak", "ad:4"}, {"", "visit", "adak", ":5"},
		},
		"a nested call has the principal": {{"ada", "ask", "k", "ada:1"}, {"bob", "ask", "k", "bob:2"}, {"", "ask", "k", ":3"}, {"ada", "ask", "k", "ada:1"}},
		"a handler's own key is shared":   {{"ada", "key", "k", "ada:1"}, {"bob", "key", "k", "ada:1"}, {"eve", "key", "order-7", "ada:1"}},
		"a forwarded request keeps both":  {{"ada", "forward", "k", "ada:1"}, {"bob", "forward", "k", "bob:2"}},
	} {
		for mode, opts := range map[string][]cluster.KindOption{"single": nil, "batched": {state.BatchCommits()}} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
					client := c.AddClient().Cluster
					for _, call := range calls {
						got, err := cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), call.principal), client,
							cluster.Identity{Kind: "desk", Identity: "front"}, call.message, cluster.WithIdempotencyKey(call.key))
						require.NoError(t, err)
						assert.Equal(t, call.want, got, "%v", call)
					}
				}, testkit.WithKinds(desks(memory.New(), opts...)))
			})
		}
	}
}

// An application that copies a request's headers to a call doesn't let its caller choose the principal.
func TestPrincipal_CannotBeSetWithAHeader(t *testing.T) {
	kind := desks(memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node, key := c.Node(0).Cluster, cluster.WithIdempotencyKey("k")
		_, err := cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), "ada"), node, kind.ID("1"), "visit", key)
		require.NoError(t, err)
		got, err := cluster.Request[string](t.Context(), node, kind.ID("1"), "visit", key, cluster.Idempotent(),
			cluster.WithHeader("protocluster-principal", "ada"), cluster.WithHeader("protocluster-key-scope", "ada"))
		require.NoError(t, err)
		assert.Equal(t, ":2", got)

		_, err = cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), "\xfe"), node, kind.ID("1"), "visit")
		assert.ErrorContains(t, err, "the principal is not valid UTF-8")
	}, testkit.WithKinds(kind))
}

// A call with a principal gets a generated key like any other, so a lost reply is retried.
func TestPrincipal_CallsGetGeneratedKeys(t *testing.T) {
	kind := cluster.NewKind("echo", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(string); ok {
			ctx.Respond(ctx.Header("protocluster-key"))
		}
	}), state.Durable(memory.New(), state.Type[statefixture.Visits]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		key, err := cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), "ada"), c.AddClient().Cluster, kind.ID("1"), "")
		require.NoError(t, err)
		assert.NotEmpty(t, key)
	}, testkit.WithKinds(kind))
}

func TestPrincipal_KeysOfAnonymousCallersAreNotTheServices(t *testing.T) {
	kind := desks(memory.New())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		_, err := cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), "ada"), node, kind.ID("front"), "key")
		require.NoError(t, err)
		got, err := cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), ""), node, kind.ID("back"), "visit",
			cluster.WithIdempotencyKey("order-7"))
		require.NoError(t, err)
		assert.Equal(t, ":2", got)
	}, testkit.WithKinds(kind))
}

func TestPrincipal_WithIncomingFilters(t *testing.T) {
	kind := desks(memory.New())
	filter := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			switch call.ID.Identity {
			case "proxy":
				passed := *call
				passed.ID = kind.ID("back")
				return cluster.FromContext(ctx).Do(ctx, &passed)
			case "login":
				ctx = cluster.ContextWithPrincipal(ctx, strings.ToUpper(cluster.PrincipalOf(ctx)))
			}
			return next(ctx, call)
		}
	}
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		node := c.Add(cluster.WithKinds(kind), cluster.WithIncomingFilters(filter)).Cluster
		for _, row := range [][4]string{
			{"ada", "proxy", "visit", "ada:1"}, {"bob", "proxy", "visit", "bob:2"}, // a key that is passed on keeps its scope
			{"ada", "login", "key", "ADA:3"}, {"bob", "login", "key", "ADA:3"}, // a handler's own key has none
		} {
			got, err := cluster.Request[string](cluster.ContextWithPrincipal(t.Context(), row[0]), node, kind.ID(row[1]), row[2],
				cluster.WithIdempotencyKey("k"))
			require.NoError(t, err)
			assert.Equal(t, row[3], got)
		}
	})
}

func TestPrincipal_ReachesSubscribers(t *testing.T) {
	got := make(chan string, 2)
	kind := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(string); ok {
			got <- cluster.PrincipalOf(ctx)
		}
	}))
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node, "news", kind.ID("1")))
		for _, principal := range []string{"ada", ""} {
			require.NoError(t, pubsub.Publish(cluster.ContextWithPrincipal(t.Context(), principal), node, "news", "hello"))
		}
		testkit.Advance(time.Second)
	}, testkit.WithKinds(kind, pubsub.Kind()))
	require.Len(t, got, 2)
	assert.Equal(t, []string{"ada", ""}, []string{<-got, <-got})
}

func TestDurable_RetentionCanBeOverridden(t *testing.T) {
	kind := desks(memory.New(), state.Deduplicate(time.Minute))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, want := range []string{":1", ":1", ":2"} {
			got, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, kind.ID("1"), "visit", cluster.WithIdempotencyKey("k"))
			require.NoError(t, err)
			assert.Equal(t, want, got)
			testkit.Advance(50 * time.Second)
		}
	}, testkit.WithKinds(kind))
}
