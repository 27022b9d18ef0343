package sealedview

import "time"

// Protections returns functions that each disable one safety rule, keyed by name.
func Protections() map[string]func(*Params) {
	off := func(rule safetyRule) func(*Params) { return func(p *Params) { p.without |= rule } }
	return map[string]func(*Params){
		"lease wait":     off(leaseWait),
		"exclusion":      off(exclusion),
		"same view":      off(sameView),
		"majority":       off(majority),
		"lease check":    off(leaseCheck),
		"barriers":       off(barriers),
		"all barriers":   off(allBarriers),
		"old leases":     off(oldLeases),
		"sealing":        off(sealing),
		"override wait":  off(overrideWait),
		"freshness":      off(freshness),
		"override hides": off(overrideHides),
		"no forks":       off(noForks),
		"settling":       off(settling),
		"from sending":   off(fromSending),
		"kept promises":  off(keptPromises),
		"leased restore": off(leasedRestore),
		"same intent":    off(sameIntent),
		"all ended":      off(allExited),
	}
}

// The following declarations expose individual rules for comparison with the model.

// NewLease returns the lease for a newly installed view.
func NewLease(v *View) *Lease {
	l := newLease(v)
	return &l
}

// NewHandoffTracker returns a HandoffTracker with no view installed.
func NewHandoffTracker(self string, p *Params) *HandoffTracker { return newHandoffTracker(self, p) }

// Install installs a view in the handoff tracker.
func (t *HandoffTracker) Install(v *View) { t.install(v) }

// Next returns the successor of v.
func (v *View) Next(members []Member, nonce string) *View { return v.next(members, nonce, 0) }

// Follows reports whether a node that has installed u may install v.
func (v *View) Follows(u *View) bool { return v.follows(u) }

// Due returns when target may be removed from v, given the voters' answers at now and the
// time at which v was sealed. If stored is not negative, it is the time since which the
// store has excluded target.
func Due(p *Params, v *View, target string, now time.Duration, answers map[string]Excluded, stored, sealed time.Duration) time.Duration {
	r := newRemoval(v, target, now)
	for from, a := range answers {
		r.recordReply(p, now, from, a)
	}
	if stored >= 0 {
		r.recordStoreVote(p, stored, true)
	}
	return r.due(p, sealed)
}
