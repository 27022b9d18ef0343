package sealedview

import (
	"slices"
	"time"
)

// removal is one member's attempt to remove another. It may write the next view once the
// target can no longer hold a lease.
type removal struct {
	target           string
	view             Stamp
	voters           []string
	grantsExpire     map[string]time.Duration // for each voter that excludes the target, when its grants expire
	viewConfirmed    bool                     // the store has confirmed the view since the target was accused
	hasSecondAccuser bool                     // another member also accuses the target
	startedAt        time.Duration
}

func newRemoval(v *View, target string, now time.Duration) *removal {
	return &removal{target: target, view: v.Stamp, voters: v.Voters(), grantsExpire: make(map[string]time.Duration), startedAt: now}
}

// recordReply records a voter's reply to an Exclude. The target's own reply is ignored.
func (r *removal) recordReply(p *Params, now time.Duration, from string, a Excluded) {
	if from == r.target || a.View != r.view || !a.Excluded {
		return
	}
	end := now + p.Outlast(a.Remaining)
	if last, ok := r.grantsExpire[from]; !ok || end < last {
		r.grantsExpire[from] = end
	}
}

// recordStoreVote records whether the store, as a voter, excludes the target, and since when.
// Earlier reads may have granted the target a lease.
func (r *removal) recordStoreVote(p *Params, since time.Duration, excluded bool) {
	if !excluded {
		delete(r.grantsExpire, StoreVoter)
		return
	}
	r.recordReply(p, since, StoreVoter, Excluded{View: r.view, Excluded: true, Remaining: p.Lease})
}

// expiries returns the grant expiry times of the voters that exclude the target, in
// increasing order.
func (r *removal) expiries() []time.Duration {
	times := make([]time.Duration, 0, len(r.voters))
	for _, v := range r.voters {
		if t, ok := r.grantsExpire[v]; ok {
			times = append(times, t)
		}
	}
	slices.Sort(times)
	return times
}

// hasMajority reports whether a majority of the voters excludes the target, which then cannot
// renew its lease in this view.
func (r *removal) hasMajority() bool { return len(r.expiries()) >= Quorum(len(r.voters)) }
