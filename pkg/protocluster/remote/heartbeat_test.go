package remote_test

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// counted is a network that counts the writes on dialed connections.
type counted struct {
	remote.Network
	writes atomic.Int64
}

func (c *counted) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := c.Network.Dial(ctx, address)
	return countedConn{conn, c}, err
}

type countedConn struct {
	net.Conn
	*counted
}

func (c countedConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

// Heartbeats follow the peer's timeout unless an interval is configured.
func TestHeartbeats(t *testing.T) {
	for _, test := range []struct {
		name                       string
		every, aDeadAfter, patient time.Duration
		want                       int64 // heartbeats per minute
	}{
		{"by default", 0, 0, 0, 30},
		{"receiver has a long timeout", 0, 0, 20 * time.Second, 6},
		{"receiver has a short timeout", 0, 0, 2 * time.Second, 60},
		{"sender has a short timeout", 0, 2 * time.Second, 0, 30},
		{"configured interval", 500 * time.Millisecond, 0, 20 * time.Second, 120},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *testkit.Network) {
				network := &counted{Network: n.Host("a")}
				from := on(n, "a")
				from.Network, from.Heartbeat, from.DeadAfter = network, test.every, test.aDeadAfter
				to := on(n, "b")
				to.DeadAfter = test.patient
				a, b := start(t, from), start(t, to)
				b.echo(t, "echo")
				_, err := a.ask(t, b.at("echo"), 1, time.Second)
				assert.NoError(t, err)
				testkit.Advance(10 * time.Second)
				before := network.writes.Load()
				testkit.Advance(time.Minute)
				assert.InDelta(t, test.want, network.writes.Load()-before, 1)
				before = network.writes.Load()
				_, err = a.ask(t, b.at("echo"), 2, time.Second)
				assert.NoError(t, err)
				assert.Equal(t, before+1, network.writes.Load(), "the request must use the existing connection")
			})
		})
	}
}

// An idle node gets the full timeout to reconnect.
func TestIdleNodeReconnects(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		at := func() *remote.Config { return remote.Configure("b", 4000, remote.WithNetwork(n.Host("b"))) }
		a, b := start(t, on(n, "a")), start(t, at())
		b.echo(t, "echo")
		_, err := a.ask(t, b.at("echo"), 1, time.Second)
		assert.NoError(t, err)
		for i := range 5 { // at various offsets from a heartbeat
			testkit.Advance(10*time.Second + time.Duration(i)*400*time.Millisecond)
			n.Kill("b")
			testkit.Advance(100 * time.Millisecond)
			waiting := a.system.RequestFuture(b.at("echo"), 2, 10*time.Second)
			testkit.Advance(4 * time.Second)
			start(t, at()).echo(t, "echo")
			got, err := waiting.Result()
			assert.NoError(t, err)
			assert.Equal(t, 2, got)
		}
	})
}

// Slow, large messages do not replace heartbeats.
func TestHeartbeatsDuringLargeMessages(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := start(t, on(n, "a")), start(t, on(n, "b"))
		var came atomic.Int64
		const messages = 10
		for i := range messages {
			b.spawn(t, fmt.Sprint(i), func(ctx actor.Context) {
				if _, ok := ctx.Message().([]byte); ok {
					came.Add(1)
				}
			})
		}
		a.system.Send(b.at("0"), 0) // connects
		testkit.Advance(time.Second)
		n.Shape(testkit.Link{Rate: 200 << 10, Latency: time.Millisecond})
		for i := range messages {
			a.system.Send(b.at(fmt.Sprint(i)), make([]byte, 1<<20))
			testkit.Advance(900 * time.Millisecond)
		}
		testkit.Advance(2 * time.Minute)
		assert.EqualValues(t, messages, came.Load())
	})
}

// The error for a connected node that falls silent mentions the silence, not dial
// attempts.
func TestSilentNodeTimesOut(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := start(t, on(n, "a")), start(t, on(n, "b"))
		b.echo(t, "echo")
		_, err := a.ask(t, b.at("echo"), 1, time.Second)
		assert.NoError(t, err)
		testkit.Advance(10 * time.Second)
		n.Partition("a", "b")
		for began := time.Now(); err == nil && time.Since(began) < 10*time.Second; testkit.Advance(100 * time.Millisecond) {
			err = a.system.TrySend(b.at("echo"), 1)
		}
		assert.ErrorContains(t, err, "gave up on "+b.Address()+": "+b.Address()+" has been silent for")
	})
}

// After a pause of the whole machine, a node sends a heartbeat immediately and gives its
// peers time to do the same.
func TestHeartbeatAfterAPause(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		network := &counted{Network: n.Host("a")}
		from, to := on(n, "a"), on(n, "b")
		from.Network, to.DeadAfter = network, time.Minute
		a, b, client := start(t, from), start(t, to), start(t, on(n, "c", asClient))
		b.echo(t, "echo")
		a.echo(t, "echo")
		_, err := a.ask(t, b.at("echo"), 1, time.Second)
		assert.NoError(t, err)
		_, err = client.ask(t, a.at("echo"), 1, time.Second)
		assert.NoError(t, err)
		var paused atomic.Int64
		a.system.Events().Subscribe(func(any) { // blocks the heartbeat goroutine, which publishes the event
			n.Partition("a", "b")
			<-time.After(6990 * time.Millisecond) // the next heartbeat is due soon afterward
			paused.Store(network.writes.Load())
		})
		n.Kill("c")
		testkit.Advance(10 * time.Millisecond)
		a.system.Send(client.at("x"), "lost")
		for paused.Load() == 0 {
			testkit.Advance(time.Millisecond)
		}
		testkit.Advance(time.Millisecond)
		assert.Greater(t, network.writes.Load(), paused.Load())
		testkit.Advance(200 * time.Millisecond)
		n.Heal("a", "b")
		testkit.Advance(10 * time.Second)
		_, err = a.ask(t, b.at("echo"), 2, time.Second)
		assert.NoError(t, err)
		assert.Equal(t, 1, n.Dials(testkit.Route{From: "a", To: "b"}))
	})
}
