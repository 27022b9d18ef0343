package remote_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// journal records a node's log.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

// lines returns the lines that contain all of texts.
func (j *journal) lines(texts ...string) (lines []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for line := range strings.Lines(j.text.String()) {
		has := true
		for _, text := range texts {
			has = has && strings.Contains(line, text)
		}
		if has {
			lines = append(lines, line)
		}
	}
	return lines
}

// logged starts a node and returns it with its log.
func logged(t testing.TB, config *remote.Config) (*node, *journal) {
	t.Helper()
	j := new(journal)
	system := actor.NewSystem(actor.WithLogger(slog.New(slog.NewTextHandler(j, nil))))
	n := &node{Remote: remote.New(system, config), system: system}
	t.Cleanup(func() { n.end(t) })
	if err := n.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n, j
}

// exhausted is the network of a process that is out of file descriptors.
type exhausted struct{ remote.Network }

func (exhausted) Dial(context.Context, string) (net.Conn, error) {
	return nil, os.NewSyscallError("socket", syscall.EMFILE)
}

// The cause of a connection failure is logged once, within five seconds, by each node
// that can detect it.
func TestReach_LogsCause(t *testing.T) {
	shows := func(host string, valid time.Duration) func(*authority) *tls.Config {
		return func(ca *authority) *tls.Config { return ca.tls(host, valid) }
	}
	trustsNobody := func(ca *authority) *tls.Config {
		c := ca.tls("a", time.Hour)
		c.RootCAs = x509.NewCertPool()
		return c
	}
	for _, row := range []struct {
		name             string
		a, b             func(ca *authority) *tls.Config // their TLS configurations
		prepare          func(n *testkit.Network)
		network          func(remote.Network) remote.Network
		requester, asked string // what a and b must log
	}{
		{name: "refused", prepare: func(n *testkit.Network) { n.Kill("b") }, requester: "connection refused: nothing is listening there"},
		{name: "no answer", prepare: func(n *testkit.Network) { n.Crash("b") }, requester: "check the address and any firewall"},
		{name: "no descriptors", network: func(n remote.Network) remote.Network { return exhausted{n} }, requester: "too many open files: this process"},
		{name: "expired", a: shows("a", time.Hour), b: shows("b", -time.Hour),
			requester: "certificate has expired or is not yet valid", asked: "remote error: tls: "},
		{name: "dialer's certificate expired", a: shows("a", -time.Hour), b: shows("b", time.Hour),
			requester: "the peer rejected this node's certificate because it has expired", asked: "certificate has expired"},
		{name: "wrong host", a: shows("a", time.Hour), b: shows("c", time.Hour),
			requester: "certificate does not match the host", asked: "remote error: tls: "},
		{name: "another authority", a: trustsNobody, b: shows("b", time.Hour),
			requester: "not signed by a CA that this node trusts", asked: "remote error: tls: "},
		{name: "plain text meets TLS", b: shows("b", time.Hour),
			requester: "does it expect TLS", asked: "first record does not look like a TLS handshake"},
		{name: "TLS meets plain text", a: shows("a", time.Hour),
			requester: "the peer uses plaintext, but this node uses TLS", asked: "the peer uses TLS, but this node uses plaintext"},
	} {
		t.Run(row.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *testkit.Network) {
				ca := newAuthority(t)
				config := func(host string, shown func(*authority) *tls.Config) *remote.Config {
					c := remote.Configure(host, 4000, remote.WithNetwork(n.Host(host)))
					if shown != nil {
						c.TLS = unchecked(shown(ca))
					}
					return c
				}
				_, theirs := logged(t, config("b", row.b))
				if row.prepare != nil {
					row.prepare(n)
				}
				c := config("a", row.a)
				if row.network != nil {
					c.Network = row.network(c.Network)
				}
				a, ours := logged(t, c)
				for range 10 {
					a.system.Send(actor.NewPID("b:4000", "x"), 1)
					testkit.Advance(500 * time.Millisecond)
				}
				check := func(who string, j *journal, peer, says string) {
					t.Helper()
					if lines := j.lines("level=WARN", "peer="+peer, says); says != "" && len(lines) != 1 {
						t.Errorf("%s logged %d lines containing %q, want 1:\n%s", who, len(lines), says, j.text.String())
					}
				}
				check("the dialer", ours, "b:4000", row.requester)
				check("the listener", theirs, "a", row.asked)
			})
		})
	}
}

