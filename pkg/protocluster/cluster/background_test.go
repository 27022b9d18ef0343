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

func TestWithBackground_AddsToEarlierOnes(t *testing.T) {
	var running [5]atomic.Int32
	run := func(i int) cluster.KindOption {
		return cluster.WithBackground(func(ctx context.Context, _ *cluster.Cluster) {
			running[i].Add(1)
			<-ctx.Done()
			running[i].Add(-1)
		})
	}
	counts := func() (all [len(running)]int32) {
		for i := range running {
			all[i] = running[i].Load()
		}
		return all
	}
	original := cluster.NewKind("user", actor.PropsFromFunc(func(actor.Context) {}), run(0), run(1), run(2))
	hosted, other := original, original
	assert.True(t, map[cluster.Kind]bool{original: true}[hosted], "a copy must equal the original")
	run(3)(&hosted)
	run(4)(&other)
	testkit.Run(t, 1, func(t *testing.T, _ *testkit.Cluster) {
		testkit.Advance(0)
		assert.Equal(t, [...]int32{1, 1, 1, 1, 0}, counts())
	}, testkit.WithKinds(hosted))
	assert.Zero(t, counts())
}

func TestWithBackground_Nil(t *testing.T) {
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(actor.Context) {}), cluster.WithBackground(nil))
	assert.ErrorContains(t, kind.Validate(), "nil background function")
}
