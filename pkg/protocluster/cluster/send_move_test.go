package cluster_test

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestSend_SurvivesTheLeaveOfAHostThatIsCutOff(t *testing.T) {
	for name, isClient := range map[string]bool{"client": true, "member": false} {
		t.Run(name, func(t *testing.T) {
			s := new(sinks)
			s.run(t, 3, 0, func(t *testing.T, c *testkit.Cluster) {
				from, id := 0, sinkOn(c, 1)
				if isClient {
					c.AddClient()
					from = 3
				}
				sender := s.watch(c.Node(from))
				sendNumbers(t, sender, id, 0, 1, time.Second)
				c.Network.Shape(testkit.Link{Latency: 25 * time.Millisecond})
				sendNumbers(t, sender, id, 1, 20, 10*time.Millisecond) // some are on their way, and so are some confirmations

				c.Partition(from, 1) // for good
				sendNumbers(t, sender, id, 20, 30, 10*time.Millisecond)
				c.Leave(1)
				sendNumbers(t, sender, id, 30, 40, 0)

				testkit.Advance(20 * time.Second)
				assert.Equal(t, upTo(40), s.of(id))
				assert.Zero(t, sender.Stats().UnknownSends)
				assert.Empty(t, s.deadLetters())
			})
		})
	}
}

func TestLeave_DoesNotWaitForADeadSender(t *testing.T) {
	s := new(sinks)
	s.run(t, 2, 0, func(t *testing.T, c *testkit.Cluster) {
		sendNumbers(t, c.AddClient(), sinkOn(c, 1), 0, 3, time.Millisecond)
		c.Kill(2)

		began := time.Now()
		require.NoError(t, c.Node(1).Leave(t.Context()))
		assert.Less(t, time.Since(began), time.Second)
	})
}

func TestSend_SurvivesAPartitionOfManyMinutes_Slow(t *testing.T) {
	if !soak.Long() {
		t.Skip("it simulates 12 minutes")
	}
	s := new(sinks)
	s.run(t, 1, 0, func(t *testing.T, c *testkit.Cluster) {
		client := c.AddClient()
		sendNumbers(t, client, sink(0), 0, 5, 10*time.Millisecond)
		c.Partition(0, 1)
		sendNumbers(t, client, sink(0), 5, 10, 10*time.Millisecond)

		testkit.Advance(12 * time.Minute)
		sendNumbers(t, c.AddClient(), sink(1), 0, 1, time.Second) // a new session makes the host look for old ones
		c.Network.Reset("10.0.0.1", "10.0.0.2")
		c.Heal(0, 1)

		testkit.Advance(time.Minute)
		assert.Equal(t, upTo(10), s.of(sink(0)))
	})
}

// Member 0 reaches no other member that could have a receipt.
func TestSend_GivesUpOnTheReceiptOfADeadHost(t *testing.T) {
	s := &sinks{handled: make(map[cluster.Identity][]int)}
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		kind := cluster.WithKinds(cluster.NewKind("sink", actor.PropsFromFunc(s.receive)))
		sender := c.Add(kind)
		c.Add(kind)
		c.Add()
		id := sinkOn(c, 1)
		sendNumbers(t, sender, id, 0, 1, time.Second)
		c.Partition(0, 2)
		c.Crash(1)
		sendNumbers(t, sender, id, 1, 2, time.Minute)

		_, err := cluster.Request[int](t.Context(), sender.Cluster, id, true)
		require.NoError(t, err)
		assert.EqualValues(t, 1, sender.Stats().UnknownSends)
		c.Network.HealAll()
	})
}

// A member joins and leaves at once. The starts take long, or fail, until a different moment of that for each grain.
func TestSend_KeepsOrderThroughAMoveThereAndBack(t *testing.T) {
	const grains, messages, latency = 60, 25, 5 * time.Millisecond
	for name, fails := range map[string]bool{"slow starts": false, "failing starts": true} {
		t.Run(name, func(t *testing.T) {
			s := &sinks{handled: make(map[cluster.Identity][]int)}
			ready := make(map[cluster.Identity]chan struct{})
			kind := cluster.NewKind("sink", actor.PropsFromFunc(func(ctx actor.Context) {
				if id, _ := cluster.IdentityOf(ctx); !fails {
					<-ready[id]
				} else if _, starting := ctx.Message().(*actor.Started); starting && !isClosed(ready[id]) {
					ctx.Respond(errors.New("not yet"))
					ctx.Stop(ctx.Self())
				}
				s.receive(ctx)
			}))

			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				for i := range grains {
					ready[sink(i)] = make(chan struct{})
				}
				client := c.AddClient()
				testkit.Advance(2 * time.Second)
				c.Network.Shape(testkit.Link{Latency: latency})
				var senders sync.WaitGroup
				for i := range grains {
					senders.Go(func() {
						<-time.After(time.Duration(i%25) * 2 * time.Millisecond)
						sendNumbers(t, client, sink(i), 0, messages, 50*time.Millisecond)
					})
				}

				testkit.Advance(500 * time.Millisecond)
				visitor := c.Add()
				for i := range grains {
					time.AfterFunc(time.Duration(i)*latency*2/3, func() { close(ready[sink(i)]) })
				}
				if fails { // until it has taken the messages
					testkit.Advance(60 * time.Millisecond)
				}
				require.NoError(t, visitor.Leave(t.Context()))
				senders.Wait()
				testkit.Advance(8 * time.Second)
				for i := range grains {
					assert.Equal(t, upTo(messages), s.of(sink(i)), "sink %d", i)
				}
			}, testkit.WithLookup(partition.New()), testkit.WithKinds(kind))
		})
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// A movingSender is a grain on member 1 that tells a sink on member 0 consecutive numbers. Member 2 makes the calls.
type movingSender struct {
	sinks
	eventual, publishes bool

	next atomic.Int64
	kind cluster.Kind
}

