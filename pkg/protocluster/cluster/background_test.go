package cluster_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A kind's background function runs on each member while it is up, and never on a client.
func TestWithBackground(t *testing.T) {
	var running, up atomic.Int32
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(actor.Context) {}), cluster.WithBackground(func(ctx context.Context, c *cluster.Cluster) {
		if c.Ready() == nil {
			up.Add(1)
		}
		running.Add(1)
		<-ctx.Done()
		running.Add(-1)
	}))
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		c.AddClient()
		testkit.Advance(0)
		assert.EqualValues(t, 2, running.Load())
		assert.EqualValues(t, 2, up.Load())
		c.Leave(0)
		assert.EqualValues(t, 1, running.Load())
	}, testkit.WithKinds(kind))
	assert.Zero(t, running.Load())
}
