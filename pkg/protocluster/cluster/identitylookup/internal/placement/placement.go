// Package placement computes which member of a view owns an identity, using weighted
// rendezvous hashing over the members that are up and host its kind. The disthash and
// partition lookups share it.
//
// The package starts no goroutines, never blocks and is safe for concurrent use.
package placement

import (
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/internal/rendezvous"
)

// A Placement maps identities to their owners in one view. It is immutable.
type Placement struct {
	view  *cluster.View
	kinds map[string]hosts
}

type hosts struct {
	members []cluster.Member
	table   rendezvous.Table // keyed by address, which survives a restart
}

// Of returns the placement for view.
func Of(view *cluster.View) *Placement {
	p := &Placement{view: view, kinds: make(map[string]hosts)}
	for _, m := range view.Members {
		for _, kind := range m.Kinds {
			if _, done := p.kinds[kind]; done {
				continue
			}
			h := hosts{members: view.Hosts(kind)}
			names, weights := make([]string, len(h.members)), make([]float64, len(h.members))
			for i, m := range h.members {
				names[i], weights[i] = m.Address, m.Weight
			}
			h.table = rendezvous.NewWeightedTable(names, weights)
			p.kinds[kind] = h
		}
	}
	return p
}

// View returns the view that p was built from.
func (p *Placement) View() *cluster.View { return p.view }

// Owner returns the member that owns id, or false if no member can host it.
func (p *Placement) Owner(id cluster.Identity) (cluster.Member, bool) {
	h := p.kinds[id.Kind]
	if i := h.table.Owner(rendezvous.Key(id)); i >= 0 {
		return h.members[i], true
	}
	return cluster.Member{}, false
}