// An undialable node is told so by a node that it has dialed. Messages, watches and
// requests still reach it, in order.
func TestReach_UsesInboundConnection(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, ours := logged(t, remote.Configure("a", 4000, remote.WithNetwork(n.Host("a"))))
		b, theirs := logged(t, remote.Configure("b", 4000, remote.WithNetwork(n.Host("b")), remote.WithAdvertised("b:4001")))
		got := sink(t, b, "sink")
		b.echo(t, "echo")
		at := func(id string) *actor.PID { return actor.NewPID("b:4001", id) }
		b.system.Send(a.at("x"), 1)
		testkit.Advance(time.Millisecond)
		for i := range 1000 { // spans the discovery that b is undialable
			if err := a.system.SendEnvelope(at("sink"), actor.Envelope{Message: i, Sender: a.at("s")}); err != nil {
				t.Fatal(err)
			}
			testkit.Advance(time.Millisecond)
		}
		if list := got["s"]; len(list) != 1000 || !isSequence(list) {
			t.Errorf("%d messages arrived, %v, want 1000 in order", len(list), list)
		}
		if reply, err := a.ask(t, at("echo"), 7, time.Second); reply != 7 || err != nil {
			t.Errorf("got %v, %v, want 7", reply, err)
		}
		ended := make(chan error, 1)
		a.spawn(t, "watcher", func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Watch(at("echo"))
			case *actor.Terminated:
				ended <- m.Reason
			}
		})
		testkit.Advance(time.Second)
		b.system.Stop(b.at("echo"))
		testkit.Advance(time.Second)
		if len(ended) != 1 {
			t.Error("the watcher got no Terminated")
		}
		if _, err := a.ask(t, at("nobody"), 1, time.Minute); err == nil || !errors.Is(err, actor.ErrNoActor) {
			t.Errorf("a bounced message failed with %v", err)
		}
		if lines := ours.lines("level=WARN", "peer=b:4001", "connection refused"); len(lines) != 1 {
			t.Errorf("the dialer logged %q", lines)
		}
		if lines := theirs.lines("level=WARN", "peer=a:4000", "address=b:4001", "connection refused"); len(lines) != 1 {
			t.Errorf("the undialable node logged %q", lines)
		}
		want := "1 of 1 nodes cannot dial this node at b:4001; a:4000 reports: "
		if _, why := b.Internal(hooks.Key{}).Unreachable(); why == nil || !strings.Contains(why.Error(), want) {
			t.Errorf("Unreached on b = %v, want %s", why, want)
		}
		if _, err := b.Internal(hooks.Key{}).CheckDialBack(t.Context(), a.Address()); err == nil || !strings.Contains(err.Error(), "connection refused") {
			t.Errorf("Prove on the undialable node = %v", err)
		}
		if proven, err := a.Internal(hooks.Key{}).CheckDialBack(t.Context(), "b:4000"); !proven || err != nil {
			t.Errorf("Prove on the dialable node = %v, %v", proven, err)
		}
	})
}

// A brief disconnect of an undialable node ends no watches and loses no unsent messages,
// because that node reconnects.
func TestReach_InboundConnectionBreaks(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a := start(t, remote.Configure("a", 4000, remote.WithNetwork(n.Host("a"))))
		b := start(t, remote.Configure("b", 4000, remote.WithNetwork(n.Host("b")), remote.WithAdvertised("b:4001")))
		got := sink(t, b, "sink")
		b.echo(t, "echo")
		at := func(id string) *actor.PID { return actor.NewPID("b:4001", id) }
		b.spawn(t, "caller", func(ctx actor.Context) { // keeps b sending to a
			ctx.Send(a.at("x"), 1)
			ctx.SetReceiveTimeout(100 * time.Millisecond)
		})
		testkit.Advance(time.Second)
		ended := make(chan error, 1)
		a.spawn(t, "watcher", func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Watch(at("echo"))
			case *actor.Terminated:
				ended <- m.Reason
			}
		})
		for i := range 100 {
			if i == 50 {
				n.Reset("a", "b")
				testkit.Advance(10 * time.Millisecond)
			}
			if err := a.system.SendEnvelope(at("sink"), actor.Envelope{Message: i, Sender: a.at("s")}); err != nil {
				t.Fatalf("message %d: %v", i, err)
			}
			testkit.Advance(10 * time.Millisecond)
		}
		testkit.Advance(5 * time.Second)
		if list := got["s"]; !isSequence(list) || len(list) != 100 {
			t.Errorf("%d messages arrived, %v, want 100 in order", len(list), list)
		}
		if len(ended) > 0 {
			t.Fatalf("the watcher got an unexpected Terminated: %v", <-ended)
		}
		b.system.Stop(b.at("echo"))
		testkit.Advance(time.Second)
		if len(ended) != 1 {
			t.Error("the watcher got no Terminated")
		}
	})
}

