package state_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withRetry adds an incoming filter that runs a failed handler once more.
func withRetry(_ int, c *cluster.Config) *cluster.Config {
	return c.With(cluster.WithIncomingFilters(func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			if reply, err := next(ctx, call); err == nil {
				return reply, nil
			}
			return next(ctx, call)
		}
	}))
}

// The rollback of the first run finds the change before any audit does.
func TestMap_ReportsALateChangeThatARollbackDiscards(t *testing.T) {
	var log bytes.Buffer
	kept, runs := &product{Count: 100}, 0
	take := func(ctx actor.Context) {
		if ctx.Message() != "take" {
			return
		}
		kept.Count -= 5
		stockOf(ctx).Products.Get("a")
		if runs++; runs == 1 {
			ctx.Respond(assert.AnError)
		} else {
			ctx.Respond(true)
		}
	}
	kind := statefixture.Scripted(take, state.Keep(memory.New(), state.Type[stock]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		s := statefixture.Script{T: t, Node: c.Node(0)}
		s.Do(func(ctx actor.Context) { stockOf(ctx).Products.Set("a", kept) })

		_, err := cluster.Request[bool](t.Context(), s.Node.Cluster, statefixture.Ada(), "take")
		assert.ErrorContains(t, err, "pointer from an earlier call")
		s.Do(func(ctx actor.Context) { assert.Equal(t, 100, stockOf(ctx).Products.Get("a").Count) })
	}, testkit.WithKinds(kind), statefixture.Warnings(&log), testkit.WithConfig(withRetry))
	assert.Contains(t, log.String(), "pointer from an earlier call")
}

func TestMap_FailedRetryRestoresAnEntryWithACache(t *testing.T) {
	products := func(ctx actor.Context) *state.Map[string, cachingProduct] {
		return &state.Of[cachingStock](ctx).Products
	}
	for name, firstRun := range map[string]statefixture.Step{
		"after Get":    func(ctx actor.Context) { products(ctx).Get("a").Count++ },
		"after Set":    func(ctx actor.Context) { products(ctx).Set("a", new(cachingProduct)) },
		"after Delete": func(ctx actor.Context) { products(ctx).Delete("a") },
	} {
		t.Run(name, func(t *testing.T) {
			runs := 0
			fail := func(ctx actor.Context) {
				if runs++; runs == 1 {
					firstRun(ctx)
				} else {
					products(ctx).Get("a").Count += 100
				}
				ctx.Respond(assert.AnError)
			}

			kind := statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[cachingStock]{}))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				s := statefixture.Script{T: t, Node: c.Node(0)}
				s.Do(func(ctx actor.Context) { products(ctx).Set("a", &cachingProduct{Count: 1, cache: 7}) })
				assert.Error(t, s.Try(fail))
				assert.Equal(t, 2, runs)
				s.Do(func(ctx actor.Context) { assert.Equal(t, &cachingProduct{Count: 1, cache: 7}, products(ctx).Get("a")) })
			}, testkit.WithKinds(kind), testkit.WithConfig(withRetry))
		})
	}
}
