package remote_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// watchFrom makes a new actor on n watch pid, and returns the reasons that it receives.
func watchFrom(t *testing.T, n *node, pid *actor.PID) <-chan error {
	t.Helper()
	ended := make(chan error, 8)
	n.spawn(t, "", func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(pid)
		case *actor.Terminated:
			ended <- m.Reason
		}
	})
	return ended
}

// connectPair starts the nodes a and b, each with an actor x. Node b listens, is a client or is undialable, and keeps
// sending to a. The patient node gives up after a minute instead of 5 seconds.
func connectPair(t *testing.T, n *testkit.Network, role, patient string) (a, b *node) {
	t.Helper()
	options := func(host string) []remote.Option {
		all := []remote.Option{remote.WithNetwork(n.Host(host))}
		if host == patient {
			all = append(all, func(c *remote.Config) { c.DeadAfter = time.Minute })
		}
		return all
	}
	config := remote.Configure("b", 4000, options("b")...)
	switch role {
	case "client":
		config.Client = true
	case "undialable":
		config = config.With(remote.WithAdvertised("b:4001"))
	}
	a, b = start(t, remote.Configure("a", 4000, options("a")...)), start(t, config)
	a.echo(t, "x")
	b.echo(t, "x")
	b.spawn(t, "chatty", func(ctx actor.Context) {
		ctx.System().Send(a.at("x"), 1)
		ctx.SetReceiveTimeout(500 * time.Millisecond)
	})
	testkit.Advance(time.Second)
	return a, b
}

func TestDrop_EndsTheWatchesInBothDirections_Slow(t *testing.T) {
	faults := map[string][]testkit.Route{
		"a to b": {{From: "a", To: "b"}}, "b to a": {{From: "b", To: "a"}}, "both ways": {{From: "a", To: "b"}, {From: "b", To: "a"}}}
	for _, role := range []string{"listener", "client", "undialable"} {
		for _, patient := range []string{"neither", "a", "b"} {
			for fault, routes := range faults {
				for _, outage := range []time.Duration{2 * time.Second, 6 * time.Second, 12 * time.Second} {
					t.Run(fmt.Sprintf("%s/%s is patient/%s/%v", role, patient, fault, outage), func(t *testing.T) {
						bubble(t, func(t *testing.T, n *testkit.Network) {
							a, b := connectPair(t, n, role, patient)
							onA, onB := watchFrom(t, a, b.at("x")), watchFrom(t, b, a.at("x"))
							testkit.Advance(2 * time.Second)
							n.Cut(routes...)
							testkit.Advance(outage)
							n.HealAll()
							testkit.Advance(30 * time.Second)
							require.Equal(t, len(onA), len(onB), "the watches that ended on a and on b")
							if outage < 5*time.Second {
								require.Empty(t, onA)
							}

							onA, onB = watchFrom(t, a, b.at("x")), watchFrom(t, b, a.at("x"))
							testkit.Advance(2 * time.Second)
							n.Reset("a", "b")
							testkit.Advance(10 * time.Second)
							assert.Zero(t, len(onA)+len(onB), "an earlier drop has ended a new watch")
						})
					})
				}
			}
		}
	}
}

func TestDrop_SparesAPeerThatNobodyWatched(t *testing.T) {
	for _, role := range []string{"listener", "client", "undialable"} {
		bubble(t, func(t *testing.T, n *testkit.Network) {
			a, b := connectPair(t, n, role, "b")
			onB := watchFrom(t, b, a.at("x"))
			testkit.Advance(2 * time.Second)
			a.system.Send(b.at("x"), 1)
			n.Partition("a", "b")
			testkit.Advance(12 * time.Second)
			n.HealAll()
			testkit.Advance(30 * time.Second)
			require.Empty(t, onB, role)
			a.system.Stop(a.at("x"))
			testkit.Advance(time.Second)
			require.Len(t, onB, 1, role)
			assert.NoError(t, <-onB, role)
		})
	}
}

// The node at b's advertised address rejects a, so a gives up on b without ever having connected, while b's own connection works.
func TestDrop_ReachesAConnectedPeerOnce(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, other := start(t, on(n, "a")), start(t, on(n, "other"))
		b := start(t, on(n, "b", remote.WithAdvertised(other.Address())))
		other.Internal(hooks.Key{}).Disconnect(a.Address(), a.system.ID(), errors.New("banned"))
		a.echo(t, "x")
		onB := watchFrom(t, b, a.at("x"))
		testkit.Advance(time.Second)
		onA := watchFrom(t, a, b.at("x"))
		testkit.Advance(time.Second)
		require.Len(t, onA, 1)
		require.Len(t, onB, 1)
		require.ErrorIs(t, <-onB, remote.ErrUnreachable)

		a.system.Stop(a.at("x"))
		testkit.Advance(time.Second)
		require.Empty(t, b.Internal(hooks.Key{}).Rejected(), "a must have forgotten the watch")

		a.echo(t, "y")
		again := watchFrom(t, b, a.at("y"))
		testkit.Advance(time.Second)
		n.Reset("a", "b")
		testkit.Advance(10 * time.Second)
		assert.Empty(t, again, "the next handshake has repeated the drop")
		assert.Empty(t, onB, "the next session has renewed the first watch")
	})
}

// slowDialer delays every connection that its host opens.
type slowDialer struct{ *testkit.Host }

func (h slowDialer) Dial(ctx context.Context, address string) (net.Conn, error) {
	<-time.After(300 * time.Millisecond)
	return h.Host.Dial(ctx, address)
}

// Node b comes back and dials first, so its message arrives before a has reconnected.
func TestDrop_DoesNotEndALaterWatch(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		bubble(t, func(t *testing.T, n *testkit.Network) {
			a := start(t, remote.Configure("a", 4000, remote.WithNetwork(slowDialer{n.Host("a")})))
			config := remote.Configure("b", 4000, remote.WithNetwork(n.Host("b")))
			b := start(t, config)
			b.echo(t, "x")
			var events []string
			registry := a.spawn(t, "registry", func(ctx actor.Context) {
				switch ctx.Message().(type) {
				case string:
					ctx.Watch(actor.NewPID("b:4000", "x"))
					events = append(events, "registered")
				case *actor.Terminated:
					events = append(events, "terminated")
				}
			})
			b.system.Send(a.at(registry.ID), "register")
			watchFrom(t, b, a.at(registry.ID))
			testkit.Advance(2 * time.Second)
			if restarts {
				n.Kill("b")
				n.Restart("b")
				b = start(t, remote.Configure("b", 4000, remote.WithNetwork(n.Host("b"))))
				b.echo(t, "x")
			} else {
				b.Internal(hooks.Key{}).Disconnect(a.Address(), "", errors.New("suspected"))
			}
			b.system.Send(a.at(registry.ID), "register")
			testkit.Advance(4 * time.Second)
			assert.Equal(t, []string{"registered", "terminated", "registered"}, events, "restarts: %v", restarts)
		})
	}
}

// A watch of a client that is not connected ends at once, which the client must learn too.
func TestDrop_IncludesAWatchThatCannotBegin(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := connectPair(t, n, "client", "b")
		onB := watchFrom(t, b, a.at("x"))
		testkit.Advance(time.Second)
		n.Partition("a", "b")
		testkit.Advance(12 * time.Second)
		onA := watchFrom(t, a, b.at("x"))
		testkit.Advance(time.Second)
		require.Len(t, onA, 1)
		n.HealAll()
		testkit.Advance(30 * time.Second)
		assert.Len(t, onB, 1)
	})
}