// Once an undialable node is gone, watchers of its actors are notified promptly.
func TestReach_UndialablePeerIsGone(t *testing.T) {
	for name, row := range map[string]struct {
		end    func(t *testing.T, n *testkit.Network, a, b *node)
		logged time.Duration // at most
	}{
		"disconnected": {func(_ *testing.T, _ *testkit.Network, a, _ *node) {
			a.Internal(hooks.Key{}).Disconnect("b:4001", "", errors.New("removed from the cluster"))
		}, 100 * time.Millisecond},
		"silent": {func(_ *testing.T, n *testkit.Network, _, _ *node) { n.Partition("a", "b") }, 7 * time.Second},
		"restarted": {func(t *testing.T, n *testkit.Network, _, _ *node) {
			n.Crash("b")
			n.Restart("b")
			b := start(t, remote.Configure("b", 4000, remote.WithNetwork(n.Host("b")), remote.WithAdvertised("b:4001")))
			b.echo(t, "echo")
			b.system.Send(actor.NewPID("a:4000", "x"), 1)
		}, 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *testkit.Network) {
				a := start(t, remote.Configure("a", 4000, remote.WithNetwork(n.Host("a"))))
				b := start(t, remote.Configure("b", 4000, remote.WithNetwork(n.Host("b")), remote.WithAdvertised("b:4001")))
				b.echo(t, "echo")
				b.system.Send(a.at("x"), 1)
				testkit.Advance(time.Second)
				logged := make(chan struct{}, 10)
				a.spawn(t, "watcher", func(ctx actor.Context) {
					switch ctx.Message().(type) {
					case *actor.Started:
						ctx.Watch(actor.NewPID("b:4001", "echo"))
					case *actor.Terminated:
						logged <- struct{}{}
					}
				})
				testkit.Advance(3 * time.Second) // until b is known to be undialable
				row.end(t, n, a, b)
				testkit.Advance(row.logged)
				if len(logged) != 1 {
					t.Errorf("the watcher was notified %d times within %v, want once", len(logged), row.logged)
				}
			})
		})
	}
}

func isSequence(list []int) bool {
	for i, n := range list {
		if n != i {
			return false
		}
	}
	return true
}

// A slow connection attempt does not trigger a second dial.
func TestReach_SlowPeerIsDialedOnce(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := start(t, on(n, "a")), start(t, on(n, "b"))
		b.echo(t, "echo")
		there, back := testkit.Route{From: "a", To: "b"}, testkit.Route{From: "b", To: "a"}
		n.Shape(testkit.Link{Latency: 150 * time.Millisecond}, there, back)
		if _, err := a.ask(t, b.at("echo"), 1, 3*time.Second); err != nil {
			t.Error(err)
		}
		testkit.Advance(5 * time.Second)
		if dials := n.Dials(there) + n.Dials(back); dials != 1 {
			t.Errorf("%d connections were made, want one", dials)
		}
	})
}

// Only nodes that are connected to a suspect probe it, since only they can report back to
// it. Otherwise, a slow network would make all nodes dial each other.
func TestReach_UnconnectedNodesDoNotProbe(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, friend, stranger := start(t, on(n, "a")), start(t, on(n, "friend")), start(t, on(n, "stranger"))
		b, theirs := logged(t, remote.Configure("b", 4000, remote.WithNetwork(n.Host("b")), remote.WithAdvertised("b:4001")))
		for _, to := range []*node{a, friend} {
			b.system.Send(to.at("x"), 1)
			stranger.system.Send(to.at("x"), 1)
			to.system.Send(stranger.at("x"), 1)
		}
		a.system.Send(friend.at("x"), 1)
		testkit.Advance(time.Second)
		a.system.Send(actor.NewPID("b:4001", "x"), 1)
		testkit.Advance(5 * time.Second)
		for _, who := range []string{"a:4000", "friend:4000"} {
			if len(theirs.lines("peer cannot reach this node", "peer="+who)) != 1 {
				t.Errorf("%s did not log that it cannot dial", who)
			}
		}
		if dials := n.Dials(testkit.Route{From: "stranger", To: "b"}); dials != 0 {
			t.Errorf("an unconnected node dialed the suspect %d times", dials)
		}
	})
}
