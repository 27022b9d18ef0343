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

// A ViewInstaller installs a view for each change of membership. The node runs it in a task of its own, and it tells the
// other parts, the transport and the application about each member that comes or goes.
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
func (vi *ViewInstaller) Run(ctx context.Context) {
	joined := make(map[string]bool) // members for which Joined has been called
	for {
		report, changed := vi.Roster.Reported.Load()
		view := report.View
		if report.Members != nil {
			view = vi.Roster.Next(vi.Healer.Readmit(vi.departures.mark(report.Members)))
		}
		if view != nil && view != vi.Roster.View() {
			vi.Ownership.Prepare(view)
			if self := vi.Roster.Self().ID; self != vi.System.ID() {
				vi.System.Internal(hooks.Key{}).Rename(self)
			}
			vi.install(view, joined)
			vi.Ownership.Installed(view)
			vi.Reroute()
		}
		select {
		case <-changed:
		case <-vi.Roster.Again:
		case <-ctx.Done():
			return
		}
	}
}

// install makes view the current view and notifies the components that depend on it.
func (vi *ViewInstaller) install(view *roster.View, joined map[string]bool) {
	old := vi.Roster.View()
	vi.Update(view) // update first, so that no stale placement is cached under the new epoch
	vi.Roster.Views.Store(view)
	vi.Loads.state.Retain(view.Has)
	for _, m := range view.Members {
		if m.Status == roster.Up && !joined[m.ID] {
			joined[m.ID] = true
			vi.Joined(m, view.Epoch)
		}
	}
	for _, m := range old.Members {
		if !view.Has(m.ID) && m.ID != vi.Roster.Self().ID {
			vi.dropMember(m, view, joined[m.ID])
			delete(joined, m.ID)
		}
	}
}

// dropMember disconnects from m, which is missing from the new view. It reports the departure if m's arrival was reported.
func (vi *ViewInstaller) dropMember(m roster.Member, view *roster.View, hadJoined bool) {
	_, restarted := view.At(m.Address)
	isSealed := view.Stamp.Epoch > 0
	lost := m.Status != roster.Leaving || slices.Contains(view.Removed, m.ID)
	cause := fmt.Errorf("cluster: member %s at %s left in epoch %d", m.ID, m.Address, view.Epoch)
	switch {
	case !lost && !restarted:
		vi.disconnectLater(m, cause)
	case restarted && !isSealed: // only that process is gone
		vi.Remote.Internal(hooks.Key{}).Disconnect(m.Address, m.ID, cause)
	default: // the same process may return, under a new member ID if views are sealed
		vi.Remote.Internal(hooks.Key{}).Disconnect(m.Address, "", cause)
	}

	if !hadJoined {
		return
	}
	if !isSealed {
		vi.logDeparture(m, view)
	}
	m.Status = roster.Down
	vi.Left(m, view.Epoch, lost)
}

// DisconnectRemoved disconnects from the members that were up when Run returned, and that the sealed view has lost since.
func (vi *ViewInstaller) DisconnectRemoved() {
	report, _ := vi.Roster.Reported.Load()
	if report.View == nil {
		return
	}
	for _, m := range others(vi.Roster) {
		if !report.View.Has(m.ID) {
			left := fmt.Errorf("cluster: member %s at %s left by epoch %d", m.ID, m.Address, report.View.Epoch)
			vi.Remote.Internal(hooks.Key{}).Disconnect(m.Address, "", left)
		}
	}
}

// disconnectGrace is how long a departed member has to answer its remaining requests and close
// its connections.
const disconnectGrace = 2 * time.Second

// disconnectLater disconnects from a member that left gracefully after a grace period,
// unless its address has rejoined by then.
func (vi *ViewInstaller) disconnectLater(m roster.Member, cause error) {
	vi.Remote.Internal(hooks.Key{}).Redirect(m.Address, cause) // reroute messages that have not reached it yet
	vi.Tasks.Go("delayed disconnect", func(ctx context.Context) {
		if !background.Sleep(ctx, disconnectGrace) {
			return
		}
		if _, back := vi.Roster.View().At(m.Address); !back {
			vi.Remote.Internal(hooks.Key{}).Disconnect(m.Address, "", cause)
		}
	})
}

// logDeparture logs that m is no longer in view, and why. For sealed views, package membership
// logs this instead.
func (vi *ViewInstaller) logDeparture(m roster.Member, view *roster.View) {
	about := []any{"id", m.ID, "address", m.Address, "epoch", view.Epoch}
	switch _, restarted := view.At(m.Address); {
	case vi.Roster.Client:
	case m.Status == roster.Leaving:
		vi.System.Logger().Info("cluster: member left", about...)
	case restarted:
		vi.System.Logger().Warn("cluster: member lost because a new member started at its address", about...)
	default:
		vi.System.Logger().Warn("cluster: member lost because it stopped responding", about...)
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
func (vi *ViewInstaller) RecordDeparture(ctx context.Context, id, from string) {
	vi.departures.add(departure{id, from})
	vi.Roster.Reevaluate()
	vi.Roster.Await(ctx, func(v *roster.View) bool {
		m, in := v.Member(id)
		return !in || m.Status >= roster.Leaving || m.Address != from
	})
	if m, in := vi.Roster.View().Member(id); in {
		vi.Remote.Internal(hooks.Key{}).AwaitConnection(ctx, m.Address)
	}
}

// AnnounceDeparture makes the other members call RecordDeparture, and waits for their
// replies. A member that does not reply within timeout is probably gone too, and is ignored.
func (vi *ViewInstaller) AnnounceDeparture(ctx context.Context, timeout time.Duration) {
	var answers []*actor.Future
	for _, m := range vi.Roster.View().Members {
		if m.ID != vi.Roster.Self().ID {
			to, m := roster.Endpoint(m.Address), &clusterpb.Retiring{Member: vi.Roster.Self().ID}
			answers = append(answers, vi.System.RequestFuture(to, m, timeout))
		}
	}
	for _, answer := range answers {
		_, _ = answer.Wait(ctx)
	}
}

// TransferInterruptCount adds n to another member's count of interrupted calls, because this member is about to exit, probably
// before its metrics are read again. It does not wait for a reply.
func (vi *ViewInstaller) TransferInterruptCount(n uint64) {
	members := vi.Roster.View().Members
	if i := slices.IndexFunc(members, func(m roster.Member) bool { return m.Status == roster.Up }); i >= 0 && n > 0 {
		news := &clusterpb.Retiring{Member: vi.Roster.Self().ID, Interrupted: n}
		vi.System.RequestFuture(roster.Endpoint(members[i].Address), news, time.Second)
	}
}
