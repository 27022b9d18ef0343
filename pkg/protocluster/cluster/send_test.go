package cluster_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// sinks records the numbers that the grains of its kind handle. A grain answers a bool with how many it has handled, and waits
// for as long as a time.Duration says, if that is sent as an int64.
type sinks struct {
	startTime, workTime time.Duration
	starts              atomic.Int32

	mu      sync.Mutex
	handled map[cluster.Identity][]int
	dead    []*actor.DeadLetter
}

func (s *sinks) receive(ctx actor.Context) {
	id, _ := cluster.IdentityOf(ctx)
	switch m := ctx.Message().(type) {
	case *actor.Started:
		s.starts.Add(1)
		<-time.After(s.startTime)
	case int64:
		<-time.After(time.Duration(m))
	case bool:
		ctx.Respond(len(s.of(id)))
	case int:
		<-time.After(s.workTime)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.handled[id] = append(s.handled[id], m)
	}
}

func (s *sinks) of(id cluster.Identity) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.handled[id]
}

// watch records the dead letters of n that are meant for virtual actors.
func (s *sinks) watch(n *testkit.Node) *testkit.Node {
	n.System().Events().Subscribe(func(event any) {
		if letter, ok := event.(*actor.DeadLetter); ok && strings.HasPrefix(letter.To.ID, "grain/") {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.dead = append(s.dead, letter)
		}
	})
	return n
}

func (s *sinks) deadLetters() []*actor.DeadLetter {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dead
}

// run runs f with the given number of members, which host a strict kind of sinks with the given mailbox limit, unless that is zero.
func (s *sinks) run(t *testing.T, members, mailboxLimit int, f func(t *testing.T, c *testkit.Cluster)) {
	t.Helper()
	s.handled = make(map[cluster.Identity][]int)
	props := actor.PropsFromFunc(s.receive)
	if mailboxLimit > 0 {
		props = props.With(actor.WithMailboxLimit(mailboxLimit))
	}
	testkit.Run(t, members, f, testkit.WithLookup(partition.New()), testkit.WithKinds(cluster.NewKind("sink", props)))
}

func sink(i int) cluster.Identity { return cluster.Identity{Kind: "sink", Identity: fmt.Sprint(i)} }

// sinkOn returns an active sink on the given member.
func sinkOn(c *testkit.Cluster, member int) cluster.Identity {
	for i := 0; ; i++ {
		if c.NodeOf(c.Node(0), sink(i)) == member {
			return sink(i)
		}
	}
}

func upTo(n int) (all []int) {
	for i := range n {
		all = append(all, i)
	}
	return all
}

// sendNumbers sends the numbers from first up to end, with a pause after each.
func sendNumbers(t *testing.T, n *testkit.Node, id cluster.Identity, first, end int, pause time.Duration) {
	t.Helper()
	for i := first; i < end; i++ {
		require.NoError(t, cluster.Send(t.Context(), n.Cluster, id, i))
		<-time.After(pause)
	}
}

func TestSend_SurvivesABrokenConnection(t *testing.T) {
	for name, outage := range map[string]time.Duration{"reset": 0, "partition": 8 * time.Second} {
		t.Run(name, func(t *testing.T) {
			s := new(sinks)
			s.run(t, 3, 0, func(t *testing.T, c *testkit.Cluster) {
				sender, id := s.watch(c.Node(0)), sinkOn(c, 1)
				c.Network.Shape(testkit.Link{Latency: 25 * time.Millisecond})
				sendNumbers(t, sender, id, 0, 20, 10*time.Millisecond) // some are on their way, and so are some confirmations

				c.Partition(0, 1)
				sendNumbers(t, sender, id, 20, 40, outage/20)
				c.Network.Reset("10.0.0.1", "10.0.0.2")
				c.Heal(0, 1)
				sendNumbers(t, sender, id, 40, 50, 0)

				handled, err := cluster.Request[int](t.Context(), sender.Cluster, id, true)
				require.NoError(t, err)
				assert.Equal(t, 50, handled, "a request must not overtake earlier messages")
				assert.Equal(t, upTo(50), s.of(id))
				assert.Empty(t, s.deadLetters())
				assert.Zero(t, sender.Stats().UnknownSends)
			})
		})
	}
}