// receive tells the sink as many numbers as the message says, and replies with the address of its member.
func (m *movingSender) receive(ctx actor.Context) {
	count, ok := ctx.Message().(int)
	if !ok {
		return
	}
	for range count {
		if err := m.tell(ctx, int(m.next.Add(1)-1)); err != nil {
			ctx.Respond(err)
			return
		}
	}
	ctx.Respond(ctx.System().Address())
}

func (m *movingSender) tell(ctx actor.Context, n int) error {
	if m.publishes {
		return pubsub.Publish(ctx, cluster.FromContext(ctx), "numbers", n)
	}
	return cluster.Send(ctx, cluster.FromContext(ctx), sink(0), n)
}

func (m *movingSender) run(t *testing.T, f func(t *testing.T, c *testkit.Cluster)) {
	t.Helper()
	m.handled = make(map[cluster.Identity][]int)
	var lookup cluster.IdentityLookup = partition.New()
	m.kind = cluster.NewKind("sender", actor.PropsFromFunc(m.receive), state.Durable(memory.New(), state.Type[struct{ N int }]{}))
	if m.eventual {
		lookup, m.kind = disthash.New(), cluster.NewKind("sender", actor.PropsFromFunc(m.receive))
	}

	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		c.Add(cluster.WithKinds(cluster.NewKind("sink", actor.PropsFromFunc(m.sinks.receive, actor.WithMailboxLimit(8))), pubsub.Kind()))
		c.Add(cluster.WithKinds(m.kind))
		c.Add()
		c.AwaitMembers(3)
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), c.Node(2).Cluster, "numbers", sink(0)))
		m.ask(t, c, 1)
		testkit.Advance(2 * time.Second)
		f(t, c)
	}, testkit.WithLookup(lookup))
}

// ask makes the sender tell the sink count numbers, and returns the address of its member.
func (m *movingSender) ask(t *testing.T, c *testkit.Cluster, count int) any {
	t.Helper()
	return ask(t, c.Node(2), m.kind.ID("ada"), count)
}

// move adds a member that outweighs member 1. It returns how long the sender has taken to tell one more number from there.
func (m *movingSender) move(t *testing.T, c *testkit.Cluster) time.Duration {
	t.Helper()
	began := time.Now()
	heir := c.Add(cluster.WithKinds(m.kind), cluster.WithWeight(1000))
	testkit.Advance(200 * time.Millisecond)
	require.Equal(t, heir.System().Address(), m.ask(t, c, 1))
	return time.Since(began)
}

func TestSend_KeepsOrderThroughAMoveOfItsSender(t *testing.T) {
	for _, row := range []struct {
		name                      string
		eventual, publishes, full bool
	}{
		{name: "strict"},
		{name: "eventual", eventual: true},
		{name: "publications", publishes: true},
		{name: "full receiver", full: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := &movingSender{eventual: row.eventual, publishes: row.publishes}
			if row.full {
				m.workTime = 50 * time.Millisecond
			}
			m.run(t, func(t *testing.T, c *testkit.Cluster) {
				if !row.full {
					c.Partition(0, 1)
					time.AfterFunc(2*time.Second, func() { c.Heal(0, 1) })
				}
				m.ask(t, c, 20)
				m.move(t, c)

				testkit.Advance(5 * time.Second)
				assert.Equal(t, upTo(22), m.of(sink(0)))
			})
		})
	}
}

func TestSend_FullReceiverDelaysTheMoveOfItsSenderOnlyBriefly(t *testing.T) {
	for name, eventual := range map[string]bool{"strict": false, "eventual": true} {
		t.Run(name, func(t *testing.T) {
			m := &movingSender{eventual: eventual}
			m.run(t, func(t *testing.T, c *testkit.Cluster) {
				require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, sink(0), int64(10*time.Second)))
				m.ask(t, c, 20)
				assert.Less(t, m.move(t, c), 4*time.Second)

				testkit.Advance(15 * time.Second)
				assert.ElementsMatch(t, upTo(22), m.of(sink(0)))
			})
		})
	}
}
