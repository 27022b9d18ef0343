package pubsub_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const scenes = 8

// Members join and leave at random, over slow links and during outages. Every accepted publication arrives once, in order.
func TestPublish_InRandomScenes(t *testing.T) {
	if !soak.Long() {
		t.Skip("it runs several clusters")
	}
	for seed := range uint64(scenes) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			options := []testkit.ClusterOption{hosting}
			if seed&1 != 0 {
				options = append(options, partitioned)
			}
			store := memory.New()
			if seed&2 != 0 {
				options = append(options, testkit.WithKinds(withStore(store)))
			}
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) { playScene(t, c, rand.New(rand.NewPCG(seed, 0)), store) }, options...)
		})
	}
}

func playScene(t *testing.T, c *testkit.Cluster, random *rand.Rand, store *memory.Store) {
	t.Helper()
	var virtual, plain [topics]inbox
	reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		id, _ := cluster.IdentityOf(ctx)
		virtual[id.Identity[0]-'0'].receive(ctx)
	}))
	c.Add(cluster.WithKinds(reader))
	client := c.AddClient()
	for k := range topics {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, fmt.Sprint(k), reader.ID(fmt.Sprint(k))))
		require.NoError(t, pubsub.Subscribe(t.Context(), client.Cluster, fmt.Sprint(k), client.System().Spawn(actor.PropsFromFunc(plain[k].receive))))
	}
	testkit.Advance(2 * time.Second)
	c.Network.Shape(testkit.Link{Latency: []time.Duration{1, 20, 100}[random.IntN(3)] * time.Millisecond})

	var accepted [topics][]any
	var over atomic.Bool
	var publishers sync.WaitGroup
	for k := range topics {
		publishers.Go(func() {
			for n := 0; !over.Load(); n++ {
				m := fmt.Sprintf("%04d", n)
				if assert.NoError(t, pubsub.Publish(t.Context(), client.Cluster, fmt.Sprint(k), m)) {
					accepted[k] = append(accepted[k], m)
				}
				<-time.After(200 * time.Millisecond)
			}
		})
	}

	movable := []*testkit.Node{c.Node(0), c.Node(1)}
	var steps []string
	for range 6 {
		switch step := random.IntN(5); {
		case step == 0:
			store.Down(nil)
			steps = append(steps, "outage")
		case step < 3 && len(movable) > 0:
			i := random.IntN(len(movable))
			assert.NoError(t, movable[i].Leave(t.Context()))
			movable, steps = slices.Delete(movable, i, i+1), append(steps, "leave")
		default:
			movable, steps = append(movable, c.Add()), append(steps, "join")
		}
		testkit.Advance(time.Duration(random.IntN(1500)) * time.Millisecond)
	}
	over.Store(true)
	publishers.Wait()
	store.Up()
	testkit.Advance(15 * time.Second)

	for k := range topics {
		assert.Equal(t, fmt.Sprint(accepted[k]), fmt.Sprint(virtual[k].take()), "the virtual actor, after %s", strings.Join(steps, ", "))
		assert.Equal(t, fmt.Sprint(accepted[k]), fmt.Sprint(plain[k].take()), "the plain actor, after %s", strings.Join(steps, ", "))
	}
	assert.Zero(t, missed(c))
}
