package cluster

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gossip"
)

// Load is a member's own report of how busy it is. It is informational only.
type Load struct {
	Heartbeat   uint64         // increases with each gossip round
	Activations map[string]int // number of activations by kind
	Pressure    float64        // runnable goroutines per processor
}

// Loads returns the latest known load of each member, keyed by member ID. Updates take a
// few gossip intervals to spread, so a member that has just joined may be missing.
func (c *Cluster) Loads() map[string]Load {
	n := c.node.Load()
	if n == nil {
		return nil
	}
	loads := make(map[string]Load)
	for _, l := range n.gossip.All() {
		load := Load{Heartbeat: l.GetHeartbeat(), Pressure: l.GetPressure(), Activations: make(map[string]int)}
		for kind, count := range l.GetActivations() {
			load.Activations[kind] = int(count)
		}
		loads[l.GetMember()] = load
	}
	return loads
}

// runGossip gossips until ctx is done. A member pushes loads to its peers, and a client
// polls a random member.
func (n *node) runGossip(ctx context.Context) {
	interval := n.config.gossipInterval()
	for background.Sleep(ctx, interval-interval/8+rand.N(interval/4)) {
		view := n.View()
		switch {
		case !n.client:
			self := slices.IndexFunc(view.Members, func(m Member) bool { return m.ID == n.Self().ID })
			m := n.gossip.Tell(n.Self().ID, n.load())
			for _, i := range n.gossip.Round(view.Epoch, self, len(view.Members)) {
				n.system.Send(actor.NewPID(view.Members[i].Address, endpointName), m)
			}
		case len(view.Members) > 0:
			// an unconnected member may have just left
			if m := view.Members[rand.IntN(len(view.Members))]; n.remote.Connected(m.Address) {
				n.fetchLoads(ctx, m, interval)
			}
		}
	}
}

// fetchLoads fetches the loads known to m.
func (n *node) fetchLoads(ctx context.Context, m Member, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	heard, err := actor.Ask[*clusterpb.Gossip](ctx, n.system, actor.NewPID(m.Address, endpointName), &clusterpb.GossipRequest{})
	if err == nil {
		n.gossip.Hear(heard, n.acceptsGossip)
	}
}

// acceptsGossip reports whether this node accepts gossip about the member.
func (n *node) acceptsGossip(member string) bool {
	_, in := n.View().Member(member)
	return in && member != n.Self().ID
}

func (n *node) load() *clusterpb.Load {
	return &clusterpb.Load{Activations: n.activations.counts(), Pressure: gossip.Pressure()}
}
