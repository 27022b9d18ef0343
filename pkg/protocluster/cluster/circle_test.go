package cluster_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A new owner activates an identity before it has published the view that invalidates its cache. Once that activation has stopped,
// each of the two members has the other's PID cached.
func TestParking_MembersCacheEachOther(t *testing.T) {
	l, lookup := newRecorder(), &holding{node: 0, sealed: true}
	kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		l.receive(ctx)
		if _, ok := ctx.Message().(string); ok {
			ctx.Stop(ctx.Self())
		}
	}))
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		heir, leaver := c.Node(0), c.Node(2)
		ids := ownedBy(t, c, 2, users(30)) // this also fills the heir's cache
		release := lookup.hold(t, "Update", 1)
		var leaving sync.WaitGroup
		leaving.Go(func() { _ = leaver.Leave(t.Context()) })
		testkit.Advance(10 * time.Millisecond)

		var sent []any
		for _, round := range []string{" first", " second"} {
			for _, id := range ids {
				require.NoError(t, cluster.Send(t.Context(), heir.Cluster, id, id.Identity+round))
				sent = append(sent, id.Identity+round)
			}
			testkit.Advance(10 * time.Millisecond)
		}
		release()
		leaving.Wait()
		testkit.Advance(time.Second)
		l.checkHandledOnce(t, ids[0], sent...)
	}, testkit.WithLookup(lookup), testkit.WithKinds(kind))
}
