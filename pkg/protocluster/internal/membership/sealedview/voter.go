package sealedview

import "time"

// A Voter grants leases to the members of a view. Its Node calls Grant for each renewal that arrives, and Exclude when
// a member is to be removed. Outside tests, Params.enforces is always true.
//
// By granting a lease, it promises not to help remove the member for
// Params.Lease. Its state is not durable, so a restarted process must be a different
// voter. The zero value has no view installed.
type Voter struct {
	view        Stamp
	excluded    map[string]bool          // members that get no more grants in this view
	grantExpiry map[string]time.Duration // grant expiry by member, across views; never decreases
}

// Install moves the voter to a newer view. Exclusions are cleared, but outstanding grants
// remain.
func (v *Voter) Install(params *Params, view Stamp) {
	if view.Epoch <= v.view.Epoch {
		return
	}
	v.view = view
	v.excluded = nil
	if !params.enforces(keptPromises) {
		v.grantExpiry = nil
	}
}

// Grant grants member a lease and reports whether it did. It fails if view is not the
// installed view or member is excluded.
func (v *Voter) Grant(params *Params, now time.Duration, view Stamp, member string) bool {
	switch {
	case v.view.Epoch == 0,
		view != v.view && params.enforces(sameView),
		v.excluded[member] && params.enforces(exclusion):
		return false
	}
	if v.grantExpiry == nil {
		v.grantExpiry = make(map[string]time.Duration)
	}
	v.grantExpiry[member] = max(v.grantExpiry[member], now+params.Lease)
	return true
}

// Exclude stops grants to member, if view is the installed view. Only a new view can undo
// an exclusion, because the requester may rely on it at any later time.
func (v *Voter) Exclude(view Stamp, member string) {
	if view != v.view {
		return
	}
	if v.excluded == nil {
		v.excluded = make(map[string]bool)
	}
	v.excluded[member] = true
}

// Excludes reports whether member is excluded in the installed view.
func (v *Voter) Excludes(member string) bool { return v.excluded[member] }

// Remaining returns the time until the grants to member expire.
func (v *Voter) Remaining(now time.Duration, member string) time.Duration {
	return max(0, v.grantExpiry[member]-now)
}

// Forget drops expired grants.
func (v *Voter) Forget(now time.Duration) {
	for member, expiry := range v.grantExpiry {
		if expiry <= now {
			delete(v.grantExpiry, member)
		}
	}
}
