package ownership

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// A member that was paused or partitioned returns with its old ID and its old
// activations, although other members have served those identities in the meantime. Each
// node that missed the member notifies it, and treats it as up only after it has reset
// its activations. Sealed views don't need this, because there a removed member rejoins
// under a new ID.

const (
	reconcileTimeout = time.Second // how long a returning member has to reply
	resetTimeout     = reconcileTimeout / 2
)

// PartitionHealer tracks which members were missing from this node's view, and whether this node
// was missing from theirs.
type PartitionHealer struct {
	*Config
	tracker *absenceTracker
	sealed  func() bool // reports whether this member uses sealed views
	reset   func() []*activation.Activation

	reconciling atomic.Bool // a task is reconciling with returning members
	resetMu     sync.Mutex  // held while deciding whether to reset the activations, and while resetting them
}

// Hear records that a message arrived from another member or a client.
func (s *PartitionHealer) Hear() { s.tracker.Hear() }

// Readmit adjusts the members of a provider's report. Returning members are marked as
// joining until they have been reconciled, and members that have been missing only
// briefly are added back.
func (s *PartitionHealer) Readmit(members []roster.Member) []roster.Member {
	view, report := s.Roster.View(), make(map[string]bool, len(members))
	for _, m := range members {
		if before, in := view.At(m.Address); in && before.ID != m.ID {
			report[before.ID] = false // the member restarted, so its old ID will not return
		}
	}
	for _, m := range members {
		if m.Status != roster.Down {
			report[m.ID] = m.Status == roster.Up
		}
	}
	back, missing := s.tracker.Observe(report)
	if len(back)+len(missing) == 0 {
		return members
	}
	members = slices.Clone(members)
	for i, m := range members {
		if slices.Contains(back, m.ID) {
			members[i].Status = roster.Joining
		}
	}
	for _, id := range missing {
		if m, in := view.Member(id); in {
			members = append(members, m)
		}
	}
	if len(missing) > 0 {
		s.Tasks.Go("miss", func(ctx context.Context) {
			background.Sleep(ctx, grace)
			s.Roster.Reevaluate()
		})
	}
	if len(back) > 0 && s.reconciling.CompareAndSwap(false, true) {
		s.Tasks.Go("welcome", func(ctx context.Context) {
			s.reconcile(ctx, back)
			s.reconciling.Store(false)
			s.Roster.Reevaluate() // also picks up other members that returned in the meantime
		})
	}
	return members
}

// reconcile notifies returning members that they were absent and acts on their replies. A
// member that does not reply is notified again later.
func (s *PartitionHealer) reconcile(ctx context.Context, back []string) {
	within, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	s.Roster.Await(within, func(v *roster.View) bool { // only members of the view can be dialed
		return !slices.ContainsFunc(back, func(id string) bool { return !v.Has(id) })
	})
	answers := make(map[string]*actor.Future)
	for _, id := range back {
		if m, in := s.Roster.View().Member(id); in {
			notice := s.tracker.NoticeFor(id)
			message := &clusterpb.Missed{
				Microseconds: uint64(notice.Missing.Microseconds()),
				Side:         notice.Side,
				Heard:        notice.HeardOthers || s.Roster.Client,
			}
			answers[id] = s.System.RequestFuture(roster.Endpoint(m.Address), message, reconcileTimeout)
		}
	}
	hasLost := make(map[string]bool) // for each member that has replied, whether it lost to this node's side
	for id, f := range answers {
		reply, _ := f.Wait(ctx)
		if m, ok := reply.(*clusterpb.MissedReply); ok {
			hasLost[id] = m.GetBeaten()
			hasReset := m.GetAnew() // if it has not, its side has won
			s.resetIfDue(ctx, func() bool { return !hasReset && s.tracker.Concede(id) })
		}
	}
	for id, lost := range hasLost {
		s.tracker.Resolve(id, lost)
	}
	if len(hasLost) < len(back) {
		background.Sleep(ctx, reconcileTimeout/10)
	}
}

// Missed handles a notice that this member was missing from the sender's view. The reply is this member's verdict,
// whose Reset and Lost are called Anew and Beaten in the wire protocol.
func (s *PartitionHealer) Missed(ctx context.Context, m *clusterpb.Missed) *clusterpb.MissedReply {
	if s.sealed() {
		return &clusterpb.MissedReply{} // with sealed views, only the view decides that a member was absent
	}
	var v verdict
	missing := time.Duration(min(m.GetMicroseconds(), 1<<50)) * time.Microsecond
	s.resetIfDue(ctx, func() bool {
		v = s.tracker.Judge(absenceNotice{Missing: missing, Side: m.GetSide(), HeardOthers: m.GetHeard()})
		return v.Now
	})
	return &clusterpb.MissedReply{Anew: v.Reset, Beaten: v.Lost}
}

// resetIfDue drops this member's activations if due returns true, then waits briefly for
// their handlers to return.
func (s *PartitionHealer) resetIfDue(ctx context.Context, due func() bool) {
	var list []*activation.Activation
	s.resetMu.Lock()
	if !s.Roster.Client && due() {
		s.System.Logger().Warn("cluster: this member was missing from other members' views; dropping its activations without "+
			"saving", "cluster", s.Name)
		list = s.reset()
	}
	s.resetMu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, resetTimeout)
	defer cancel()
	activation.AwaitStop(ctx, list)
}
