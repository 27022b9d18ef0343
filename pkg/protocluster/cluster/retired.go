package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// retired are the members that have told this node that they leave. A provider may say so
// later, and before that even that they are up, if they were so for a moment only. The zero
// value is ready; its methods may be called concurrently.
type retired struct {
	mu  sync.Mutex
	all map[departure]time.Time // when each was announced
}

// departure is an announcement that the member id is leaving. It counts only if it
// came from that member's own address.
type departure struct{ id, from string }

// retiredFor is how long it is remembered. By then providers have told it as well.
const retiredFor = time.Minute

func (r *retired) add(d departure) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.all, func(_ departure, at time.Time) bool { return time.Since(at) > retiredFor })
	if r.all == nil {
		r.all = make(map[departure]time.Time)
	}
	r.all[d] = time.Now()
}

// mark returns the members of a report, of whom those are leaving who have said so.
func (r *retired) mark(members []Member) []Member {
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

// retire returns when this node sends nothing new to a member that leaves, and what it has sent
// is on its way, or ctx ends.
func (n *node) retire(ctx context.Context, id, from string) {
	n.retired.add(departure{id, from})
	n.absences.lookAgain()
	_ = n.awaitView(ctx, "", func(v *View) bool {
		m, in := v.Member(id)
		return !in || m.Status >= Leaving || m.Address != from
	})
	if m, in := n.View().Member(id); in {
		n.remote.Settle(ctx, m.Address)
	}
}
