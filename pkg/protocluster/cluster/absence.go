package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/absence"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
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

// absences tracks which members were missing from this node's view, and whether this node
// was missing from theirs.
type absences struct {
	*absence.Tracker

	node *node

	reconciling atomic.Bool   // a task is reconciling with returning members
	again       chan struct{} // signals that the last report should be reevaluated; capacity 1
	renewal     sync.Mutex    // held while deciding whether to reset the activations, and while resetting them
}

func newAbsences(n *node) *absences {
	return &absences{node: n, Tracker: absence.New(3 * n.config.gossipInterval()), again: make(chan struct{}, 1)}
}

// readmit adjusts the members of a provider's report. Returning members are marked as
// joining until they have been reconciled, and members that have been missing only
// briefly are added back.
func (a *absences) readmit(members []Member) []Member {
	n := a.node
	view, report := n.View(), make(map[string]bool, len(members))
	for _, m := range members {
		if before, in := view.At(m.Address); in && before.ID != m.ID {
			report[before.ID] = false // the member restarted, so its old ID will not return
		}
	}
	for _, m := range members {
		if m.Status != Down {
			report[m.ID] = m.Status == Up
		}
	}
	back, missing := a.Observe(report)
	if len(back)+len(missing) == 0 {
		return members
	}
	members = slices.Clone(members)
	for i, m := range members {
		if slices.Contains(back, m.ID) {
			members[i].Status = Joining
		}
	}
	for _, id := range missing {
		if m, in := view.Member(id); in {
			members = append(members, m)
		}
	}
	if len(missing) > 0 {
		n.tasks.Go("miss", func(ctx context.Context) {
			background.Sleep(ctx, absence.Grace)
			a.reevaluate()
		})
	}
	if len(back) > 0 && a.reconciling.CompareAndSwap(false, true) {
		n.tasks.Go("welcome", func(ctx context.Context) {
			a.reconcile(ctx, back)
			a.reconciling.Store(false)
			a.reevaluate() // also picks up other members that returned in the meantime
		})
	}
	return members
}

// reevaluate schedules a rebuild of the view from the last report.
func (a *absences) reevaluate() {
	select {
	case a.again <- struct{}{}:
	default:
	}
}

// reconcile notifies returning members that they were absent and acts on their replies. A
// member that does not reply is notified again later.
func (a *absences) reconcile(ctx context.Context, back []string) {
	n := a.node
	within, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	_ = n.awaitView(within, "", func(v *View) bool { // only members of the view can be dialed
		return !slices.ContainsFunc(back, func(id string) bool { _, in := v.Member(id); return !in })
	})
	answers := make(map[string]*actor.Future)
	for _, id := range back {
		if m, in := n.View().Member(id); in {
			s := a.Of(id)
			message := &clusterpb.Missed{Microseconds: uint64(s.Missing.Microseconds()), Side: s.Side, Heard: s.Heard || n.client}
			answers[id] = n.system.RequestFuture(actor.NewPID(m.Address, endpointName), message, reconcileTimeout)
		}
	}
	settled := make(map[string]bool)
	for id, f := range answers {
		reply, err := f.Wait(ctx)
		if m, ok := reply.(*clusterpb.MissedReply); ok {
			settled[id] = m.GetBeaten()
			a.resetIfDue(ctx, func() bool { return !m.GetAnew() && a.Concede(id) })
		} else if errors.Is(err, remote.ErrUnknownType) {
			settled[id] = false // an older version that lacks this protocol
		}
	}
	for id, lost := range settled {
		a.Settle(id, lost)
	}
	if len(settled) < len(back) {
		background.Sleep(ctx, reconcileTimeout/10)
	}
}

// missed handles a notice that this member was missing from the sender's view.
func (a *absences) missed(ctx context.Context, m *clusterpb.Missed) *clusterpb.MissedReply {
	if a.node.strict.membership.Load() != nil {
		return &clusterpb.MissedReply{} // with sealed views, only the view decides that a member was absent
	}
	var v absence.Verdict
	missing := time.Duration(min(m.GetMicroseconds(), 1<<50)) * time.Microsecond
	a.resetIfDue(ctx, func() bool {
		v = a.Judge(absence.Absence{Missing: missing, Side: m.GetSide(), Heard: m.GetHeard()})
		return v.Now
	})
	return &clusterpb.MissedReply{Anew: v.Reset, Beaten: v.Lost}
}

// resetIfDue drops this member's activations if due returns true, then waits briefly for
// their handlers to return.
func (a *absences) resetIfDue(ctx context.Context, due func() bool) {
	n := a.node
	var list []*activation
	renewal := &a.renewal
	renewal.Lock()
	if !n.client && due() {
		n.Logger().Warn("cluster: this member was missing from other members' views; dropping its activations without "+
			"saving", "cluster", n.config.Name)
		list = n.activations.resetAll()
	}
	renewal.Unlock()
	ctx, cancel := context.WithTimeout(ctx, resetTimeout)
	defer cancel()
	for _, a := range list {
		if a.ended.Wait(ctx) != nil {
			return
		}
	}
}

// resetAll ends all activations without letting them save, because other members have served
// their identities in the meantime. If the node is closing, no other member has taken
// over its eventual activations, so those are left to finish.
func (t *activations) resetAll() []*activation {
	t.mu.Lock()
	closed := t.closed
	t.mu.Unlock()
	list := t.filter(func(a *activation) bool { return a.kind.strict || !closed })
	t.end(list, dropped)
	t.node.eventualHandoff.takeOver(t.node.View().Members)
	return list
}
