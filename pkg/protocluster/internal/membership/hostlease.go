package membership

import "time"

// hostLease decides when to notify the host that its lease has begun or expired.
type hostLease struct {
	leased bool          // the state last reported to the host
	fresh  bool          // no lease has been granted in this view yet
	grace  time.Duration // while fresh, a missing lease is not reported before this time
}

// renewed records a new view. until is when the previous lease would have expired.
func (e *hostLease) renewed(until time.Duration) {
	if !e.fresh {
		e.grace = until
	}
	e.fresh = true
}

// slept records a suspension, which invalidates any lease.
func (e *hostLease) slept(now time.Duration) { e.grace = min(e.grace, now) }

// pass notifies the host if its state differs from the lease, which expires at until, and
// reports whether it did so. gap is true if the previous lease expired before the current
// one began.
func (e *hostLease) pass(now, until time.Duration, gap bool, tell func(call)) bool {
	switch serves := now < until; {
	case serves && (e.fresh || !e.leased):
		*e = hostLease{leased: true}
		tell(call{what: regained})
	case serves && gap: // callers rejected during the gap are waiting for Regained
		tell(call{what: lapsed})
		tell(call{what: regained})
	case !serves && e.leased && (!e.fresh || now >= e.grace):
		e.leased = false
		tell(call{what: lapsed})
	default:
		return false
	}
	return true
}

// next returns when the host may need to be notified of a lapse, given a lease that
// expires at until.
func (e *hostLease) next(until time.Duration) time.Duration {
	switch {
	case !e.leased:
		return 1 << 61
	case e.fresh:
		return max(until, e.grace)
	}
	return until
}
