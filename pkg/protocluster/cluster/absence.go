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

// A member that stood still, or was cut off, comes back with the ID and the
// activations that it had, while others have gone on with these identities. Who has
// missed it tells it so, and counts it as up only once it has begun anew. In sealed
// views there is no need for that: there it comes back as another.

const (
	greeting = time.Second // how long those who are back have for an answer
	ending   = greeting / 2
)

// absences are who was out of this node's view, and whether this node was out of
// others'.
type absences struct {
	*absence.Tracker

	node *node

	greeting atomic.Bool   // a task settles with those who are back
	again    chan struct{} // holds one: the report is worth another look
	renewal  sync.Mutex    // held while this node decides whether to begin anew, and does
}

func newAbsences(n *node) *absences {
	return &absences{node: n, Tracker: absence.New(3 * n.config.gossipInterval()), again: make(chan struct{}, 1)}
}

// readmit returns the members of a report, of whom those are still joining who were
// out of the view, and those who have been missing in reports for a moment only.
func (a *absences) readmit(members []Member) []Member {
	n := a.node
	view, report := n.View(), make(map[string]bool, len(members))
	for _, m := range members {
		if before, in := view.At(m.Address); in && before.ID != m.ID {
			report[before.ID] = false // it was restarted, and does not come back
		}
	}
	for _, m := range members {
		if m.Status != Down {
			report[m.ID] = m.Status == Up
		}
	}
	back, missing := a.Look(report)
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
			a.lookAgain()
		})
	}
	if len(back) > 0 && a.greeting.CompareAndSwap(false, true) {
		n.tasks.Go("welcome", func(ctx context.Context) {
			a.welcome(ctx, back)
			a.greeting.Store(false)
			a.lookAgain() // also for who else is back
		})
	}
	return members
}

// lookAgain has the last report make a view once more.
func (a *absences) lookAgain() {
	select {
	case a.again <- struct{}{}:
	default:
	}
}

// welcome tells those who are back that they were missed, and takes them at their
// answer. Who does not answer is asked again.
func (a *absences) welcome(ctx context.Context, back []string) {
	n := a.node
	within, cancel := context.WithTimeout(ctx, greeting)
	defer cancel()
	_ = n.awaitView(within, "", func(v *View) bool { // only who is in the view can be called
		return !slices.ContainsFunc(back, func(id string) bool { _, in := v.Member(id); return !in })
	})
	answers := make(map[string]*actor.Future)
	for _, id := range back {
		if m, in := n.View().Member(id); in {
			s := a.Of(id)
			message := &clusterpb.Missed{Microseconds: uint64(s.Missing.Microseconds()), Side: s.Side, Heard: s.Heard || n.client}
			answers[id] = n.system.RequestFuture(actor.NewPID(m.Address, endpointName), message, greeting)
		}
	}
	settled := make(map[string]bool)
	for id, f := range answers {
		reply, err := f.Wait(ctx)
		if m, ok := reply.(*clusterpb.MissedReply); ok {
			settled[id] = m.GetBeaten()
			a.beginAnew(ctx, func() bool { return !m.GetAnew() && a.Wrong(id) })
		} else if errors.Is(err, remote.ErrUnknownType) {
			settled[id] = false // it is of a version that does not know better
		}
	}
	for id, beaten := range settled {
		a.Settle(id, beaten)
	}
	if len(settled) < len(back) {
		background.Sleep(ctx, greeting/10)
	}
}

// missed answers a node in whose view this member was missing.
func (a *absences) missed(ctx context.Context, m *clusterpb.Missed) *clusterpb.MissedReply {
	if a.node.strict.membership.Load() != nil {
		return &clusterpb.MissedReply{} // with sealed views, only the view decides that a member was absent
	}
	var v absence.Verdict
	missing := time.Duration(min(m.GetMicroseconds(), 1<<50)) * time.Microsecond
	a.beginAnew(ctx, func() bool {
		v = a.Judge(absence.Absence{Missing: missing, Side: m.GetSide(), Heard: m.GetHeard()})
		return v.Now
	})
	return &clusterpb.MissedReply{Anew: v.Anew, Beaten: v.Beaten}
}

// beginAnew drops what this member has activated if that is due, and waits a moment for
// handlers to return.
func (a *absences) beginAnew(ctx context.Context, due func() bool) {
	n := a.node
	var those []*activation
	renewal := &a.renewal
	renewal.Lock()
	if !n.client && due() {
		n.Logger().Warn("cluster: this member was out of the others' view; it begins its activations anew", "cluster", n.config.Name)
		those = n.activations.anew()
	}
	renewal.Unlock()
	ctx, cancel := context.WithTimeout(ctx, ending)
	defer cancel()
	for _, a := range those {
		if a.ended.Wait(ctx) != nil {
			return
		}
	}
}

// anew ends everything that was activated, and has none of it save anything: others
// have gone on with it. Once the node is closing, nobody has gone on with what is
// eventual.
func (t *activations) anew() []*activation {
	t.mu.Lock()
	closed := t.closed
	t.mu.Unlock()
	those := t.those(func(a *activation) bool { return a.kind.strict || !closed })
	t.end(those, dropped)
	t.node.succession.takeOver(t.node.View().Members)
	return those
}