func TestSend_BlocksOnlyForAFullGrain(t *testing.T) {
	s := new(sinks)
	s.run(t, 1, 3, func(t *testing.T, c *testkit.Cluster) {
		client, full, other := s.watch(c.AddClient()), sinkOn(c, 0), sink(1)
		require.NoError(t, cluster.Send(t.Context(), client.Cluster, full, int64(3*time.Second)))
		testkit.Advance(time.Millisecond)
		sendNumbers(t, client, full, 0, 4, time.Millisecond) // the host refuses the last one

		began := time.Now()
		const wait = false
		err := client.Internal(hooks.Key{}).Multicast(t.Context(), -1).SendTo(t.Context(), full, wait)
		require.ErrorIs(t, err, actor.ErrOverloaded)
		sendNumbers(t, client, other, 0, 2, 0)
		require.NoError(t, client.Internal(hooks.Key{}).AwaitSends(t.Context(), other))
		assert.Zero(t, time.Since(began))

		err = cluster.Send(within(t, time.Second), client.Cluster, full, -1)
		require.ErrorIs(t, err, actor.ErrOverloaded)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		_, err = cluster.Request[int](within(t, time.Second), client.Cluster, full, true)
		require.ErrorIs(t, err, actor.ErrNotDelivered)

		sendNumbers(t, client, full, 4, 20, 0)
		testkit.Advance(2 * time.Second)
		assert.Equal(t, upTo(20), s.of(full))
		assert.Equal(t, upTo(2), s.of(other))
		assert.Empty(t, s.deadLetters())
	})
}

func TestSend_DoesNotWaitForAStart(t *testing.T) {
	s := &sinks{startTime: 100 * time.Millisecond}
	s.run(t, 2, 0, func(t *testing.T, c *testkit.Cluster) {
		began := time.Now()
		for i := range 20 {
			sendNumbers(t, c.Node(0), sink(i), 0, 2, 0)
		}
		assert.Zero(t, time.Since(began))

		testkit.Advance(5 * s.startTime)
		for i := range 20 {
			assert.Equal(t, upTo(2), s.of(sink(i)))
		}
	})
}

func TestSend_DoesNotRepeatWhatADeadHostMayHaveTaken(t *testing.T) {
	s := new(sinks)
	s.run(t, 3, 0, func(t *testing.T, c *testkit.Cluster) {
		sender, id := s.watch(c.Node(0)), sinkOn(c, 1)
		sendNumbers(t, sender, id, 0, 1, time.Millisecond)
		c.Network.Shape(testkit.Link{Latency: 10 * time.Millisecond})
		sendNumbers(t, sender, id, 1, 2, 15*time.Millisecond)
		c.Network.Reset("10.0.0.1", "10.0.0.2") // it is handled, but not confirmed

		c.Kill(1)
		testkit.Advance(100 * time.Millisecond)
		sendNumbers(t, sender, id, 2, 5, time.Millisecond) // they never leave the sender
		require.NoError(t, sender.Internal(hooks.Key{}).AwaitSends(t.Context(), id))

		testkit.Advance(time.Second)
		assert.Equal(t, upTo(5), s.of(id))
		assert.EqualValues(t, 1, sender.Stats().UnknownSends)
		assert.Empty(t, s.deadLetters())
	})
}

