// Package failover keeps its state in a channel of capacity one. Each replaced view lists
// its failed members, and every change updates those lists.
package failover

import (
	"fmt"
	"maps"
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
	if lease.Epoch != epoch {
		return false
	}
	return lease.Until.Sub(now) > 0
}

// Gate prevents a member from activating an identity that may still be active elsewhere.
type Gate struct {
	owner Owner
	term  time.Duration
	state chan state
}

type state struct {
	known bool
	view  cluster.View
	from  time.Time // earliest activation: one lease duration after the first view
	past  []era
}

// era is an immutable record of a replaced view.
type era struct {
	members []cluster.Member
	ends    time.Time
	leaving map[string]bool // members later seen leaving
	failed  map[string]bool // members that disappeared without leaving
}

// New returns a gate that has no view yet.
func New(owner Owner, term time.Duration) *Gate {
	g := &Gate{owner: owner, term: term, state: make(chan state, 1)}
	g.state <- state{}
	return g
}

// Change installs a new view and returns the members that are gone.
func (g *Gate) Change(now time.Time, view *cluster.View) (gone []cluster.Member) {
	s := <-g.state
	defer func() { g.state <- s }()
	if !s.known {
		s = state{known: true, view: *view, from: now.Add(g.term)}
		return nil
	}
	if view.Epoch <= s.view.Epoch {
		return nil
	}
	there := make(map[string]bool)
	for _, m := range view.Members {
		there[m.ID] = m.Status != cluster.Down
	}
	for _, m := range s.view.Members {
		if !there[m.ID] && m.Status != cluster.Down {
			gone = append(gone, m)
		}
	}
	var past []era
	for _, e := range append(s.past[:len(s.past):len(s.past)], era{members: s.view.Members, ends: now.Add(g.term)}) {
		if !now.Before(e.ends) {
			continue
		}
		e.leaving = maps.Clone(e.leaving)
		if e.leaving == nil {
			e.leaving = make(map[string]bool)
		}
		for _, m := range view.Members {
			if m.Status == cluster.Leaving {
				e.leaving[m.ID] = true
			}
		}
		e.failed = make(map[string]bool)
		for _, m := range e.members {
			e.failed[m.ID] = !there[m.ID] && !e.leaving[m.ID]
		}
		past = append(past, e)
	}
	s.view, s.past = *view, past
	return gone
}

// Admit returns nil if this member may activate id now.
func (g *Gate) Admit(now time.Time, lease Lease, id cluster.Identity) error {
	s := <-g.state
	g.state <- s
	if !s.known || !MayActivate(now, lease, s.view.Epoch) {
		return g.again(g.term, "no lease")
	}
	until := s.from
	for _, e := range s.past {
		if owner, err := g.owner(id, e.members); err == nil && e.failed[owner.ID] && e.ends.After(until) {
			until = e.ends
		}
	}
	if now.Before(until) {
		return g.again(until.Sub(now), "it may still be active elsewhere")
	}
	return nil
}

func (g *Gate) again(after time.Duration, why string) error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: %s", actor.ErrNotDelivered, why), RetryAfter: after}
}
