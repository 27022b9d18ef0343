package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// report is the membership according to the provider.
type report struct {
	members []Member // nil before the first report
	view    *View    // set instead of members for a sealed view
}

// follow turns the provider's reports into views until ctx is done. No other goroutine
// replaces the view.
func (n *node) follow(ctx context.Context) {
	joined := make(map[string]bool) // members for which MemberJoined has been published
	passed := func() {}
	defer func() { passed() }()
	for {
		report, changed := n.reported.Load()
		view, again := n.next(report)
		if view != n.View() {
			if self := n.Self().ID; self != n.system.ID() {
				n.system.Rename(self)
			}
			n.install(view, joined)
			passed() // the new view's release supersedes the previous one
			passed = n.strict.release(view)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

// next returns the view that results from a report, or the current view if nothing has
// changed. The channel signals when the report should be evaluated again.
func (n *node) next(r report) (view *View, again <-chan struct{}) {
	switch view = n.View(); {
	case r.members != nil:
		view = view.next(n.absences.readmit(n.departures.mark(r.members)), n.Self())
	case r.view != nil:
		view = r.view
	}
	n.eventualHandoff.prepare(view)
	return view, n.absences.again
}

// install makes view the current view and notifies the components that depend on it.
func (n *node) install(view *View, joined map[string]bool) {
	old := n.View()
	n.locator.Update(view) // update first, so that no stale placement is cached under the new epoch
	n.cluster.view.Store(view)
	n.gossip.Retain(func(id string) bool { _, in := view.Member(id); return in })
	for _, m := range view.Members {
		if m.Status == Up && !joined[m.ID] {
			joined[m.ID] = true
			n.system.Events().Publish(&MemberJoined{Member: m, Epoch: view.Epoch})
		}
	}
	for _, m := range old.Members {
		if _, in := view.Member(m.ID); in || m.ID == n.Self().ID {
			continue
		}
		id := m.ID
		_, restarted := view.At(m.Address)
		if !restarted || view.stamp.Epoch > 0 {
			id = "" // the same process may return, under a new member ID if views are sealed
		}
		cause := fmt.Errorf("cluster: member %s at %s left in epoch %d", m.ID, m.Address, view.Epoch)
		if m.Status == Leaving && !restarted {
			n.disconnectLater(m, cause)
		} else {
			n.remote.Disconnect(m.Address, id, cause)
		}
		if joined[m.ID] && view.stamp.Epoch == 0 {
			n.logDeparture(m, view)
		}
		lost := m.Status != Leaving
		if m.Status = Down; joined[m.ID] {
			delete(joined, m.ID)
			n.system.Events().Publish(&MemberLeft{Member: m, Epoch: view.Epoch, Lost: lost})
		}
	}
}

// disconnectGrace is how long a departed member has to answer its remaining requests and close
// its connections.
const disconnectGrace = 2 * time.Second

// disconnectLater disconnects from a member that left gracefully after a grace period,
// unless its address has rejoined by then.
func (n *node) disconnectLater(m Member, cause error) {
	n.remote.Redirect(m.Address, cause) // reroute messages that have not reached it yet
	n.tasks.Go("delayed disconnect", func(ctx context.Context) {
		if !background.Sleep(ctx, disconnectGrace) {
			return
		}
		if _, back := n.View().At(m.Address); !back {
			n.remote.Disconnect(m.Address, "", cause)
		}
	})
}
