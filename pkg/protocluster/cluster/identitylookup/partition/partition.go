package partition

import (
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/internal/rendezvous"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/memo"
)

// Lookup is a [cluster.IdentityLookup] that places identities by rendezvous hashing and
// guarantees at most one activation of each.
type Lookup struct{}

// New returns a [Lookup]. Any number of nodes can share it.
func New() *Lookup { return &Lookup{} }

// Bind implements [cluster.IdentityLookup].
func (*Lookup) Bind(host cluster.Host) (cluster.Locator, error) {
	finds, err := disthash.New().Bind(host)
	router, _ := finds.(cluster.Router)
	return &locator{Locator: finds, Router: router, placements: memo.New(maxPlacements, same, rendezvous.Of)}, err
}

// locator is the lookup's state on one node. It locates identities as disthash does.
// Because it is also a cluster.Placer, the node enforces the single-activation rules.
type locator struct {
	cluster.Locator
	cluster.Router

	placements *memo.Memo[*cluster.View, *cluster.View, *rendezvous.Placement]
}

var _ cluster.Placer = (*locator)(nil)

// maxPlacements limits the number of cached placements. Far fewer views are in use at
// any time.
const maxPlacements = 128

// Owner implements cluster.Placer.
func (l *locator) Owner(view *cluster.View, id cluster.Identity) (cluster.Member, bool) {
	return l.placements.Get(view).Owner(id)
}

func same(view *cluster.View) *cluster.View { return view }
