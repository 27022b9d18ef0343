package pubsub_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// inbox is an actor that records the strings it receives.
type inbox struct {
	mu  sync.Mutex
	got []any
}

func (i *inbox) receive(ctx actor.Context) {
	if m, ok := ctx.Message().(string); ok {
		i.mu.Lock()
		defer i.mu.Unlock()
		i.got = append(i.got, m)
	}
}

// take waits briefly, then returns and clears the recorded messages.
func (i *inbox) take() []any {
	testkit.Advance(100 * time.Millisecond)
	i.mu.Lock()
	defer i.mu.Unlock()
	got := i.got
	i.got = nil
	return got
}

func (i *inbox) expect(t testing.TB, want ...any) {
	t.Helper()
	if got := i.take(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func subscribe(t testing.TB, n *testkit.Node, topic string) (*inbox, *actor.PID) {
	t.Helper()
	i := new(inbox)
	pid := n.System().Spawn(actor.PropsFromFunc(i.receive))
	if err := pubsub.Subscribe(t.Context(), n.Cluster, topic, pid); err != nil {
		t.Fatalf("Subscribe: %v", err)
	}
	return i, pid
}

func publish(t testing.TB, n *testkit.Node, topic string, message any) {
	t.Helper()
	if err := pubsub.Publish(t.Context(), n.Cluster, topic, message); err != nil {
		t.Fatalf("Publish: %v", err)
	}
}

var hosting = testkit.WithKinds(pubsub.Kind())

func TestPublish_ReachesEverySubscriberOnceInOrder(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		publish(t, client, "news", "to nobody")
		var all []*inbox
		for _, n := range c.Nodes() {
			i, _ := subscribe(t, n, "news")
			all = append(all, i)
		}
		other, _ := subscribe(t, c.Node(0), "sports")
		var want []any
		for k := range 20 {
			publish(t, c.Node(1), "news", fmt.Sprint("story ", k))
			want = append(want, fmt.Sprint("story ", k))
		}
		for _, i := range all {
			i.expect(t, want...)
		}
		other.expect(t)
		publish(t, client, "sports", "goal")
		other.expect(t, "goal")
	}, hosting)
}

func TestSubscribe_EndsWithItsActorOrUnsubscribe(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		one, pid := subscribe(t, c.Node(0), "news")
		other, doomed := subscribe(t, c.Node(1), "news")
		if err := pubsub.Subscribe(t.Context(), c.Node(0).Cluster, "news", pid); err != nil {
			t.Error(err)
		}
		publish(t, c.Node(0), "news", "1")
		one.expect(t, "1")
		other.expect(t, "1")
		if err := pubsub.Unsubscribe(t.Context(), c.Node(0).Cluster, "news", pid); err != nil {
			t.Error(err)
		}
		letters := 0
		for _, n := range c.Nodes() {
			n.System().Events().Subscribe(func(event any) {
				if _, ok := event.(*actor.DeadLetter); ok {
					letters++
				}
			})
		}
		if err := c.Node(1).System().StopAndWait(t.Context(), doomed); err != nil {
			t.Error(err)
		}
		testkit.Advance(time.Second)
		publish(t, c.Node(0), "news", "2")
		one.expect(t)
		other.expect(t)
		testkit.Advance(time.Minute)
		publish(t, c.Node(0), "news", "3")
		one.expect(t)
		if letters != 0 {
			t.Errorf("got %d dead letters for a stopped subscriber, want none", letters)
		}
	}, hosting)
}

// An actor can be subscribed from any node, or from several.
func TestSubscribe_OnAnotherNode(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		both, _ := subscribe(t, c.Node(0), "news")
		other := new(inbox)
		pid := c.Node(0).System().Spawn(actor.PropsFromFunc(other.receive))
		pid = actor.NewPID(c.Node(0).System().Address(), pid.ID)
		for range 2 {
			for _, n := range c.Nodes()[1:] {
				if err := pubsub.Subscribe(t.Context(), n.Cluster, "news", pid); err != nil {
					t.Fatal(err)
				}
			}
			publish(t, c.Node(1), "news", "1")
			both.expect(t, "1")
			other.expect(t, "1")
			// also subscribe it on its own node
			if err := pubsub.Subscribe(t.Context(), c.Node(0).Cluster, "news", pid); err != nil {
				t.Fatal(err)
			}
		}
	}, hosting)
}

