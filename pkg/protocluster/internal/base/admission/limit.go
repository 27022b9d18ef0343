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
	// descent is the number of seconds in which a descending limit loses one. Meanwhile, the queue admits all but
	// that fraction of what it can serve.
	descent = 8
	// maxQuiet is the longest time that a limit lasts without a rejection. A high one would otherwise never end.
	maxQuiet = 3 * time.Second
	// maxSudden is the longest wait from which a limit falls at once.
	maxSudden = 2 * time.Second
)

// A limit is the longest wait that an overloaded queue accepts. Like TCP's congestion window, it falls when
// there is trouble, and then rises slowly.
//
// At first it falls to three quarters of the current wait, which is undone within a few seconds, because the
// cause may have been a burst or a pause. A relapse shows that the overload is sustained, and takes it to the
// floor. It ends once it has rejected nothing for as long as the wait that it accepts, between a period and maxQuiet,
// because a large batch that ends makes room for a second or two, and a limit that ended then would let in the next surge.
//
// A sudden fall rejects every request until the queue has drained to the new limit. From a long wait, the limit
// therefore descends gradually to the same level, and each miss takes the time that it has wasted off the limit. A few
// late requests then cost a few rejections, and if all are late, the limit descends as fast as the queue can drain.
type limit struct {
	wait      time.Duration // meaningful only while the limit is active
	target    time.Duration // the wait that it is descending to; zero while it rises
	changed   time.Time     // when wait was last set
	rejected  time.Time     // when it last fell or rejected a request; never after changed
	drainedAt time.Time     // when the entries from before the last fall have left; it does not fall again until then

	periodBegan    time.Time
	judged, missed int // requests in this period, since the last fall; 0 <= missed <= judged
}

// active reports whether there is a limit.
func (l *limit) active(now time.Time) bool {
	needed := now.Sub(l.rejected) <= min(max(period, l.wait), maxQuiet) || now.Before(l.drainedAt)
	return l.wait > 0 && needed
}

// descending reports whether the limit has yet to reach its target.
func (l *limit) descending() bool { return l.target > 0 }

// rejects reports whether to reject a request that would wait for the given time.
func (l *limit) rejects(now time.Time, wait time.Duration) bool {
	if !l.active(now) {
		return false
	}
	l.advance(now)
	if wait <= l.wait {
		return false
	}
	l.rejected = now
	return true
}

// advance lets the limit descend or rise for the time since it last changed.
func (l *limit) advance(now time.Time) {
	switch passed := now.Sub(l.changed); {
	case !l.descending():
		l.wait += time.Duration(float64(passed) / float64(recovery) * float64(l.wait))
	case l.wait-passed/descent > l.target:
		l.wait -= passed / descent
	default:
		l.wait = l.target
		l.target = 0
	}
	l.changed = now
}

// count counts a request that was admitted or has missed its deadline.
func (l *limit) count(now time.Time) {
	if now.Sub(l.periodBegan) >= period {
		l.periodBegan = now
		l.judged = 0
		l.missed = 0
	}
	l.judged++
}

// hasten lowers a descending limit by the time that was wasted on a request.
func (l *limit) hasten(wasted time.Duration) {
	if l.descending() {
		l.wait = max(l.wait-wasted, l.target)
	}
}

// miss records that a request has missed its deadline or come too near the timeout, and reports whether the limit should fall.
func (l *limit) miss(now time.Time) bool {
	l.count(now)
	l.missed++
	widespread := l.missed >= minMissed && l.missed*missedShare >= l.judged
	return widespread && !now.Before(l.drainedAt)
}

// fall lowers the limit, given how long entries are waiting now.
func (l *limit) fall(now time.Time, wait, floor time.Duration) {
	from, to := wait, usable(wait)
	if l.active(now) {
		from = min(wait, l.wait)
	}
	if relapse := now.Sub(l.rejected) < recovery; relapse {
		to = min(floor, wait/2) // the latency in the floor may be that of a large batch
	}
	l.wait = to
	l.target = 0
	if wait > maxSudden {
		l.wait, l.target = max(from, to), to
	}
	l.changed = now
	l.rejected = now
	l.drainedAt = now.Add(wait)
	l.judged = 0
	l.missed = 0
}
