package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// departures is the set of members that have announced their departure directly to this
// node. The provider may report the departure later, and may even report a short-lived
// member as up after its announcement. The zero value is ready to use, and it is safe for
// concurrent use.
type departures struct {
	mu  sync.Mutex
	all map[departure]time.Time // when each was announced
}

// departure is an announcement that the member id is leaving. It counts only if it
// came from that member's own address.
type departure struct{ id, from string }

// departureTTL is how long an announcement is kept. Providers have caught up by then.
const departureTTL = time.Minute

func (r *departures) add(d departure) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.all, func(_ departure, at time.Time) bool { return time.Since(at) > departureTTL })
	if r.all == nil {
		r.all = make(map[departure]time.Time)
	}
	r.all[d] = time.Now()
}

// mark returns members with the status Leaving set on those that have announced their
// departure.
func (r *departures) mark(members []Member) []Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.all) == 0 {
		return members
	}
	members = slices.Clone(members)
	for i, m := range members {
		if _, leaves := r.all[departure{m.ID, m.Address}]; leaves && m.Status < Leaving {
			members[i].Status = Leaving
		}
	}
	return members
}

// recordDeparture records a member's departure. It returns once this node has stopped routing
// messages to that member and has flushed those already sent, or when ctx is done.
func (n *node) recordDeparture(ctx context.Context, id, from string) {
	n.departures.add(departure{id, from})
	n.absences.reevaluate()
	_ = n.awaitView(ctx, "", func(v *View) bool {
		m, in := v.Member(id)
		return !in || m.Status >= Leaving || m.Address != from
	})
	if m, in := n.View().Member(id); in {
		n.remote.Settle(ctx, m.Address)
	}
}
