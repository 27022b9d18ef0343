package pubsub_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// legacyTopic imitates the topic of an older member that does not support relays.
func legacyTopic() actor.Actor {
	nodes := make(map[string]*clusterpb.Subscriptions)
	return receiver(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *clusterpb.Subscriptions:
			if nodes[m.GetNode()].GetVersion() <= m.GetVersion() {
				nodes[m.GetNode()] = m
			}
			ctx.Respond(&clusterpb.Subscriptions{})
		case *clusterpb.Publication:
			message, err := cluster.FromContext(ctx).Remote().Types().Decode(m.GetType(), m.GetPayload())
			told := make(map[string]bool)
			for _, n := range nodes {
				for _, to := range n.GetSubscribers() {
					if pid := actor.NewPID(to.GetAddress(), string(to.GetId())); !told[pid.String()] {
						told[pid.String()] = true
						ctx.Send(pid, message)
					}
				}
			}
			ctx.Respond(cmp.Or[any](err, &clusterpb.Publication{}))
		}
	})
}

type receiver func(ctx actor.Context)

func (r receiver) Receive(ctx actor.Context) { r(ctx) }

// When an older member hosts the topic, an actor subscribed on several nodes still
// receives each message once, and a published poison pill does not stop a node's relay.
func TestSubscribe_TopicOnOlderMember(t *testing.T) {
	kinds := func(node int, c *cluster.Config) *cluster.Config {
		if node < 3 {
			return c.With(cluster.WithKinds(cluster.NewKind(pubsub.Kind().Name, actor.PropsFromProducer(legacyTopic))))
		}
		return c.With(cluster.WithKinds(pubsub.Kind()))
	}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		own, _ := subscribe(t, c.Node(0), "news")
		both, pid := subscribe(t, c.Node(0), "news")
		pid = actor.NewPID(c.Node(0).System().Address(), pid.ID)
		if err := pubsub.Subscribe(t.Context(), c.Node(1).Cluster, "news", pid); err != nil {
			t.Fatal(err)
		}
		publish(t, c.Node(1), "news", "1")
		own.expect(t, "1")
		both.expect(t, "1")
		publish(t, c.Node(1), "news", &actor.PoisonPill{})
		testkit.Advance(time.Second)
		one, _ := subscribe(t, c.Node(0), "news")
		other, gone := subscribe(t, c.Node(0), "news")
		if err := pubsub.Unsubscribe(t.Context(), c.Node(0).Cluster, "news", gone); err != nil {
			t.Fatal(err)
		}
		publish(t, c.Node(1), "news", "2")
		one.expect(t, "2")
		other.expect(t)

		c.Add() // move the topic toward a current member
		for _, k := range []int{2, 1} {
			c.Leave(k)
		}
		client := c.AddClient()
		third, _ := subscribe(t, client, "news")
		for range 2 {
			testkit.Advance(10 * time.Second)
			publish(t, client, "news", "3")
			one.expect(t, "3")
			third.expect(t, "3")
		}
		other.expect(t)
	}, testkit.WithConfig(kinds))
}

// A topic on a member with an older version of a message type must not drop the
// fields that it does not know.
func TestPublish_PreservesFieldsUnknownToTheTopic(t *testing.T) {
	older := func() any {
		type Price struct{ Cents int }
		return Price{}
	}()
	type Price struct {
		Cents    int
		Currency string
	}
	i := new(inbox)
	props := actor.PropsFromFunc(func(ctx actor.Context) {
		if p, ok := ctx.Message().(Price); ok {
			i.receive(ctx.WithMessage(p.Currency))
		}
	})
	reader := cluster.NewKind("reader", props)
	versions := func(node int, c *cluster.Config) *cluster.Config {
		kind, price := reader, any(Price{})
		if node == 0 {
			kind, price = pubsub.Kind(), older
		}
		c = c.With(cluster.WithKinds(kind))
		c.Remote = c.Remote.With(remote.WithTypes(price))
		return c
	}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		node, other := c.Node(1), c.Node(2).System()
		require.NoError(t, pubsub.Subscribe(t.Context(), node.Cluster, "prices", node.System().Spawn(props)))
		require.NoError(t, pubsub.Subscribe(t.Context(), node.Cluster, "prices", actor.NewPID(other.Address(), other.Spawn(props).ID)))
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node.Cluster, "prices", reader.ID("1")))
		publish(t, node, "prices", Price{Cents: 5, Currency: "EUR"})
		i.expect(t, "EUR", "EUR", "EUR")
	}, testkit.WithConfig(versions))
}
