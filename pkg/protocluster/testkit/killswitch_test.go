package testkit_test

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var endings = map[string]func(*testkit.Cluster, int){"Kill": (*testkit.Cluster).Kill, "Crash": (*testkit.Cluster).Crash}

func TestKill_ActorsHandleNothingMore(t *testing.T) {
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			var handled, stopping, stopped atomic.Int32
			count := func(ctx actor.Context) {
				switch ctx.Message().(type) {
				case string:
					handled.Add(1)
					<-time.After(time.Second)
				case *actor.Stopping:
					stopping.Add(1)
				case *actor.Stopped:
					stopped.Add(1)
				}
			}
			kind := cluster.NewKind("parent", actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Started); ok {
					ctx.Spawn(actor.PropsFromFunc(count))
				}
				count(ctx)
			}))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				for range 3 {
					require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID("a"), "work"))
				}
				testkit.Advance(time.Millisecond)
				end(c, 0)
				testkit.Advance(time.Minute)
				assert.EqualValues(t, 1, handled.Load(), "messages handled")
				assert.Zero(t, stopping.Load(), "Stopping handlers run")
				assert.EqualValues(t, 2, stopped.Load(), "Stopped handlers run")
			}, testkit.WithKinds(kind))
		})
	}
}

// When the node ends, one handler is still running, and another's save is being retried.
func TestKill_NothingMoreIsSaved(t *testing.T) {
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			store := memory.New()
			kind := stateful("job", store, func(ctx actor.Context, status *Status) {
				if d, ok := ctx.Message().(time.Duration); ok {
					<-time.After(d)
					status.Value = "done"
				}
			})
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				jobs := map[string]time.Duration{"retrying": time.Second, "running": 3 * time.Second}
				require.NoError(t, c.Node(0).AwaitReady(t.Context()))
				for job, d := range jobs {
					require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID(job), d))
				}
				testkit.Advance(time.Millisecond)
				store.Down(nil)
				testkit.Advance(2 * time.Second)
				end(c, 0)
				store.Up()
				testkit.Advance(time.Minute)
				for job := range jobs {
					record, err := store.Load(t.Context(), kind.ID(job), actor.Token{})
					require.NoError(t, err)
					assert.Zero(t, record.Version, "stored version of the %s job", job)
				}
			}, testkit.WithKinds(kind))
		})
	}
}

// A node's saves begin to fail only when its connections do. Otherwise it could report their errors to its callers.
func TestKill_SavesAndConnectionsFailTogether(t *testing.T) {
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			flags := make(chan *atomic.Bool, 1)
			kind := cluster.NewKind("spy", actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(string); ok {
					flags <- ctx.Value(grains.Killed{}).(*atomic.Bool)
				}
			}))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID("a"), "report"))
				savesFail := <-flags

				thaw := c.Network.Freeze()
				var ending sync.WaitGroup
				ending.Go(func() { end(c, 0) })
				for range 1000 { // synctest.Wait can't tell that a goroutine waits for a mutex
					runtime.Gosched()
				}
				assert.False(t, savesFail.Load(), "saves fail while the node is still connected")

				thaw()
				ending.Wait()
				assert.True(t, savesFail.Load())
			}, testkit.WithKinds(kind))
		})
	}
}

// Otherwise a handler could see a connection fail, and save that.
func TestKill_SavesFailNoLaterThanConnections(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.True(t, c.KilledBeforeFault(0))
	})
}
