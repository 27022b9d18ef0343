package testkit

import (
	"context"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// undecided is the lookup of the first node until its options have been applied. If it is still there, none of them has set one.
type undecided struct{ cluster.IdentityLookup }

// withDefaultLookup completes a node's configuration. The first node's kinds decide the cluster's default lookup.
func (c *Cluster) withDefaultLookup(config *cluster.Config) *cluster.Config {
	d := *config
	if _, ok := d.Lookup.(undecided); ok {
		c.strictByDefault = slices.ContainsFunc(d.Kinds, func(k cluster.Kind) bool { return k.Internal(bridge.Key{}).NeedsStrict() })
		c.config.lookup = disthash.New()
		if c.strictByDefault {
			c.config.lookup = partition.New()
		}
		d.Lookup = c.config.lookup
	}

	if provider, ok := d.Provider.(*test.Provider); ok && c.strictByDefault {
		d.Provider = successor{provider}
	}
	return &d
}

// awaitLeases waits until the members serve their strict kinds, so that the test's first call doesn't wait for a new cluster's first lease.
func (c *Cluster) awaitLeases() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), rig.SettleTime)
	defer cancel()
	for i, n := range c.nodes {
		if err := n.AwaitReady(ctx); err != nil {
			c.t.Fatalf("starting node %d: %v", i, err)
		}
	}
}

// A successor is a provider whose epochs exceed those of the clusters that this process has closed. Epochs follow the clock, which starts
// at the same instant in every bubble, so a store that a test passes from one cluster to the next would reject the second one's tokens.
type successor struct{ *test.Provider }

// closedEpochs holds the highest epoch of a closed cluster that had a successor as its provider.
var closedEpochs struct { //nolint:gochecknoglobals // a store can outlive every cluster and bubble
	sync.Mutex
	highest uint64
}

func (s successor) Run(ctx context.Context, node cluster.Node) error {
	if !node.Strict() {
		return s.Provider.Run(ctx, node)
	}
	store, err := s.OpenStore(node)
	if err != nil {
		return err
	}
	return cluster.Keep(ctx, node, successorStore{store})
}

// successorStore implements [membership.Witness].
type successorStore struct{ cluster.Store }

func (successorStore) Processes() membership.Processes { return nil }

func (successorStore) LastEpoch(context.Context) (uint64, error) {
	closedEpochs.Lock()
	defer closedEpochs.Unlock()
	return closedEpochs.highest, nil
}

// recordEpochs makes the epochs of later clusters exceed those of c, whose nodes have stopped.
func (c *Cluster) recordEpochs() {
	closedEpochs.Lock()
	defer closedEpochs.Unlock()
	for _, n := range c.nodes {
		closedEpochs.highest = max(closedEpochs.highest, n.View().Epoch)
	}
}
