// Package failover is the exercise Failover: using leases to take over safely from a failed
// member.
package failover

import (
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Lease is a time-limited right to host the identities that one view assigns to the
// holder.
type Lease struct {
	Epoch uint64    // epoch of that view
	Until time.Time // first instant at which the lease is no longer valid
}

// Owner returns the member that owns id, or an error if there is none.
type Owner func(id cluster.Identity, members []cluster.Member) (cluster.Member, error)

// MayActivate reports whether the holder of lease may start an activation or let one
// handle a message at time now. The epoch argument is the latest epoch that the holder
// has seen. A lease for any other epoch is invalid.
func MayActivate(now time.Time, lease Lease, epoch uint64) bool {
	return lease.Epoch == epoch && now.Before(lease.Until)
}

// Gate prevents a member from activating an identity that may still be active elsewhere.
// It is safe for concurrent use.
type Gate struct {
	owner Owner
	term  time.Duration

	mu   sync.Mutex    // guards the fields below
	view *cluster.View // the current view; nil until the first Change

	past []replaced
}

// replaced is a view that has been superseded. A nil view stands for those from before the first.
type replaced struct {
	view    *cluster.View
	expires time.Time
}

// New returns a gate that has no view yet. The term argument is the lease duration,
// measured from when a lease is requested.
func New(owner Owner, term time.Duration) *Gate {
	return &Gate{owner: owner, term: term}
}

// Change installs a new view and returns the members that are gone, so that the caller
// can invalidate their PIDs. It ignores a view that is not newer than the current one.
func (g *Gate) Change(now time.Time, view *cluster.View) (gone []cluster.Member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.view != nil {
		if view.Epoch <= g.view.Epoch {
			return nil
		}
		for _, m := range g.view.Members {
			if m.Status != cluster.Down && !present(m, view) {
				gone = append(gone, m)
			}
		}
	}

	g.past = append(g.past, replaced{g.view, now.Add(g.term)})

	g.view = view
	return gone
}

// Admit returns nil if this member may activate id, which the current view assigns to it,
// at time now. It rejects the activation if lease is invalid, or if a previous owner of
// id has failed and may still hold a lease. The error is an [*actor.RejectedError] that
// matches [actor.ErrNotDelivered] and has RetryAfter set.
//
// After the optional round, Admit does not wait for an owner that was seen leaving before
// it disappeared, because that owner has already stopped its actors.
func (g *Gate) Admit(now time.Time, lease Lease, id cluster.Identity) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	reason := fmt.Errorf("failover: %s must wait: %w", id, actor.ErrNotDelivered)
	if g.view == nil || !MayActivate(now, lease, g.view.Epoch) {
		return &actor.RejectedError{Reason: reason, RetryAfter: g.term}
	}

	var wait time.Duration
	for _, r := range g.past {
		if r.view != nil {
			if owner, err := g.owner(id, r.view.Members); err != nil || present(owner, g.view) {
				continue
			}
		}
		wait = max(wait, r.expires.Sub(now))
	}
	if wait > 0 {
		return &actor.RejectedError{Reason: reason, RetryAfter: wait}
	}
	return nil
}

// present reports whether m is in view and is not down.
func present(m cluster.Member, view *cluster.View) bool {
	latest, ok := view.Member(m.ID)
	return ok && latest.Status != cluster.Down
}
