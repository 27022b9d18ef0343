package cluster_test

import (
	"context"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An actor system belongs to one node. A second node that is given the same system cannot
// join, and closing it does not affect the first.
func TestJoin_SystemOfAnotherNode(t *testing.T) {
	l := newRecorder()
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		elsewhere := on(t, c, 1, 1)[0]
		config := cluster.Configure("other", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
			remote.Configure("10.0.0.1", 0, remote.WithNetwork(c.Network.Host("10.0.0.1"))))
		for name, begin := range map[string]func(*cluster.Cluster, context.Context) error{
			"Join": (*cluster.Cluster).Join, "Connect": (*cluster.Cluster).Connect, "neither": nil,
		} {
			second := cluster.New(c.Node(0).System(), config)
			if begin != nil {
				wantError(t, begin(second, t.Context()), "is in use by another node")
			}
			if err := second.Close(); err != nil {
				t.Errorf("Close after %s = %v", name, err)
			}
			if got := ask(t, c.Node(0), elsewhere, "where"); got != testkit.NodeAddress(1) {
				t.Errorf("after %s on a second node, the first got reply %v", name, got)
			}
		}
	}, testkit.WithKinds(l.kind("user")))
}

// The actor system of a node that failed to join can be reused by a new node.
func TestJoin_SystemOfANodeThatFailed(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		good := c.New()
		bad := cluster.New(good.System(), cluster.Configure("", nil, nil, nil))
		wantError(t, bad.Join(t.Context()), "no name")
		if err := good.Join(t.Context()); err != nil {
			t.Errorf("Join = %v", err)
		}
	})
}

// Join reports nil arguments together with all other configuration errors, and suggests
// fixes.
func TestJoin_Nil(t *testing.T) {
	var provider *test.Provider
	var lookup *disthash.Lookup
	config := cluster.Configure("", provider, lookup, remote.Configure("127.0.0.1", 70000), nil)
	c := cluster.New(nil, config)
	err := c.Join(t.Context())
	for _, want := range []string{"actor.NewSystem", "no name", "automanaged.New()", "disthash.New()", "port 70000"} {
		wantError(t, err, want)
	}
	wantError(t, c.Close(), "")

	config.Name, config.Remote = "shop", remote.Configure("127.0.0.1", 0)
	c = cluster.New(actor.NewSystem(), config)
	err = c.Join(t.Context())
	for _, want := range []string{"automanaged.New()", "disthash.New()"} {
		wantError(t, err, want)
	}
	wantError(t, c.Close(), "")
	wantError(t, c.Join(t.Context()), "this node has left")

	c = cluster.New(actor.NewSystem(), config.With(func(c *cluster.Config) {
		c.Provider, c.Lookup = test.NewTestProvider(test.NewInMemAgent()), nilLookup{}
	}))
	wantError(t, c.Join(t.Context()), "neither a Locator nor an error")
	wantError(t, c.Close(), "")
}

// nilLookup is a lookup whose Bind returns a nil Locator.
type nilLookup struct{}

func (nilLookup) Bind(cluster.Host) (cluster.Locator, error) { return nil, nil }

func TestJoin_SystemThatWasShutDown(t *testing.T) {
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		n := c.New()
		if err := n.System().Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		wantError(t, n.Join(t.Context()), "has been shut down")
	})
}
