package peers

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/gossip"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// LoadGossip spreads each member's load to all nodes.
type LoadGossip struct {
	Config
	Interval    time.Duration            // between two rounds of gossip
	Activations func() map[string]uint64 // returns this member's number of activations by kind

	state gossip.State
}

// Run gossips until ctx is done. A member pushes loads to its peers, and a client
// polls a random member.
func (l *LoadGossip) Run(ctx context.Context) {
	for background.Sleep(ctx, l.Interval-l.Interval/8+rand.N(l.Interval/4)) {
		view := l.Roster.View()
		switch {
		case !l.Roster.Client:
			self := slices.IndexFunc(view.Members, func(m roster.Member) bool { return m.ID == l.Roster.Self().ID })
			m := l.Tell()
			for _, i := range l.state.Round(view.Epoch, self, len(view.Members)) {
				l.System.Send(roster.Endpoint(view.Members[i].Address), m)
			}
		case len(view.Members) > 0:
			// an unconnected member may have just left
			if m := view.Members[rand.IntN(len(view.Members))]; l.Remote.Internal(hooks.Key{}).Connected(m.Address) {
				l.fetch(ctx, m, l.Interval)
			}
		}
	}
}

// Tell returns the loads known to this node, including its own.
func (l *LoadGossip) Tell() *clusterpb.Gossip {
	return l.state.Tell(l.Roster.Self().ID, &clusterpb.Load{Activations: l.Activations(), Pressure: gossip.Pressure()})
}

// Hear merges the loads that another node has sent.
func (l *LoadGossip) Hear(m *clusterpb.Gossip) {
	l.state.Hear(m, func(member string) bool { return l.Roster.View().Has(member) && member != l.Roster.Self().ID })
}

// All returns the latest known load of each member.
func (l *LoadGossip) All() []*clusterpb.Load { return l.state.All() }

// fetch fetches the loads known to m.
func (l *LoadGossip) fetch(ctx context.Context, m roster.Member, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	heard, err := actor.Ask[*clusterpb.Gossip](ctx, l.System, roster.Endpoint(m.Address), &clusterpb.GossipRequest{})
	if err == nil {
		l.Hear(heard)
	}
}

const (
	// connectTimeout is how long a new client waits for a member's first reply.
	connectTimeout = 250 * time.Millisecond
	// reconnectInterval is how often a client checks its connections. It skips one check
	// before redialing, because a member that has just disconnected may be leaving.
	reconnectInterval = time.Second
)

// Connect keeps a client connected to every member until ctx is done. A member can send
// to a client's actors only over a connection that the client opened, and a virtual actor
// that holds such a PID may be on any member. It closes done once every member of the
// first view has replied or timed out.
func (l *LoadGossip) Connect(ctx context.Context, done chan<- struct{}) {
	first := sync.OnceFunc(func() { close(done) })
	defer first()
	again := time.NewTicker(reconnectInterval)
	defer again.Stop()
	met := make(map[string]time.Time) // when each member was last connected or dialed, by ID
	for {
		view, changed := l.Roster.Views.Load()
		now := make(map[string]time.Time, len(view.Members))
		var answers sync.WaitGroup
		for _, m := range view.Members {
			last, known := met[m.ID]
			if l.Remote.Internal(hooks.Key{}).Connected(m.Address) {
				last = time.Now()
			} else if !known || time.Since(last) > reconnectInterval*3/2 {
				last = time.Now()
				answers.Go(func() { l.fetch(ctx, m, connectTimeout) })
			}
			now[m.ID] = last
		}
		met = now
		answers.Wait()
		first()
		select {
		case <-changed:
		case <-again.C:
		case <-ctx.Done():
			return
		}
	}
}