func TestSend_ShutdownWaitsForConfirmations(t *testing.T) {
	for name, shutDown := range map[string]func(*testkit.Node, context.Context) error{
		"Leave": func(n *testkit.Node, ctx context.Context) error { return n.Leave(ctx) },
		"Close": func(n *testkit.Node, _ context.Context) error { return n.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			s := new(sinks)
			s.run(t, 1, 3, func(t *testing.T, c *testkit.Cluster) {
				c.NodeOf(c.Node(0), sink(0)) // the member has its lease
				patient, hasty := c.AddClient(), s.watch(c.AddClient())
				c.Network.Shape(testkit.Link{Latency: 50 * time.Millisecond})
				sendNumbers(t, patient, sink(0), 0, 3, 0)
				require.NoError(t, shutDown(patient, t.Context()))
				assert.Equal(t, upTo(3), s.of(sink(0)))

				require.NoError(t, cluster.Send(t.Context(), hasty.Cluster, sink(0), int64(5*time.Second)))
				testkit.Advance(time.Second)
				sendNumbers(t, hasty, sink(0), 3, 8, 0)
				require.ErrorContains(t, shutDown(hasty, within(t, time.Second)), "2 one-way messages")
				assert.Equal(t, 2, len(s.deadLetters())+int(hasty.Stats().UnknownSends))
			})
		})
	}
}

func TestSend_RejectsOnlyTheMessageThatTheHostCannotRead(t *testing.T) {
	type unknownThere struct{ N int }
	s := new(sinks)
	s.run(t, 1, 0, func(t *testing.T, c *testkit.Cluster) {
		client := s.watch(c.AddClient(func(c *cluster.Config) {
			c.Remote = c.Remote.With(remote.WithTypes(unknownThere{}), remote.WithMaxMessageBytes(8<<20))
		}))
		for _, m := range []any{0, unknownThere{}, 1, make([]byte, 4<<20), 2, &actor.PoisonPill{}, 3} {
			require.NoError(t, cluster.Send(t.Context(), client.Cluster, sink(0), m))
		}
		require.ErrorIs(t, cluster.Send(t.Context(), client.Cluster, sink(0), struct{}{}), remote.ErrUnknownType)

		testkit.Advance(time.Second)
		assert.Equal(t, upTo(4), s.of(sink(0)))
		dead := s.deadLetters()
		require.Len(t, dead, 2)
		require.ErrorIs(t, dead[0].Reason, remote.ErrUnknownType)
		require.ErrorIs(t, dead[1].Reason, remote.ErrTooLarge)
		assert.EqualValues(t, 1, c.Node(0).Stats().Activations, "a client may not stop a grain")
	})
}

func TestSend_KeepsOrderThroughAMove(t *testing.T) {
	for name, move := range map[string]func(c *testkit.Cluster){
		"join":  func(c *testkit.Cluster) { c.Add() },
		"leave": func(c *testkit.Cluster) { c.Leave(1) },
	} {
		t.Run(name, func(t *testing.T) {
			const grains, each = 9, 40
			s := &sinks{workTime: 150 * time.Millisecond} // so that each has a backlog
			s.run(t, 2, 0, func(t *testing.T, c *testkit.Cluster) {
				senders := []*testkit.Node{c.Node(0), c.AddClient()}
				c.Network.Shape(testkit.Link{Latency: 5 * time.Millisecond})
				var sending sync.WaitGroup
				for i := range grains {
					sending.Go(func() { sendNumbers(t, senders[i%2], sink(i), 0, each, 70*time.Millisecond) })
					sending.Go(func() { // a request in the backlog must not hold up the move
						<-time.After(300 * time.Millisecond)
						_, err := cluster.Request[int](t.Context(), c.Node(0).Cluster, sink(i), true)
						assert.NoError(t, err)
					})
				}
				testkit.Advance(400 * time.Millisecond)
				move(c)
				sending.Wait()

				testkit.Advance(each*s.workTime - 2*time.Second)
				for i := range grains {
					assert.Equal(t, upTo(each), s.of(sink(i)), "sink %d", i)
				}
				assert.Greater(t, s.starts.Load(), int32(grains), "no grain has moved")
			})
		})
	}
}

func TestSend_IsHandledIfItsLoneMemberLeavesAtOnce(t *testing.T) {
	s := &sinks{startTime: 10 * time.Millisecond}
	s.run(t, 1, 0, func(t *testing.T, c *testkit.Cluster) {
		for i := range 20 {
			require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, sink(i), 0))
		}
		c.Leave(0)
		for i := range 20 {
			assert.Equal(t, upTo(1), s.of(sink(i)))
		}
	})
}
