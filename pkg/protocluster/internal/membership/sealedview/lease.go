package sealedview

import (
	"slices"
	"time"
)

// Lease is a member's right to serve, as granted in one view. It requires unexpired grants from a
// majority of the view's voters, a recent confirmation that the store still holds the
// view, and a sealed view. A view is sealed when so many voters have left its predecessor
// that no lease can be granted there, or in any other successor of it.
type Lease struct {
	voters    []string
	sent      []time.Duration // per voter, when its latest granted request was sent
	confirmed time.Duration   // the store held the view, without an override, at or after this time
	sealed    time.Duration   // when the view became known to be sealed, or maxTime
	floor     time.Duration   // older confirmations do not count unless another member vouches for them
	vouched   time.Duration   // another member had a lease at or after this time
	doubt     time.Duration   // the store held something else after this time, or maxTime
}

// newLease returns the lease for a newly installed view. It is not valid yet, because
// grants do not carry over between views.
func newLease(v *View) Lease {
	l := Lease{voters: v.Voters(), confirmed: never, floor: never, vouched: never, sealed: maxTime, doubt: maxTime}
	l.sent = make([]time.Duration, len(l.voters))
	for i := range l.sent {
		l.sent[i] = never
	}
	return l
}

// Grant records a voter's grant of a request that was sent at the given time.
func (l *Lease) Grant(voter string, sent time.Duration) {
	if i := slices.Index(l.voters, voter); i >= 0 {
		l.sent[i] = max(l.sent[i], sent)
	}
}

// granted returns when the request that voter last granted was sent.
func (l *Lease) granted(voter string) time.Duration {
	if i := slices.Index(l.voters, voter); i >= 0 {
		return l.sent[i]
	}
	return never
}

// Confirmation records that the store held the view at the given time.
func (l *Lease) Confirmation(at time.Duration) { l.confirmed = max(l.confirmed, at) }

// Renounce invalidates view confirmations older than before. A member that has lacked a
// lease for a while may have been paused while the store lost the view and a new cluster
// started without it.
func (l *Lease) Renounce(before time.Duration) { l.floor = max(l.floor, before) }

// Vouch records that another member had a lease in this view when it answered a request
// sent at the given time. No other cluster can have started before then, so that member's
// view confirmation is valid here too. This lets a member recover from a pause during a
// store outage.
func (l *Lease) Vouch(at time.Duration) { l.vouched = max(l.vouched, at) }

// Seal records that the view is sealed.
func (l *Lease) Seal(now time.Duration) { l.sealed = min(l.sealed, now) }

// Sealed reports whether the view is known to be sealed.
func (l *Lease) Sealed() bool { return l.sealed != maxTime }

// Doubt records that a read sent at the given time did not return the view. If the store
// has lost the view, another cluster may start serving after Params.Settle. Only reading
// the view again or restoring it clears the doubt.
func (l *Lease) Doubt(sent time.Duration) { l.doubt = min(l.doubt, sent) }

// Voted returns when the grants stop forming a quorum. For a quorum of q, that is when
// the qth newest grant expires.
func (l *Lease) Voted(p *Params) time.Duration {
	q := Quorum(len(l.voters))
	if !p.enforces(majority) && q > 1 {
		q--
	}
	if q > len(l.sent) {
		return never
	}
	var times [maxMonitors + 1]time.Duration
	n := copy(times[:], l.sent)
	slices.Sort(times[:n])
	return times[n-q] + p.Term()
}

// Until returns when the lease expires unless it is renewed.
func (l *Lease) Until(p *Params) time.Duration {
	until := l.Voted(p)
	if !l.Sealed() && p.enforces(sealing) {
		return never
	}
	if p.enforces(settling) {
		if max(l.confirmed, l.vouched) < l.floor {
			return never
		}
		until = min(until, l.doubt+p.Term())
	}
	if p.enforces(freshness) {
		until = min(until, l.confirmed+p.Fresh())
	}
	return until
}