// A member that has given up on a client ends the client's watches. That must not end a subscription, whichever node made it.
func TestSubscribe_SurvivesBeingDropped(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		member, client := c.Node(0), c.AddClient()
		onClient, pid := subscribe(t, client, "news")
		member.System().Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				ctx.Watch(actor.NewPID(client.System().Address(), pid.ID))
			}
		}))
		onMember := new(inbox)
		other := actor.NewPID(member.System().Address(), member.System().Spawn(actor.PropsFromFunc(onMember.receive)).ID)
		if err := pubsub.Subscribe(t.Context(), client.Cluster, "news", other); err != nil {
			t.Fatal(err)
		}
		testkit.Advance(time.Second)
		c.Network.Cut(testkit.Route{From: "10.0.0.2", To: "10.0.0.1"})
		testkit.Advance(10 * time.Second)
		c.Network.HealAll()
		testkit.Advance(30 * time.Second)
		publish(t, member, "news", "1")
		onClient.expect(t, "1")
		onMember.expect(t, "1")

		var letters atomic.Int32
		member.System().Events().Subscribe(func(event any) {
			if _, ok := event.(*actor.DeadLetter); ok {
				letters.Add(1)
			}
		})
		member.System().Stop(other)
		testkit.Advance(time.Second)
		publish(t, member, "news", "2")
		if onClient.expect(t, "2"); letters.Load() > 0 {
			t.Error("the subscription has outlived its actor")
		}
	}, hosting)
}

// When Publish returns, subscribers on the topic's own node already have the message, so
// it is ahead of a later poison pill.
func TestPublish_ThenStop(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		var inboxes []*inbox
		var pids []*actor.PID
		for range 5000 {
			in, pid := subscribe(t, c.Node(0), "news")
			inboxes, pids = append(inboxes, in), append(pids, pid)
		}
		publish(t, c.Node(0), "news", "1")
		for _, pid := range pids {
			c.Node(0).System().Poison(pid)
		}
		testkit.Advance(time.Second)
		for i, in := range inboxes {
			if len(in.got) != 1 {
				t.Errorf("subscriber %d has %d messages, want 1", i, len(in.got))
			}
		}
	}, hosting)
}

// Publishing a message that stops actors stops only the subscribers. Later subscribers
// still receive messages.
func TestPublish_StopMessages(t *testing.T) {
	for _, end := range []any{&actor.PoisonPill{}, &actor.Stop{}} {
		t.Run(fmt.Sprintf("%T", end), func(t *testing.T) {
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				nodes := []*testkit.Node{c.Node(0), c.Node(1), c.AddClient()}
				var before, after []*inbox
				for _, n := range nodes {
					i, _ := subscribe(t, n, "news")
					before = append(before, i)
				}
				publish(t, nodes[0], "news", end)
				testkit.Advance(time.Second)
				for _, n := range nodes {
					i, _ := subscribe(t, n, "news")
					after = append(after, i)
				}
				publish(t, nodes[0], "news", "1")
				for k := range nodes {
					after[k].expect(t, "1")
					if _, poison := end.(*actor.PoisonPill); poison {
						before[k].expect(t)
					}
				}
			}, hosting)
		})
	}
}

// A client that may not stop a member's actors cannot do so through a topic either.
func TestPublish_StopMessagesFromClient(t *testing.T) {
	for _, may := range []bool{false, true} {
		testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
			in, _ := subscribe(t, c.Node(0), "news")
			err := pubsub.Publish(t.Context(), c.AddClient().Cluster, "news", &actor.PoisonPill{})
			if errors.Is(err, remote.ErrForbidden) == may {
				t.Errorf("with ClientsMayStop = %v, Publish = %v", may, err)
			}
			publish(t, c.Node(0), "news", "1")
			if got := len(in.take()) == 0; got != may {
				t.Errorf("subscriber stopped = %v, want %v", got, may)
			}
		}, hosting, testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			c = c.With()
			c.Remote = c.Remote.With()
			c.Remote.ClientsMayStop = may
			return c
		}))
	}
}

// A subscription keeps being renewed while others are constantly added and removed.
func TestSubscribe_SurvivesChurn(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		one, _ := subscribe(t, c.Node(0), "news")
		for range 60 {
			_, pid := subscribe(t, c.Node(0), "sports")
			testkit.Advance(time.Second)
			c.Node(0).System().Stop(pid)
		}
		publish(t, c.Node(1), "news", "1")
		one.expect(t, "1")
	}, hosting)
}

