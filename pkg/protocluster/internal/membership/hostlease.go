package membership

import "time"

// hostLease decides when to notify the host that its lease has begun or expired.
type hostLease struct {
	serves bool // the state last reported to the host
}

// pass notifies the host if its state differs from the lease, which expires at until, and
// reports whether it did so. gap is true if the previous lease expired before the current
// one began.
func (e *hostLease) pass(now, until time.Duration, gap bool, tell func(call)) bool {
	switch serves := now < until; {
	case serves && !e.serves:
		e.serves = true
		tell(call{what: regained})
	case serves && gap: // callers rejected during the gap are waiting for Regained
		tell(call{what: lapsed})
		tell(call{what: regained})
	case !serves && e.serves:
		e.serves = false
		tell(call{what: lapsed})
	default:
		return false
	}
	return true
}

// next returns when the host may need to be notified of a lapse, given a lease that
// expires at until.
func (e *hostLease) next(until time.Duration) time.Duration {
	if !e.serves {
		return 1 << 61
	}
	return until
}
