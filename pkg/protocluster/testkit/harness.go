package testkit

import (
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// harness implements [rig.Cluster].
type harness struct{ *Cluster }

// starter returns a function that starts clusters with opts, which take precedence over the setup's lookup.
func starter(opts ...ClusterOption) rig.Start {
	return func(t testing.TB, s rig.Setup) rig.Cluster {
		t.Helper()
		return harness{NewCluster(t, s.Members, slices.Concat([]ClusterOption{WithLookup(s.Lookup), WithKinds(s.Kinds...)}, opts,
			[]ClusterOption{func(c *clusterConfig) { c.hook, c.log = s.Instrument, s.Log }})...)}
	}
}

func (c harness) All() []*rig.Node {
	all := make([]*rig.Node, len(c.nodes))
	for i, n := range c.nodes {
		all[i] = n.rig
	}
	return all
}

func (c harness) Connect() *rig.Node { return c.AddClient().rig }

func (c harness) Replace(i int) *rig.Node {
	c.nodes[i] = c.node(i, nil)
	return c.nodes[i].rig
}
