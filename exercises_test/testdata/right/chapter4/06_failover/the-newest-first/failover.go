// Package failover scans the replaced views from newest to oldest. The first view whose
// owner has failed determines the wait, because it expires last.
package failover

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Lease is a time-limited right to host the identities that one view assigns to the
// holder.
type Lease struct {
	Epoch uint64
	Until time.Time
}

// Owner returns the member that owns id.
type Owner func(id cluster.Identity, members []cluster.Member) (cluster.Member, error)

// MayActivate reports whether the holder of a lease may act on it.
func MayActivate(now time.Time, lease Lease, epoch uint64) bool {
	return lease.Epoch == epoch && now.Compare(lease.Until) < 0
}

type seen struct {
	*cluster.View
	replaced time.Time
}

// Gate prevents a member from activating an identity that may still be active elsewhere.
type Gate struct {
	owner Owner
	term  time.Duration

	mu    sync.RWMutex
	first time.Time
	views []seen // newest first
}

// New returns a gate that has no view yet.
func New(owner Owner, term time.Duration) *Gate { return &Gate{owner: owner, term: term} }

// Change installs a new view and returns the members that are gone.
func (g *Gate) Change(now time.Time, view *cluster.View) []cluster.Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.views) == 0 {
		g.first = now
		g.views = []seen{{View: view}}
		return nil
	}
	last := g.views[0].View
	if last.Epoch >= view.Epoch {
		return nil
	}
	views := []seen{{View: view}, {last, now}}
	for _, v := range g.views[1:] {
		if now.Sub(v.replaced) < g.term {
			views = append(views, v)
		}
	}
	g.views = views
	return slices.DeleteFunc(slices.Clone(last.Members), func(m cluster.Member) bool {
		return m.Status == cluster.Down || g.views[0].has(m.ID)
	})
}

func (v seen) has(id string) bool {
	return slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.ID == id && m.Status < cluster.Down })
}

// Admit returns nil if this member may activate id now.
func (g *Gate) Admit(now time.Time, lease Lease, id cluster.Identity) error {
	g.mu.RLock()
	views, first := g.views, g.first
	g.mu.RUnlock()
	if len(views) == 0 || !MayActivate(now, lease, views[0].Epoch) {
		return &actor.RejectedError{Reason: fmt.Errorf("no valid lease: %w", actor.ErrNotDelivered), RetryAfter: g.term / 8}
	}
	since := first
	left := map[string]bool{}
	for _, v := range views[1:] {
		if now.Sub(v.replaced) >= g.term {
			break
		}
		if owner, err := g.owner(id, v.Members); err == nil && !views[0].has(owner.ID) && !left[owner.ID] {
			since = v.replaced
			break
		}
		for _, m := range v.Members {
			left[m.ID] = left[m.ID] || m.Status == cluster.Leaving
		}
	}
	if wait := g.term - now.Sub(since); wait > 0 {
		return &actor.RejectedError{Reason: fmt.Errorf("%s may still have another owner: %w", id, actor.ErrNotDelivered), RetryAfter: wait}
	}
	return nil
}
