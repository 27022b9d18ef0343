package testkit_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A failed start must not leave goroutines behind. They would deadlock the bubble and
// crash the whole test binary.
func TestClusterThatDoesNotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unnamed := func(node int, c *cluster.Config) *cluster.Config {
			if node == 1 {
				c.Name = ""
			}
			return c
		}
		got := fails(t, func(inner *failed) { testkit.NewCluster(inner, 2, testkit.WithConfig(unnamed)) })
		if !strings.Contains(got, "starting node 1: ") {
			t.Errorf("unexpected failure message %q", got)
		}
	})
}

func TestAwaitMembersIgnoresStoppedNodes(t *testing.T) {
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		if err := c.Node(1).Leave(t.Context()); err != nil { // bypasses Cluster.Leave, as an operator's drain would
			t.Error(err)
		}
		c.AwaitMembers(1)
		if got := c.Nodes(); !slices.Equal(got, []*testkit.Node{c.Node(0)}) {
			t.Errorf("%d nodes are running, want only the first", len(got))
		}
		begun := c.New()
		c.AwaitMembers(1)
		if got := c.Nodes(); !slices.Equal(got, []*testkit.Node{c.Node(0), begun}) {
			t.Errorf("%d nodes are running, want the first and the unstarted one", len(got))
		}
		if err := begun.Join(t.Context()); err != nil {
			t.Error(err)
		}
		c.AwaitMembers(2)
	})
}
