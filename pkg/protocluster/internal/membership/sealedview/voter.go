package sealedview

import (
	"maps"
	"time"
)

// A Voter is one node's part in granting leases. Each member regularly asks the voters for a grant, and may serve while it has grants
// from a majority of them. By a grant, the voter promises not to help remove that member for Params.Lease.
//
// That makes it safe to remove a member that has stopped responding, even if it is still running:
//
//  1. Exclude makes a voter refuse further grants to the member.
//  2. Remaining tells how long the voter's earlier grants still last.
//  3. When that time has passed for a majority of the voters, the member can't have a lease, and so has stopped serving.
//
// The promises are kept only in memory, so a restarted process must join as a different member. The zero value has no view installed.
//
// The calls of Params.enforces let a test turn off one rule, to show that it is needed. Outside tests, they always return true.
type Voter struct {
	view        Stamp                    // identifies the installed view; its epoch is 0 if there is none
	excluded    map[string]bool          // the members that get no more grants in this view
	grantExpiry map[string]time.Duration // by member, when its latest grant expires, in whichever view that was given
}

// Install moves the voter to a newer view, and ignores any other. The exclusions end, but the promises remain, because a member may
// still be serving on a lease from the previous view.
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

// Grant gives member a grant, and reports whether it did. view is the view in which the member has asked. Grant refuses if that is
// not the installed one, or if the member is excluded.
func (v *Voter) Grant(params *Params, now time.Duration, view Stamp, member string) bool {
	hasNoView := v.view.Epoch == 0
	isOtherView := view != v.view && params.enforces(sameView)
	isExcluded := v.excluded[member] && params.enforces(exclusion)
	if hasNoView || isOtherView || isExcluded {
		return false
	}

	if v.grantExpiry == nil {
		v.grantExpiry = make(map[string]time.Duration)
	}
	v.grantExpiry[member] = max(v.grantExpiry[member], now+params.Lease)
	return true
}

// Exclude stops the grants to member, if view is the installed view. Only a new view can undo that, because the node that has asked
// for the exclusion may act on it at any later time.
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

// Forget drops the records of expired grants, to free their memory.
func (v *Voter) Forget(now time.Duration) {
	maps.DeleteFunc(v.grantExpiry, func(_ string, expiry time.Duration) bool { return expiry <= now })
}
