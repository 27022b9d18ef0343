package testkit_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A test that sets no lookup can kill every member, and pass its store to another cluster, although its kind is strict.
func TestRun_DefaultLookupWithState(t *testing.T) {
	counter := stateful("counter", memory.New(), func(ctx actor.Context, n *int) {
		if ctx.Message() == "add" {
			*n++
			ctx.Respond(*n)
		}
	})
	want := 0
	add := func(t *testing.T, n *testkit.Node) {
		t.Helper()
		got, err := cluster.Request[int](t.Context(), n.Cluster, counter.ID("ada"), "add")
		require.NoError(t, err)
		want++
		require.Equal(t, want, got)
	}

	for range 2 {
		testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
			begin := time.Now()
			add(t, c.Node(0))
			assert.Less(t, time.Since(begin), 100*time.Millisecond, "the first call")

			for i := range 3 {
				c.Kill(i)
			}
			add(t, c.Add())
			assert.Less(t, time.Since(begin), 10*time.Second, "the takeover")
		}, testkit.WithKinds(counter))
	}
}
