package peers

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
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
func (r *departures) mark(members []roster.Member) []roster.Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.all) == 0 {
		return members
	}
	members = slices.Clone(members)
	for i, m := range members {
		if _, leaves := r.all[departure{m.ID, m.Address}]; leaves && m.Status < roster.Leaving {
			members[i].Status = roster.Leaving
		}
	}
	return members
}

// RecordDeparture records a member's departure. It returns once this node has stopped routing
// messages to that member and has flushed those already sent, or when ctx is done.
func (f *Follower) RecordDeparture(ctx context.Context, id, from string) {
	f.departures.add(departure{id, from})
	f.Roster.Reevaluate()
	f.Roster.Await(ctx, func(v *roster.View) bool {
		m, in := v.Member(id)
		return !in || m.Status >= roster.Leaving || m.Address != from
	})
	if m, in := f.Roster.View().Member(id); in {
		f.Remote.Settle(ctx, m.Address)
	}
}

// AnnounceDeparture makes the other members call RecordDeparture, and waits for their
// replies. A member that does not reply within timeout is probably gone too, and is ignored.
func (f *Follower) AnnounceDeparture(ctx context.Context, timeout time.Duration) {
	var answers []*actor.Future
	for _, m := range f.Roster.View().Members {
		if m.ID != f.Roster.Self().ID {
			to, m := roster.Endpoint(m.Address), &clusterpb.Retiring{Member: f.Roster.Self().ID}
			answers = append(answers, f.System.RequestFuture(to, m, timeout))
		}
	}
	for _, answer := range answers {
		_, _ = answer.Wait(ctx)
	}
}
