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

// The rollback of the first run finds the change before any audit does.
func TestMap_ReportsALateChangeThatARollbackDiscards(t *testing.T) {
	retryOnce := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			if reply, err := next(ctx, call); err == nil {
				return reply, nil
			}
			return next(ctx, call)
		}
	}
	withFilter := func(_ int, c *cluster.Config) *cluster.Config { return c.With(cluster.WithIncomingFilters(retryOnce)) }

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
	}, testkit.WithKinds(kind), statefixture.Warnings(&log), testkit.WithConfig(withFilter))
	assert.Contains(t, log.String(), "pointer from an earlier call")
}
