package peers

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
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

// Absences is the part of package ownership that deals with members that were absent.
type Absences interface {
	Readmit(report []roster.Member) []roster.Member
	Missed(ctx context.Context, m *clusterpb.Missed) *clusterpb.MissedReply
	Hear()
}

// A Follower installs a view for each change of membership.
type Follower struct {
	Config
	Ownership Ownership
	Loads     *Loads
	Absences  Absences
	Update    func(view *roster.View) // see cluster.Locator.Update
	Joined    func(m roster.Member, epoch uint64)
	Left      func(m roster.Member, epoch uint64, lost bool)

	departures departures
}

// Run turns the provider's reports into views until ctx is done. No other goroutine
// replaces the view.
func (f *Follower) Run(ctx context.Context) {
	joined := make(map[string]bool) // members for which Joined has been called
	for {
		report, changed := f.Roster.Reported.Load()
		view := report.View
		if report.Members != nil {
			view = f.Roster.Next(f.Absences.Readmit(f.departures.mark(report.Members)))
		}
		if view != nil && view != f.Roster.View() {
			f.Ownership.Prepare(view)
			if self := f.Roster.Self().ID; self != f.System.ID() {
				f.System.Internal(bridge.Key{}).Rename(self)
			}
			f.install(view, joined)
			f.Ownership.Installed(view)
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
func (f *Follower) install(view *roster.View, joined map[string]bool) {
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
		if m.Status == roster.Leaving && !restarted {
			f.disconnectLater(m, cause)
		} else {
			f.Remote.Disconnect(m.Address, id, cause)
		}
		if joined[m.ID] && view.Stamp.Epoch == 0 {
			f.logDeparture(m, view)
		}
		lost := m.Status != roster.Leaving
		if m.Status = roster.Down; joined[m.ID] {
			delete(joined, m.ID)
			f.Left(m, view.Epoch, lost)
		}
	}
}

// disconnectGrace is how long a departed member has to answer its remaining requests and close
// its connections.
const disconnectGrace = 2 * time.Second

// disconnectLater disconnects from a member that left gracefully after a grace period,
// unless its address has rejoined by then.
func (f *Follower) disconnectLater(m roster.Member, cause error) {
	f.Remote.Redirect(m.Address, cause) // reroute messages that have not reached it yet
	f.Tasks.Go("delayed disconnect", func(ctx context.Context) {
		if !background.Sleep(ctx, disconnectGrace) {
			return
		}
		if _, back := f.Roster.View().At(m.Address); !back {
			f.Remote.Disconnect(m.Address, "", cause)
		}
	})
}

// logDeparture logs that m is no longer in view, and why. For sealed views, package membership
// logs this instead.
func (f *Follower) logDeparture(m roster.Member, view *roster.View) {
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
