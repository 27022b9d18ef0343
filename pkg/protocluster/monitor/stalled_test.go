package monitor_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestMetrics_ShowAStalledKind(t *testing.T) {
	store := memory.New()
	kind := cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
		}
	}), state.Keep(store, state.Type[int]{}))

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		metrics := func() string {
			w := httptest.NewRecorder()
			monitor.Handler(node, monitor.Config{}).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
			return w.Body.String()
		}
		_, err := node.Locate(t.Context(), kind.ID("ada"))
		require.NoError(t, err)

		store.Down(nil)
		require.NoError(t, cluster.Send(t.Context(), node, kind.ID("ada"), 1))
		testkit.Advance(44500 * time.Millisecond)
		assert.Contains(t, metrics(), `protocluster_stalled_seconds{kind="counter"} 40.`)
		assert.Regexp(t, `protocluster_state_outage_seconds 44`, metrics(), "the probe keeps the outage visible")

		store.Up()
		testkit.Advance(time.Second)
		assert.NotContains(t, metrics(), "protocluster_stalled_seconds{")
	}, testkit.WithKinds(kind))
}
