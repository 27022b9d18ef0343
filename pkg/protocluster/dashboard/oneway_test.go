package dashboard_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestDiagnosis_CountsFailedOneWayMessages(t *testing.T) {
	farming(t, func(t *testing.T, g *fixture, _ *lockedStore) {
		for range 20 {
			require.NoError(t, cluster.Send(t.Context(), g.client.Cluster, user(1), "add, fail"))
		}
		testkit.Advance(time.Second)

		text := g.inspect("user/1")
		assert.Regexp(t, `! Most recent calls of string return an error. The latest was .* ago: valve jammed`, text)
		assert.Regexp(t, `string +20 +20 `, text)
	})
}
