package testkit

import (
	"context"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
)

// defaultLookup is the lookup of the first node until its options have been applied. If it is still there, none of them has set one.
type defaultLookup struct{ cluster.IdentityLookup }

// withDefaultLookup completes a node's configuration. The first node's kinds decide the cluster's default lookup.
func (c *Cluster) withDefaultLookup(config *cluster.Config) *cluster.Config {
	d := *config
	if _, ok := d.Lookup.(defaultLookup); ok {
		c.strictByDefault = slices.ContainsFunc(d.Kinds, func(k cluster.Kind) bool { return k.Internal(hooks.Key{}).NeedsStrict() })
		c.config.lookup = disthash.New()
		if c.strictByDefault {
			c.config.lookup = partition.New()
		}
		d.Lookup = c.config.lookup
	}

	if provider, ok := d.Provider.(*test.Provider); ok && c.strictByDefault {
		d.Provider = witness{provider, &c.killed}
	}
	return &d
}

// A witness is a provider that has the evidence about earlier members that a SQLite file has: which of them are gone, and
// which epochs they used.
type witness struct {
	*test.Provider

	killed *sync.Map
}

func (w witness) Run(ctx context.Context, node cluster.Node) error {
	if !node.Strict() {
		return w.Provider.Run(ctx, node)
	}
	store, err := w.OpenStore(node)
	if err != nil {
		return err
	}
	return cluster.Keep(ctx, node, witnessStore{store, node.Self().ID, w.killed})
}

// witnessStore implements [membership.ExitEvidence] and [membership.Processes].
type witnessStore struct {
	cluster.Store

	id     string
	killed *sync.Map
}

func (s witnessStore) Processes() membership.Processes { return s }
func (s witnessStore) Process() string                 { return s.id }

func (s witnessStore) Ended(process string) bool {
	_, ok := s.killed.Load(process)
	return ok
}

func (witnessStore) LastEpoch(context.Context) (uint64, error) {
	closedEpochs.Lock()
	defer closedEpochs.Unlock()
	return closedEpochs.highest, nil
}

// closedEpochs holds the highest epoch of a closed cluster that had a witness. Epochs follow the clock, which starts at the same
// instant in every bubble, so a store that a test passes from one cluster to the next would otherwise reject the second one's tokens.
var closedEpochs struct { //nolint:gochecknoglobals // a store can outlive every cluster and bubble
	sync.Mutex

	highest uint64
}

// recordEpochs makes the epochs of later clusters exceed those of c, whose nodes have stopped.
func (c *Cluster) recordEpochs() {
	closedEpochs.Lock()
	defer closedEpochs.Unlock()
	for _, n := range c.nodes {
		closedEpochs.highest = max(closedEpochs.highest, n.View().Epoch)
	}
}