// A subscriber whose identity does not fit in a message is rejected without affecting
// others.
func TestSubscribe_IdentityTooLong(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		long := cluster.Identity{Kind: "reader", Identity: strings.Repeat("x", 5<<20)}
		if err := pubsub.SubscribeIdentity(t.Context(), client.Cluster, "news", long); !errors.Is(err, remote.ErrTooLarge) {
			t.Errorf("SubscribeIdentity = %.1000v, want %v", err, remote.ErrTooLarge)
		}
		other, _ := subscribe(t, client, "news")
		publish(t, client, "news", "1")
		other.expect(t, "1")
	}, hosting)
}

// When a topic's host crashes or leaves, the new host gets the subscriptions as soon as
// the other nodes see the change.
func TestTopic_FailsOver(t *testing.T) {
	for name, end := range map[string]func(*testkit.Cluster, int){
		"leave": (*testkit.Cluster).Leave, "crash": (*testkit.Cluster).Crash, "kill": (*testkit.Cluster).Kill,
	} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				topic := ""
				for i := 0; topic == ""; i++ {
					id := cluster.Identity{Kind: pubsub.Kind().Name, Identity: fmt.Sprint("topic-", i)}
					if c.NodeOf(c.Node(0), id) == 2 {
						topic = id.Identity
					}
				}
				client := c.AddClient()
				one, _ := subscribe(t, c.Node(0), topic)
				other, _ := subscribe(t, c.Node(1), topic)
				third, _ := subscribe(t, client, topic)
				publish(t, c.Node(0), topic, "before")
				one.expect(t, "before")
				other.expect(t, "before")
				third.expect(t, "before")
				end(c, 2)
				c.AwaitMembers(2)
				testkit.Advance(time.Second)
				publish(t, c.Node(1), topic, "after")
				one.expect(t, "after")
				other.expect(t, "after")
				third.expect(t, "after")
				testkit.Advance(time.Minute)
				publish(t, c.Node(1), topic, "later")
				one.expect(t, "later")
				third.expect(t, "later")
			}, hosting)
		})
	}
}

// Subscribe succeeds even if the topic's host is killed during the call.
func TestSubscribe_WhileTheHostIsKilled(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		publish(t, client, "news", "to nobody")
		host := c.NodeOf(client, cluster.Identity{Kind: pubsub.Kind().Name, Identity: "news"})
		c.Network.Shape(testkit.Link{Latency: 100 * time.Millisecond})
		in := new(inbox)
		pid := client.System().Spawn(actor.PropsFromFunc(in.receive))
		var subscribing sync.WaitGroup
		subscribing.Go(func() {
			if err := pubsub.Subscribe(t.Context(), client.Cluster, "news", pid); err != nil {
				t.Error(err)
			}
		})
		testkit.Advance(50 * time.Millisecond) // the subscription is in flight
		c.Kill(host)
		subscribing.Wait()
		c.Network.Shape(testkit.Link{})
		publish(t, client, "news", "1")
		in.expect(t, "1")
	}, hosting)
}

// A client's actor cannot be subscribed from another client, which has no connection to
// it.
func TestSubscribe_ActorOfAnotherClient(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		one, other := c.AddClient(), c.AddClient()
		pid := actor.NewPID(one.System().Address(), one.System().Spawn(actor.PropsFromFunc(new(inbox).receive)).ID)
		err := pubsub.Subscribe(t.Context(), other.Cluster, "news", pid)
		if err == nil || !strings.Contains(err.Error(), "its own node") {
			t.Errorf("Subscribe = %v, want an error that suggests the actor's own node", err)
		}
	}, hosting)
}

// The subscriptions of a crashed node expire.
func TestTopic_ExpiresCrashedNodes(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		one, _ := subscribe(t, c.Node(0), "news")
		subscribe(t, c.Node(1), "news")
		c.Crash(1)
		testkit.Advance(30 * time.Second)
		letters := 0
		c.Node(0).System().Events().Subscribe(func(event any) {
			if _, ok := event.(*actor.DeadLetter); ok {
				letters++
			}
		})
		publish(t, c.Node(0), "news", "1")
		one.expect(t, "1")
		if letters != 0 {
			t.Errorf("got %d dead letters for a crashed node, want none", letters)
		}
	}, hosting)
}

