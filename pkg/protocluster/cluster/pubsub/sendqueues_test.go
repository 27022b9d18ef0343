package pubsub_test

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestPublish_FailingSubscriberDoesNotBlockOthers(t *testing.T) {
	healthy, recovered := new(inbox), new(inbox)
	var fixed atomic.Bool
	reader := cluster.NewKind("reader", actor.PropsFromFunc(healthy.receive))
	broken := cluster.NewKind("broken", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok && !fixed.Load() {
			<-time.After(3 * time.Second)
			panic(errors.New("store unavailable"))
		}
		recovered.receive(ctx)
	}))
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0)
		for _, id := range []cluster.Identity{reader.ID("1"), broken.ID("1"), {Kind: "unhosted", Identity: "1"}} {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "news", id))
		}
		testkit.Advance(time.Second)
		var publishers sync.WaitGroup
		var want []any
		for k := range 100 {
			want = append(want, fmt.Sprint(k))
			publishers.Go(func() { assert.NoError(t, pubsub.Publish(t.Context(), node.Cluster, "news", fmt.Sprint(k))) })
			healthy.expect(t, fmt.Sprint(k))
		}
		publishers.Wait()
		testkit.Advance(10 * time.Second)
		fixed.Store(true)
		publish(t, node, "news", "again")
		testkit.Advance(time.Minute)
		recovered.expect(t, append(want, "again")...)
	}, hosting, testkit.WithKinds(reader, broken))
}

func TestPublish_FromStartedOfSubscriber(t *testing.T) {
	i := new(inbox)
	reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			assert.NoError(t, pubsub.Publish(ctx, cluster.FromContext(ctx), "room", "joined"))
		}
		i.receive(ctx)
	}))
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "room", reader.ID("1")))
		testkit.Advance(time.Second)
		began := time.Now()
		publish(t, c.Node(0), "room", "hello")
		assert.Less(t, time.Since(began), 50*time.Millisecond)
		i.expect(t, "hello", "joined")
	}, hosting, testkit.WithKinds(reader))
}

func TestPublish_KeepsOrderAcrossResubscription(t *testing.T) {
	i := new(inbox)
	reader := cluster.NewKind("reader", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			<-time.After(3 * time.Second)
		}
		i.receive(ctx)
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node, id := c.Node(0), reader.ID("1")
		var want []any
		for round := range 2 {
			require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "news", id))
			for k := range 50 {
				want = append(want, fmt.Sprint(round, "-", k))
				publish(t, node, "news", want[len(want)-1])
			}
			require.NoError(t, pubsub.UnsubscribeIdentity(t.Context(), node.Cluster, "news", id))
			publish(t, node, "news", "not subscribed")
		}
		testkit.Advance(3 * time.Second)
		i.expect(t, want...)
	}, hosting, testkit.WithKinds(reader))
}
