package sealedview

import "time"

// Voter is a voter. By granting a lease, it promises not to help remove the member for
// Params.Lease. Its state is not durable, so a restarted process must be a different
// voter. The zero value has no view installed.
type Voter struct {
	view     Stamp
	excluded map[string]bool          // members that get no more grants in this view
	until    map[string]time.Duration // grant expiry by member, across views; never decreases
}

// Install moves the voter to a newer view. Exclusions are cleared, but outstanding grants
// remain.
func (g *Voter) Install(p *Params, view Stamp) {
	if view.Epoch <= g.view.Epoch {
		return
	}
	g.view, g.excluded = view, nil
	if !p.keeps(keptPromises) {
		g.until = nil
	}
}

// Grant grants member a lease and reports whether it did. It fails if view is not the
// installed view or member is excluded.
func (g *Voter) Grant(p *Params, now time.Duration, view Stamp, member string) bool {
	switch {
	case g.view.Epoch == 0,
		view != g.view && p.keeps(sameView),
		g.excluded[member] && p.keeps(exclusion):
		return false
	}
	if g.until == nil {
		g.until = make(map[string]time.Duration)
	}
	g.until[member] = max(g.until[member], now+p.Lease)
	return true
}

// Exclude stops grants to member, if view is the installed view. Only a new view can undo
// an exclusion, because the requester may rely on it at any later time.
func (g *Voter) Exclude(view Stamp, member string) {
	if view != g.view {
		return
	}
	if g.excluded == nil {
		g.excluded = make(map[string]bool)
	}
	g.excluded[member] = true
}

// Excludes reports whether member is excluded in the installed view.
func (g *Voter) Excludes(member string) bool { return g.excluded[member] }

// Remaining returns the time until the grants to member expire.
func (g *Voter) Remaining(now time.Duration, member string) time.Duration {
	return max(0, g.until[member]-now)
}

// Forget drops expired grants.
func (g *Voter) Forget(now time.Duration) {
	for member, until := range g.until {
		if until <= now {
			delete(g.until, member)
		}
	}
}
