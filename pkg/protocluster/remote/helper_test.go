package remote_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// node is a test node.
type node struct {
	*remote.Remote
	system  *actor.System
	letters chan *actor.DeadLetter
}

// start starts a node and stops it when the test ends.
func start(t testing.TB, config *remote.Config) *node {
	t.Helper()
	n := prepare(t, config)
	if err := n.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

// prepare returns a node that has not been started.
func prepare(t testing.TB, config *remote.Config) *node {
	t.Helper()
	return prepareWith(t, config, slog.DiscardHandler)
}

// startLogged is like start, but also returns the node's log. Read it only while the node is idle.
func startLogged(t testing.TB, config *remote.Config) (*node, *strings.Builder) {
	t.Helper()
	log := new(strings.Builder)
	n := prepareWith(t, config, slog.NewTextHandler(log, nil))
	if err := n.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n, log
}

func prepareWith(t testing.TB, config *remote.Config, h slog.Handler) *node {
	t.Helper()
	system := actor.NewSystem(actor.WithLogger(slog.New(h)))
	n := &node{remote.New(system, config), system, make(chan *actor.DeadLetter, 10_000)}
	system.Events().Subscribe(func(event any) {
		if d, ok := event.(*actor.DeadLetter); ok {
			select {
			case n.letters <- d:
			default:
			}
		}
	})
	t.Cleanup(func() { n.end(t) })
	return n
}

func (n *node) end(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	_ = n.Stop(ctx)
	if err := n.system.Shutdown(ctx); err != nil {
		t.Error(err)
	}
}

// spawn starts an actor with the given name and handler.
func (n *node) spawn(t testing.TB, name string, f func(actor.Context)) *actor.PID {
	t.Helper()
	pid, err := n.system.SpawnNamed(actor.PropsFromFunc(f), name)
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

// echo starts an actor that replies with each message it receives.
func (n *node) echo(t testing.TB, name string) *actor.PID {
	t.Helper()
	return n.spawn(t, name, func(ctx actor.Context) {
		if ctx.Sender() != nil {
			ctx.Respond(ctx.Message())
		}
	})
}

// ask makes a request with a timeout.
func (n *node) ask(t testing.TB, to *actor.PID, message any, timeout time.Duration) (any, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	return n.system.Ask(ctx, to, message)
}

// at returns the PID that other nodes use for an actor on n.
func (n *node) at(id string) *actor.PID { return actor.NewPID(n.Address(), id) }

// bubble runs f in a synctest bubble with a simulated network that has 1 ms of latency.
func bubble(t *testing.T, f func(t *testing.T, n *testkit.Network)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := testkit.NewNetwork()
		n.Shape(testkit.Link{Latency: time.Millisecond})
		f(t, n)
	})
}

// on returns the configuration of a node on the given host of n.
func on(n *testkit.Network, host string, opts ...remote.Option) *remote.Config {
	return remote.Configure(host, 0, append(opts, remote.WithNetwork(n.Host(host)))...)
}

// replies starts an actor on b that replies with all[message], and returns a function
// that calls it from a.
func replies(t *testing.T, a, b *node, all map[string]any) func(what string) (any, error) {
	t.Helper()
	b.spawn(t, "replies", func(ctx actor.Context) {
		if what, ok := ctx.Message().(string); ok {
			ctx.Respond(all[what])
		}
	})
	_, _ = a.ask(t, b.at("replies"), "connect", time.Second)
	return func(what string) (any, error) {
		began := time.Now()
		reply, err := a.ask(t, b.at("replies"), what, 5*time.Second)
		assert.Less(t, time.Since(began), 100*time.Millisecond, "%s: the caller waited too long", what)
		return reply, err
	}
}

// asClient is the option of a node that does not listen.
func asClient(c *remote.Config) { c.Client = true }
