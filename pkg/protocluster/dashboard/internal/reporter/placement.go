package reporter

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// dryRunHost lets a lookup compute placement for a hypothetical view. It hosts no actors.
type dryRunHost struct {
	self cluster.Member
	view *cluster.View
}

var errDryRun = errors.New("dashboard: cannot activate an actor during a dry run")

func (i dryRunHost) Self() cluster.Member { return i.self }

func (i dryRunHost) View() *cluster.View { return i.view }

func (dryRunHost) Activate(context.Context, cluster.Identity) (*actor.PID, error) {
	return nil, errDryRun
}

func (dryRunHost) Ask(context.Context, cluster.Member, cluster.Identity) (*actor.PID, error) {
	return nil, errDryRun
}

func (dryRunHost) Retain(func(cluster.Identity) bool) {}

// Placement returns a router for view, or false if the lookup cannot compute placement
// locally. Call end to release the router.
func (r *Reporter) Placement(ctx context.Context, view *cluster.View) (router cluster.Router, end func(), ok bool) {
	self, _ := r.node.Load().Self()
	locator, err := r.lookup.Bind(dryRunHost{self, view})
	if err != nil {
		return nil, nil, false
	}
	end = func() { _ = locator.Close(ctx) } // it has no activations to clean up
	if router, ok = locator.(cluster.Router); !ok {
		end()
	}
	return router, end, ok
}

// Destinations counts, by address, where this member's identities would move if it left.
// The key "" counts identities whose kind has no other host.
func (r *Reporter) Destinations(ctx context.Context) (map[string]uint64, bool) {
	node := r.node.Load()
	self, _ := node.Self()
	view := node.View()
	others := &cluster.View{Epoch: view.Epoch}
	for _, m := range view.Members {
		if m.ID != self.ID {
			others.Members = append(others.Members, m)
		}
	}
	router, end, ok := r.Placement(ctx, others)
	if !ok {
		return nil, false
	}
	defer end()
	destinations := make(map[string]uint64)
	for _, id := range r.journal.Active() {
		owner, _ := router.Route(id)
		destinations[owner.Address]++
	}
	return destinations, true
}