// Outside a virtual actor, FromContext returns a nil Cluster, which every function
// rejects.
func TestErrors_NoCluster(t *testing.T) {
	none := cluster.FromContext(t.Context())
	id := cluster.Identity{Kind: "reader", Identity: "1"}
	for name, err := range map[string]error{
		"Publish":             pubsub.Publish(t.Context(), none, "news", "1"),
		"Subscribe":           pubsub.Subscribe(t.Context(), none, "news", actor.NewPID("", "somebody")),
		"Unsubscribe":         pubsub.Unsubscribe(t.Context(), none, "news", actor.NewPID("", "somebody")),
		"SubscribeIdentity":   pubsub.SubscribeIdentity(t.Context(), none, "news", id),
		"UnsubscribeIdentity": pubsub.UnsubscribeIdentity(t.Context(), none, "news", id),
	} {
		if !errors.Is(err, cluster.ErrNoCluster) {
			t.Errorf("%s = %v, want ErrNoCluster", name, err)
		}
	}
}

func TestErrors(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		pid := actor.NewPID("", "somebody")
		if err := pubsub.Publish(t.Context(), c.Node(0).Cluster, "news", struct{ private int }{}); err == nil {
			t.Error("Publish of an unencodable message succeeded")
		}
		if _, ok := errors.AsType[*cluster.NoHostError](pubsub.Publish(t.Context(), c.Node(0).Cluster, "news", "1")); !ok {
			t.Error("Publish without a topic host did not return a NoHostError")
		}
		if err := pubsub.Subscribe(t.Context(), c.Node(0).Cluster, "news", pid); err == nil {
			t.Error("Subscribe without a topic host succeeded")
		}
		if err := pubsub.Subscribe(t.Context(), c.Node(0).Cluster, "", pid); err == nil {
			t.Error("Subscribe with an empty topic name succeeded")
		}
		if err := pubsub.SubscribeIdentity(t.Context(), c.Node(0).Cluster, "news", cluster.Identity{}); err == nil {
			t.Error("SubscribeIdentity with an empty identity succeeded")
		}
		n := c.New()
		if err := pubsub.Publish(t.Context(), n.Cluster, "news", "1"); !errors.Is(err, cluster.ErrNotJoined) {
			t.Errorf("Publish before Join = %v, want ErrNotJoined", err)
		}
		if err := pubsub.Subscribe(t.Context(), n.Cluster, "news", pid); !errors.Is(err, cluster.ErrNotJoined) {
			t.Errorf("Subscribe before Join = %v, want ErrNotJoined", err)
		}
	})
}

// No published message is lost during a rolling restart.
func TestTopic_RollingRestart_Slow(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		c.Network.Shape(testkit.Link{Latency: time.Millisecond})
		const topics = 20
		var inboxes []*inbox
		for i := range topics {
			in, _ := subscribe(t, client, fmt.Sprint(i))
			inboxes = append(inboxes, in)
		}
		var publishing sync.WaitGroup
		over := make(chan struct{})
		sent := make([]int, topics)
		for i := range topics {
			publishing.Go(func() {
				for {
					select {
					case <-over:
						return
					case <-time.After(time.Millisecond):
						publish(t, client, fmt.Sprint(i), "m")
						sent[i]++
					}
				}
			})
		}
		for i := range 3 {
			c.Leave(i)
			c.Add()
			testkit.Advance(2 * time.Second)
		}
		close(over)
		publishing.Wait()
		for i, in := range inboxes {
			if got := len(in.take()); got != sent[i] {
				t.Errorf("topic %d: received %d of %d messages", i, got, sent[i])
			}
		}
	}, hosting)
}

// A restarted node has a new relay or none yet, while its topics may still list the old
// one.
func TestSubscribe_OnAnotherNodeThatWasRestarted(t *testing.T) {
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		for i := range 10 {
			subscribe(t, c.Node(2), fmt.Sprint("news", i))
		}
		c.Kill(2)
		c.Restart(2)
		c.AwaitMembers(3)
		for i := range 10 {
			topic := fmt.Sprint("news", i)
			var own *inbox
			if i%2 == 0 {
				own, _ = subscribe(t, c.Node(2), topic)
			}
			other := new(inbox)
			pid := c.Node(2).System().Spawn(actor.PropsFromFunc(other.receive))
			pid = actor.NewPID(c.Node(2).System().Address(), pid.ID)
			if err := pubsub.Subscribe(t.Context(), c.Node(0).Cluster, topic, pid); err != nil {
				t.Fatal(err)
			}
			var want []any
			for k := range 5 {
				publish(t, c.Node(1), topic, fmt.Sprint(k))
				want = append(want, fmt.Sprint(k))
			}
			if own != nil {
				own.expect(t, want...)
			}
			other.expect(t, want...)
		}
	}, hosting)
}
