package oneway_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestRoom_AMessageWeighsTheSameInAnyMailbox(t *testing.T) {
	const fit = 1000
	for _, size := range []int{0, 100, 500, 2000} {
		for _, blocksIn := range []string{"start", "handler"} {
			t.Run(fmt.Sprint(size, " bytes behind a ", blocksIn), func(t *testing.T) {
				var release chan struct{}
				kind := cluster.NewKind("sensor", actor.PropsFromFunc(func(ctx actor.Context) {
					if _, starts := ctx.Message().(*actor.Started); starts == (blocksIn == "start") {
						<-release
					}
				}), cluster.WithMaxQueuedBytes(fit*max(size, 128)))

				run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
					release = make(chan struct{})
					defer close(release)
					ctx, message, accepted := within(t, 2*time.Second), strings.Repeat("x", size), 0
					for accepted < 2*fit && cluster.Send(ctx, c.Node(0).Cluster, kind.ID("a"), message) == nil {
						if accepted++; accepted == 1 {
							testkit.Advance(time.Second)
						}
					}
					assert.InDelta(t, fit, accepted, 64)
				})
			})
		}
	}
}

func TestRoom_ALongLineKeepsAFastGrainBusy(t *testing.T) {
	const senders = 500
	kind := cluster.NewKind("sensor", actor.PropsFromFunc(func(actor.Context) { <-time.After(time.Millisecond) }, actor.WithMailboxLimit(8)))
	run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
		var all sync.WaitGroup
		for range senders {
			all.Go(func() { assert.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, kind.ID("a"), "reading")) })
		}
		began := time.Now()
		all.Wait()
		assert.Less(t, time.Since(began), 2*senders*time.Millisecond)
	})
}

func TestRoom_FailedStartsLeaveRoomForHealthyGrains_Slow(t *testing.T) {
	// Together, these exceed the room of the kind and the window of the client.
	const unknown, size = 400, 1 << 20
	for _, sender := range []string{"member", "client"} {
		t.Run(sender, func(t *testing.T) {
			var handled atomic.Int64
			var repaired atomic.Bool
			kind := cluster.NewKind("device", actor.PropsFromFunc(func(ctx actor.Context) {
				switch ctx.Message().(type) {
				case *actor.Started:
					if id, _ := cluster.IdentityOf(ctx); strings.HasPrefix(id.Identity, "unknown") && !repaired.Load() {
						ctx.Respond(errors.New("no such device"))
						ctx.Stop(ctx.Self())
					} else { // it must not wait for its own start
						assert.NoError(t, cluster.Send(ctx, cluster.FromContext(ctx), id, "hello"))
					}
				case *wrapperspb.BytesValue:
					handled.Add(1)
				}
			}))

			run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
				node, reading := c.Node(0).Cluster, wrapperspb.Bytes(make([]byte, size))
				if sender == "client" {
					node = c.AddClient().Cluster
				}
				var accepted int64
				for i := range unknown {
					if err := cluster.Send(t.Context(), node, kind.ID(fmt.Sprint("unknown", i)), reading); err == nil {
						accepted++
					} else {
						require.ErrorContains(t, err, "no such device")
					}
					testkit.Advance(time.Millisecond)
				}
				assert.InDelta(t, 72, accepted, 16, "MiB that wait for failed starts")

				for i := range 10 {
					require.NoError(t, cluster.Send(t.Context(), node, kind.ID(fmt.Sprint("healthy", i)), reading))
				}
				testkit.Advance(time.Second)
				assert.EqualValues(t, 10, handled.Load())

				repaired.Store(true)
				advanceUntil(3*time.Minute, func() bool { return handled.Load() == 10+accepted })
				assert.Equal(t, 10+accepted, handled.Load(), "no accepted message is dropped")
			})
		})
	}
}

// counter returns a kind that counts its one-way messages, and answers strings.
func counter(handled *atomic.Int64) cluster.Kind {
	return cluster.NewKind("sensor", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *wrapperspb.BytesValue:
			handled.Add(1)
		case string:
			ctx.Respond(m)
		}
	}))
}

func TestWindow_DrainsOverASlowLink_Slow(t *testing.T) {
	for _, row := range []struct{ messages, size int }{{2000, 1000}, {2, 2 << 20}} {
		var handled atomic.Int64
		kind := counter(&handled)
		run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
			const rate = 20_000
			client := c.AddClient().Cluster
			c.Network.Shape(testkit.Link{Latency: 20 * time.Millisecond, Rate: rate, Window: 16 << 10}) // heartbeats wait behind that buffer
			for i := range row.messages {
				require.NoError(t, cluster.Send(t.Context(), client, kind.ID(fmt.Sprint(i%10)), wrapperspb.Bytes(make([]byte, row.size))))
			}

			testkit.Advance(time.Duration(row.messages*row.size/rate) * time.Second * 5 / 4) // too little for repeats
			assert.EqualValues(t, row.messages, handled.Load())
			_, err := cluster.Request[string](t.Context(), client, kind.ID("other"), "ping")
			assert.NoError(t, err)
		})
	}
}

func TestWindow_ClosesAConnectionThatConfirmsNothing(t *testing.T) {
	kind := counter(new(atomic.Int64))
	run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
		var batches atomic.Int64
		member := c.Node(0).System().Internal(hooks.Key{})
		member.HandleMissing(oneway.ReceiverID, nil)
		member.HandleMissing(oneway.ReceiverID, func(string, actor.Envelope) bool {
			batches.Add(1)
			return true
		})
		client := c.AddClient()
		require.NoError(t, cluster.Send(t.Context(), client.Cluster, kind.ID("a"), wrapperspb.Bytes(nil)))
		testkit.Advance(55 * time.Second)
		route := testkit.Route{From: "10.0.0.2", To: "10.0.0.1"}
		dials := c.Network.Dials(route)
		assert.EqualValues(t, 1, batches.Load())

		testkit.Advance(10 * time.Second)
		assert.EqualValues(t, 2, batches.Load())
		assert.Greater(t, c.Network.Dials(route), dials)
	})
}

func TestWindow_AdmitsWaitingSendersInOrder(t *testing.T) {
	const senders, size = 50, 200 << 10
	var handled []byte
	kind := cluster.NewKind("sensor", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.BytesValue); ok {
			handled = append(handled, m.GetValue()[0])
		}
	}))
	run(t, 1, []cluster.Kind{kind}, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient().Cluster
		c.Network.Shape(testkit.Link{Latency: 50 * time.Millisecond})
		var all sync.WaitGroup
		var want []byte
		for i := range byte(senders) {
			body := make([]byte, size)
			body[0], want = i, append(want, i)
			all.Go(func() { assert.NoError(t, cluster.Send(t.Context(), client, kind.ID("a"), wrapperspb.Bytes(body))) })
			testkit.Advance(0)
		}
		all.Wait()
		testkit.Advance(5 * time.Second)
		assert.Equal(t, want, handled)
	})
}
