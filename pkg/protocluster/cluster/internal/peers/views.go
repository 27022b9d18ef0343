package peers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Config is what the types of this package need from their node.
type Config struct {
	System *actor.System
	Remote *remote.Remote
	Roster *roster.Roster
	Tasks  *background.Tasks
}

// Ownership is the part of package ownership that follows the views.
type Ownership interface {
	Prepare(view *roster.View)
	Installed(view *roster.View)
}

// PartitionHealer is the part of package ownership that deals with members that were absent.
type PartitionHealer interface {
	Readmit(report []roster.Member) []roster.Member
	Missed(ctx context.Context, m *clusterpb.Missed) *clusterpb.MissedReply
	Hear()
}

// A ViewInstaller installs a view for each change of membership.
type ViewInstaller struct {
	Config
	Ownership Ownership
	Loads     *LoadGossip
	Healer    PartitionHealer
	Update    func(view *roster.View) // see cluster.Locator.Update
	Reroute   func()                  // called once a view is installed
	Joined    func(m roster.Member, epoch uint64)
	Left      func(m roster.Member, epoch uint64, lost bool)

	departures departures
}

// Run turns the provider's reports into views until ctx is done. No other goroutine
// replaces the view.
func (f *ViewInstaller) Run(ctx context.Context) {
	joined := make(map[string]bool) // members for which Joined has been called
	for {
		report, changed := f.Roster.Reported.Load()
		view := report.View
		if report.Members != nil {
			view = f.Roster.Next(f.Healer.Readmit(f.departures.mark(report.Members)))
		}
		if view != nil && view != f.Roster.View() {
			f.Ownership.Prepare(view)
			if self := f.Roster.Self().ID; self != f.System.ID() {
				f.System.Internal(hooks.Key{}).Rename(self)
			}
			f.install(view, joined)
			f.Ownership.Installed(view)
			f.Reroute()
		}
		select {
		case <-changed:
		case <-f.Roster.Again:
		case <-ctx.Done():
			return
		}
	}
}

// install makes view the current view and notifies the components that depend on it.
func (f *ViewInstaller) install(view *roster.View, joined map[string]bool) {
	old := f.Roster.View()
	f.Update(view) // update first, so that no stale placement is cached under the new epoch
	f.Roster.Views.Store(view)
	f.Loads.state.Retain(view.Has)
	for _, m := range view.Members {
		if m.Status == roster.Up && !joined[m.ID] {
			joined[m.ID] = true
			f.Joined(m, view.Epoch)
		}
	}
	for _, m := range old.Members {
		if view.Has(m.ID) || m.ID == f.Roster.Self().ID {
			continue
		}
		id := m.ID
		_, restarted := view.At(m.Address)
		if !restarted || view.Stamp.Epoch > 0 {
			id = "" // the same process may return, under a new member ID if views are sealed
		}
		cause := fmt.Errorf("cluster: member %s at %s left in epoch %d", m.ID, m.Address, view.Epoch)
		lost := m.Status != roster.Leaving || slices.Contains(view.Removed, m.ID)
		if !lost && !restarted {
			f.disconnectLater(m, cause)
		} else {
			f.Remote.Internal(hooks.Key{}).Disconnect(m.Address, id, cause)
		}
		if joined[m.ID] && view.Stamp.Epoch == 0 {
			f.logDeparture(m, view)
		}
		if m.Status = roster.Down; joined[m.ID] {
			delete(joined, m.ID)
			f.Left(m, view.Epoch, lost)
		}
	}
}

// DisconnectRemoved disconnects from the members that were up when Run returned, and that the sealed view has lost since.
func (f *ViewInstaller) DisconnectRemoved() {
	report, _ := f.Roster.Reported.Load()
	if report.View == nil {
		return
	}
	for _, m := range others(f.Roster) {
		if !report.View.Has(m.ID) {
			left := fmt.Errorf("cluster: member %s at %s left by epoch %d", m.ID, m.Address, report.View.Epoch)
			f.Remote.Internal(hooks.Key{}).Disconnect(m.Address, "", left)
		}
	}
}

// disconnectGrace is how long a departed member has to answer its remaining requests and close
// its connections.
const disconnectGrace = 2 * time.Second

// disconnectLater disconnects from a member that left gracefully after a grace period,
// unless its address has rejoined by then.
func (f *ViewInstaller) disconnectLater(m roster.Member, cause error) {
	f.Remote.Internal(hooks.Key{}).Redirect(m.Address, cause) // reroute messages that have not reached it yet
	f.Tasks.Go("delayed disconnect", func(ctx context.Context) {
		if !background.Sleep(ctx, disconnectGrace) {
			return
		}
		if _, back := f.Roster.View().At(m.Address); !back {
			f.Remote.Internal(hooks.Key{}).Disconnect(m.Address, "", cause)
		}
	})
}

// logDeparture logs that m is no longer in view, and why. For sealed views, package membership
// logs this instead.
func (f *ViewInstaller) logDeparture(m roster.Member, view *roster.View) {
	about := []any{"id", m.ID, "address", m.Address, "epoch", view.Epoch}
	switch _, restarted := view.At(m.Address); {
	case f.Roster.Client:
	case m.Status == roster.Leaving:
		f.System.Logger().Info("cluster: member left", about...)
	case restarted:
		f.System.Logger().Warn("cluster: member lost because a new member started at its address", about...)
	default:
		f.System.Logger().Warn("cluster: member lost because it stopped responding", about...)
	}
}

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
func (f *ViewInstaller) RecordDeparture(ctx context.Context, id, from string) {
	f.departures.add(departure{id, from})
	f.Roster.Reevaluate()
	f.Roster.Await(ctx, func(v *roster.View) bool {
		m, in := v.Member(id)
		return !in || m.Status >= roster.Leaving || m.Address != from
	})
	if m, in := f.Roster.View().Member(id); in {
		f.Remote.Internal(hooks.Key{}).AwaitConnection(ctx, m.Address)
	}
}

// AnnounceDeparture makes the other members call RecordDeparture, and waits for their
// replies. A member that does not reply within timeout is probably gone too, and is ignored.
func (f *ViewInstaller) AnnounceDeparture(ctx context.Context, timeout time.Duration) {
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

// TransferInterruptCount adds n to another member's count of interrupted calls, because this member is about to exit, probably
// before its metrics are read again. It does not wait for a reply.
func (f *ViewInstaller) TransferInterruptCount(n uint64) {
	members := f.Roster.View().Members
	if i := slices.IndexFunc(members, func(m roster.Member) bool { return m.Status == roster.Up }); i >= 0 && n > 0 {
		news := &clusterpb.Retiring{Member: f.Roster.Self().ID, Interrupted: n}
		f.System.RequestFuture(roster.Endpoint(members[i].Address), news, time.Second)
	}
}
