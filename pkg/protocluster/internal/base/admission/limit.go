package admission

import "time"

const (
	// A limit falls when at least minMissed requests in a period, and one in missedShare, have missed their
	// deadlines. Fewer may just be impatient callers.
	period      = time.Second
	minMissed   = 4
	missedShare = 20
	// recovery is the time in which a limit grows e-fold, and within which a second fall is a relapse.
	recovery = 12 * time.Second
)

// A limit is the longest wait that an overloaded queue accepts. Like TCP's congestion window, it falls at once
// and rises slowly.
//
// At first it falls to three quarters of the current wait, which is undone within a few seconds, because the
// cause may have been a burst or a pause. A relapse shows that the overload is sustained, and takes it to the
// floor. It ends after a period without a rejection.
type limit struct {
	wait     time.Duration // meaningful only while the limit is active
	changed  time.Time     // when wait was last set
	rejected time.Time     // when it last fell or rejected a request; never after changed
	settles  time.Time     // when the entries from before the last fall have left; it does not fall again until then

	periodBegan    time.Time
	judged, missed int // requests in this period, since the last fall; 0 <= missed <= judged
}

// active reports whether there is a limit.
func (l *limit) active(now time.Time) bool {
	needed := now.Sub(l.rejected) <= period || now.Before(l.settles)
	return l.wait > 0 && needed
}

// rejects reports whether to reject a request that would wait for the given time.
func (l *limit) rejects(now time.Time, wait time.Duration) bool {
	if !l.active(now) {
		return false
	}
	growth := float64(now.Sub(l.changed)) / float64(recovery)
	l.wait += time.Duration(growth * float64(l.wait))
	l.changed = now
	if wait <= l.wait {
		return false
	}
	l.rejected = now
	return true
}

// count counts a request that was admitted or has missed its deadline.
func (l *limit) count(now time.Time) {
	if now.Sub(l.periodBegan) >= period {
		l.periodBegan = now
		l.judged, l.missed = 0, 0
	}
	l.judged++
}

// miss records that a request has missed its deadline, and reports whether the limit should fall.
func (l *limit) miss(now time.Time) bool {
	l.count(now)
	l.missed++
	widespread := l.missed >= minMissed && l.missed*missedShare >= l.judged
	return widespread && !now.Before(l.settles)
}

// fall lowers the limit, given how long entries are waiting now.
func (l *limit) fall(now time.Time, wait, floor time.Duration) {
	if relapse := now.Sub(l.rejected) < recovery; relapse {
		l.wait = min(floor, wait/2) // the latency in the floor may be that of a large batch
	} else {
		l.wait = usable(wait)
	}
	l.changed, l.rejected = now, now
	l.settles = now.Add(wait)
	l.judged, l.missed = 0, 0
}
