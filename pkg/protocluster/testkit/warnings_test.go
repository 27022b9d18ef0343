package testkit_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A failedTest is a test that seems to have failed, and records its log.
type failedTest struct {
	testing.TB

	log string
}

func (*failedTest) Failed() bool { return true }

func (f *failedTest) Log(args ...any) { f.log += fmt.Sprint(args...) }

func TestCluster_ShowsAFailedTestWhyAPostedCallFailed(t *testing.T) {
	kind := cluster.NewKind("order", actor.PropsFromFunc(func(ctx actor.Context) {
		switch self, _ := cluster.IdentityOf(ctx); ctx.Message() {
		case "place":
			state.Post(ctx, self, "charge")
		case "charge":
			ctx.Respond(errors.New("no card"))
		}
	}), state.Durable(memory.New(), state.Type[int]{}))
	var failed failedTest
	synctest.Test(t, func(t *testing.T) {
		failed.TB = t
		c := testkit.NewCluster(&failed, 1, testkit.WithKinds(kind))
		defer c.Close()
		require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID("1"), "place"))
		testkit.Advance(10 * time.Second)
	})
	assert.Equal(t, 1, strings.Count(failed.log, `will be retried: "no card"`), failed.log)
}
